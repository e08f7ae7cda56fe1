/**
 * What any thread may know of a region: its immutable image, epoch rules, local keys, the directory
 * of all regions, how long its leader may serve reads, and how much is asked of it.
 *
 * <p>Images and views are values that the region's owner publishes. Load counters are written by
 * readers on any thread and by the store loop, and only grow: everybody who reports keeps what it
 * saw last. Invariant: counting costs a read no lock and no allocation; of a region that is not
 * overloaded no keys are remembered.
 */
@NullMarked
package io.rutile.store.region;

import org.jspecify.annotations.NullMarked;
