/**
 * RawKV: the storage formats of API V1, V1TTL and V2, reads, writes and compare-and-swap. Runs on
 * the read pool, the scheduler's pool and, for plain writes, the caller's thread. Invariant: an
 * expired or deleted entry is never visible.
 */
@NullMarked
package io.rutile.txn.raw;

import org.jspecify.annotations.NullMarked;
