/**
 * How full and how slow the store's disk is, and what follows: when it has no room left, writes
 * wait and are not lost, new ones are refused, reads go on. When it hangs, leaders move.
 */
@NullMarked
package io.rutile.store.disk;

import org.jspecify.annotations.NullMarked;
