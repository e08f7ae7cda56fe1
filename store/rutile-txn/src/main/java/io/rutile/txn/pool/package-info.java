/**
 * Worker pools of platform threads, which run reads and commands because RocksDB calls would pin
 * virtual threads. Owns the threads {@code read-i} and {@code scheduler-i} and their queues.
 * Invariant: queues are bounded, and an accepted task runs exactly once.
 */
@NullMarked
package io.rutile.txn.pool;

import org.jspecify.annotations.NullMarked;
