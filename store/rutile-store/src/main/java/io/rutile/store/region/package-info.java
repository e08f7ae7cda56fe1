/**
 * Region state that any thread may read: immutable region metadata, epoch rules, local keys, the
 * directory of all regions, the state for local reads, and load statistics.
 *
 * <p>{@code RegionImage}s and {@code ReadView}s are values that the region's owner publishes. Load
 * counters are updated by readers on any thread and by the apply worker, and only grow: each
 * consumer remembers the totals that it last saw. Invariant: counting a read needs no lock and no
 * allocation, and keys are sampled only in overloaded regions.
 */
@NullMarked
package io.rutile.store.region;

import org.jspecify.annotations.NullMarked;
