/**
 * Pools of platform threads, which run reads and commands because RocksDB calls would pin virtual
 * threads. The read pool preempts its tasks; the others run each task to its end. Invariant: queues
 * are bounded, and an accepted task runs exactly once.
 */
@NullMarked
package io.rutile.txn.pool;

import org.jspecify.annotations.NullMarked;
