/**
 * Failure detection once per pair of stores instead of once per region. Stores promise each other
 * support for about a second at a time; the promises bound leader leases, so a follower may vote as
 * soon as its store has withdrawn support from the leader's. See {@code docs/internals/failover.md}
 * and {@code specs/LeaderLease.tla}.
 */
@NullMarked
package io.rutile.store.liveness;

import org.jspecify.annotations.NullMarked;
