/**
 * The cluster's state: regions by key and by ID, stores, and their load.
 *
 * <p>Except for the region storage, the values here are immutable. The cluster loop builds each
 * {@code ClusterImage} from the previous one, sharing almost all of it, and publishes it with one
 * volatile write for other threads to read. Invariant: the regions of one image do not overlap.
 */
@NullMarked
package io.rutile.pd.core;

import org.jspecify.annotations.NullMarked;
