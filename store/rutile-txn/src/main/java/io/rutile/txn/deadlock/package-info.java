/**
 * Deadlock detection. The store that leads the first region keeps the cluster's wait-for graph, and
 * the other stores report to it. State is guarded by one monitor, and listeners run outside it.
 * Invariant: the wait that completes a cycle is the one that is rejected.
 */
@NullMarked
package io.rutile.txn.deadlock;

import org.jspecify.annotations.NullMarked;
