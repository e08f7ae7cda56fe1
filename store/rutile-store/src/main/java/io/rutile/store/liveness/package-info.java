/**
 * Failure detection once per pair of stores instead of once per region. Stores grant each other
 * <em>support</em>: a promise, for about a second at a time, not to declare the other's leaders
 * failed. These promises bound leader leases, so a follower may vote as soon as its store has
 * withdrawn support from the leader's store. See {@code docs/internals/failover.md} and {@code
 * specs/LeaderLease.tla}.
 */
@NullMarked
package io.rutile.store.liveness;

import org.jspecify.annotations.NullMarked;
