package io.rutile.txn.gc;

import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;

/**
 * A compaction that would free space.
 *
 * @param garbageShare the fraction of the range that it would free, from 0 to 1
 * @param usesFilter whether a compaction filter frees the space, so that the last level must be
 *     rewritten too
 * @param overdue whether it has been postponed too long, and must run regardless of how much it
 *     rewrites
 */
public record Compaction(
    Cf cf, KeyRange range, double garbageShare, boolean usesFilter, boolean overdue) {}
