/**
 * Cluster-wide unique IDs. One lock is held while a block of IDs is persisted, on a virtual thread.
 * Invariant: an ID below the persisted end is allocated at most once.
 */
@NullMarked
package io.rutile.pd.id;

import org.jspecify.annotations.NullMarked;
