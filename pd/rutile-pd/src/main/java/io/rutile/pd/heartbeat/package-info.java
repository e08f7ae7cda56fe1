/**
 * The heartbeat response streams, one per store, on which PD pushes scheduling commands.
 * Thread-safe; sends to one store are serialized by its lock.
 */
@NullMarked
package io.rutile.pd.heartbeat;

import org.jspecify.annotations.NullMarked;
