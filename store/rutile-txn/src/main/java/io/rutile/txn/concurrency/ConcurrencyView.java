package io.rutile.txn.concurrency;

import io.rutile.txn.record.Lock;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The concurrency manager's interface for commands and reads. It tracks max_ts, the largest
 * timestamp read on this store, and the memory locks of commits in flight, which are visible before
 * they reach the engine. Thread-safe.
 *
 * <p>Async commit depends on the following order. A reader raises max_ts, checks memory locks, and
 * then takes its snapshot. A writer takes the key's handle, atomically reads max_ts and publishes
 * its lock, and then writes.
 */
public interface ConcurrencyView {
  /**
   * Returns max_ts. Every read so far had a timestamp at or below it, except for stale reads and
   * reads at {@code TimeStamp.MAX}.
   */
  long maxTs();

  /**
   * Raises max_ts to at least {@code timestamp}; {@code TimeStamp.MAX} is ignored.
   *
   * @param exact whether to validate against the estimated TSO with only a small tolerance, rather
   *     than the allowed drift
   * @throws io.rutile.region.RegionErrorException if the TSO cannot have issued such a timestamp
   */
  void updateMaxTs(long timestamp, boolean exact);

  /**
   * A timestamp a few seconds ahead of the estimated TSO, which the TSO cannot have passed yet; 0
   * if unknown.
   */
  long tsoBound();

  /** Takes an encoded key's handle. The caller holds its latch, so this does not wait long. */
  Guard lockKey(byte[] encodedKey);

  /** Passes the lock published for an encoded key, if any, to {@code visitor}. */
  void checkKey(byte[] encodedKey, LockVisitor visitor);

  /** Visits every published lock in [start, end) in key order. An empty end is unbounded. */
  void checkRange(byte[] encodedStart, byte[] encodedEnd, LockVisitor visitor);

  /** Checks a memory lock, and fails the request by throwing. */
  @FunctionalInterface
  interface LockVisitor {
    /** Throws {@link io.rutile.txn.error.TxnException} when the lock blocks the caller. */
    void visit(byte[] encodedKey, Lock lock);
  }

  /** The handle of one key in the memory lock table; released after the write is applied. */
  interface Guard extends AutoCloseable {

    /**
     * Builds a lock from max_ts and publishes it, replacing any earlier one of this handle. This is
     * atomic for a reader of the key: it either sees the lock, or raised max_ts before it was read
     * here.
     *
     * @param lockFactory builds the lock, with a min_commit_ts above the given max_ts; null
     *     publishes nothing
     * @return the lock that {@code lockFactory} built
     */
    @Nullable Lock publish(LongFunction<@Nullable Lock> lockFactory);

    /** Removes the lock and releases the handle. Idempotent. */
    @Override
    void close();
  }
}
