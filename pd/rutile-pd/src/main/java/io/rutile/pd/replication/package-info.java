/**
 * The replication mode: commit by majority, or in both of two data centers while both are available
 * (DR auto-sync).
 *
 * <p>{@code DrAutoSync} computes the next state from the current one and the stores' health. {@code
 * ReplicationMode} persists it under its lock, and is called by virtual threads. Invariant: stores
 * see a state only after it is durable, and each transition has a new ID.
 */
@NullMarked
package io.rutile.pd.replication;

import org.jspecify.annotations.NullMarked;
