/**
 * Resolved ts: the timestamp at or below which no more commits can become visible in a region.
 * Tracks the open locks of each region that this store leads, under one monitor per region.
 * Invariant: the resolved ts stays below the commit_ts of every lock in the lock CF that will
 * change a value.
 */
@NullMarked
package io.rutile.txn.resolvedts;

import org.jspecify.annotations.NullMarked;
