/**
 * The running cluster on the PD leader.
 *
 * <p>{@code ClusterLoop} owns the mutable state: a single thread that handles commands, builds the
 * next {@code ClusterImage} and publishes it. Changes to stores are persisted first, by the
 * caller's virtual thread under {@code StoreRegistry}'s lock, and then sent to the loop.
 */
@NullMarked
package io.rutile.pd.cluster;

import org.jspecify.annotations.NullMarked;
