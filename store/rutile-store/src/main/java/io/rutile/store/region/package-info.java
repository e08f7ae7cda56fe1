/**
 * Region state that any thread may read: immutable images, epoch rules, local keys, the directory
 * of all regions, read views and load statistics.
 *
 * <p>Images and views are values that the region's owner publishes. Load counters are updated by
 * readers on any thread and by the apply worker, and only grow: each consumer remembers the totals
 * that it last saw. Invariant: counting costs a read no lock and no allocation, and keys are
 * sampled only in overloaded regions.
 */
@NullMarked
package io.rutile.store.region;

import org.jspecify.annotations.NullMarked;
