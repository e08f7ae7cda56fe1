/**
 * The timestamp oracle (TSO). Allocation is a single compare-and-set. One updater thread advances
 * the physical time and reserves windows in the replicated store.
 *
 * <p>Invariant: the physical part of every allocated timestamp is below a bound that is already
 * durable, so the next leader, which starts above that bound, cannot repeat or undercut one.
 */
@NullMarked
package io.rutile.pd.tso;

import org.jspecify.annotations.NullMarked;
