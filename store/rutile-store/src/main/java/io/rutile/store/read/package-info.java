/**
 * Reads that bypass the store loop: region snapshots and the row cache.
 *
 * <p>Invariant: a snapshot served under a lease was taken while no other peer could lead the
 * region, and contains every write that was acknowledged before it was requested.
 */
@NullMarked
package io.rutile.store.read;

import org.jspecify.annotations.NullMarked;
