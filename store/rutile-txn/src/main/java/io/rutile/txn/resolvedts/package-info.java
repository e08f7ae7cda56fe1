/**
 * Resolved ts: the timestamp at or below which no more commits can become visible in a region.
 * Tracks the open locks of each region that this store leads, under one monitor per region.
 * Invariant: every reported lock that is in the lock CF is tracked, so the resolved ts stays at or
 * below its start_ts.
 */
@NullMarked
package io.rutile.txn.resolvedts;

import org.jspecify.annotations.NullMarked;
