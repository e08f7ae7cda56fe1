/**
 * Pools of platform threads that run reads and commands. Virtual threads are unsuitable, because
 * RocksDB calls would pin them. The read pool preempts its tasks; the other pools run each task to
 * completion. Invariant: queues are bounded, except for high-priority tasks and continuations, and
 * an accepted task runs exactly once.
 */
@NullMarked
package io.rutile.txn.pool;

import org.jspecify.annotations.NullMarked;
