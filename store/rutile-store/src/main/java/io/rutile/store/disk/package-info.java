/**
 * Disk usage and latency, and how the store reacts to them. When the disk is full, accepted writes
 * wait, new ones are rejected and reads continue. When it hangs, leaders move away.
 */
@NullMarked
package io.rutile.store.disk;

import org.jspecify.annotations.NullMarked;
