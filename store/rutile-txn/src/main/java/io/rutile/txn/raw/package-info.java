/**
 * RawKV: the storage formats of API V1, V1TTL and V2, reads, writes, compare-and-swap and GC. Runs
 * on the read pool, the scheduler's pool, the GC thread and, for plain writes and short requests,
 * the caller's thread. Invariant: an expired or deleted entry is never visible.
 */
@NullMarked
package io.rutile.txn.raw;

import org.jspecify.annotations.NullMarked;
