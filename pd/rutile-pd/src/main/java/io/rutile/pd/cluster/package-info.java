/**
 * The running cluster on the PD leader.
 *
 * <p>{@code ClusterLoop} owns the mutable state: a single thread that handles commands, builds the
 * next {@code ClusterImage} and publishes it. Persistent changes are written first, by the caller's
 * virtual thread under {@code StoreRegistry}'s lock, and then sent to the loop.
 */
@NullMarked
package io.rutile.pd.cluster;

import org.jspecify.annotations.NullMarked;
