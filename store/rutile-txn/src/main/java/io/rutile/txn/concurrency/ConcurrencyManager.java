package io.rutile.txn.concurrency;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.txn.record.Lock;
import java.lang.invoke.VarHandle;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tracks max_ts, the largest timestamp read on this store, and the memory locks of commits in
 * flight, which are visible before they reach the engine. The locks are in a concurrent ordered
 * table with one slot per key. Thread-safe.
 *
 * <p>Async commit depends on the order of steps. A reader raises max_ts, checks the table, and then
 * takes its snapshot. A writer adds the key's slot to the table. Under the slot's monitor, it reads
 * max_ts and publishes its lock with a larger min_commit_ts. It then writes, and removes the slot
 * only after the write is applied. In every interleaving, either the reader finds the lock (in the
 * table or in its snapshot), or it raised max_ts before the writer read it, so the commit is above
 * the read. If a reader does not find the slot, it ran before the writer added it. The memory
 * fences guarantee this, since the table's own memory ordering is weaker.
 *
 * <p>A key's latch keeps two writers from using its slot at once. A slot is reference counted, so
 * that one command may list a key twice.
 */
public final class ConcurrencyManager {
  private final AtomicLong maxTs;
  private final ConcurrentNavigableMap<byte[], Slot> table =
      new ConcurrentSkipListMap<>(Bytes.ORDER);
  private final MaxTsLimit limit;

  /**
   * @param initialMaxTs a timestamp from the TSO, or 0
   * @param maxDrift how far a timestamp may exceed the estimated TSO
   */
  public ConcurrencyManager(long initialMaxTs, Clock clock, Duration maxDrift) {
    this.maxTs = new AtomicLong(initialMaxTs);
    this.limit = new MaxTsLimit(clock, maxDrift);
  }

  /**
   * Returns max_ts. Every read so far had a timestamp at or below it, except for stale reads and
   * reads at {@code TimeStamp.MAX}.
   */
  public long maxTs() {
    return maxTs.get();
  }

  /**
   * Raises max_ts to at least {@code timestamp}; {@code TimeStamp.MAX} is ignored.
   *
   * @param exact whether to validate against the estimated TSO with only a small tolerance, rather
   *     than the allowed drift
   * @throws io.rutile.region.RegionErrorException if the TSO cannot have issued such a timestamp
   */
  public void updateMaxTs(long timestamp, boolean exact) {
    if (TimeStamp.isMax(timestamp) || Long.compareUnsigned(timestamp, maxTs.get()) <= 0) {
      return;
    }
    limit.check(timestamp, exact);
    raiseMaxTs(timestamp);
  }

  /**
   * A timestamp a few seconds ahead of the estimated TSO, which the TSO cannot have passed yet; 0
   * if unknown.
   */
  public long tsoBound() {
    long millis = limit.estimateMillis();
    return millis == 0 ? 0 : TimeStamp.compose(millis + MaxTsLimit.EXACT_TOLERANCE.toMillis(), 0);
  }

  /**
   * Raises max_ts without validation, to a timestamp that comes from the TSO or that another store
   * has validated. {@link TimeStamp#MAX} is rejected: it stands for the newest version, and no
   * commit could be above it.
   */
  public void raiseMaxTs(long timestamp) {
    if (TimeStamp.isMax(timestamp)) {
      throw new IllegalArgumentException("max_ts cannot be set to the maximum timestamp");
    }
    long current = maxTs.get();
    while (Long.compareUnsigned(timestamp, current) > 0
        && !maxTs.compareAndSet(current, timestamp)) {
      current = maxTs.get();
    }
  }

  /**
   * Call before requesting a timestamp from the TSO, and pass that timestamp to the returned
   * consumer, which updates the limit for timestamps in requests.
   */
  public LongConsumer beginTsoSample() {
    return limit.beginSample();
  }

  /** The physical time that PD's TSO should have reached by now; 0 if it is not known yet. */
  public long estimatedTsoMillis() {
    return limit.estimateMillis();
  }

  /** Sets the callback that queries the TSO when a request's timestamp is above the limit. */
  public void onTimestampAboveLimit(Runnable callback) {
    limit.onLimitExceeded(callback);
  }

  /** Takes an encoded key's handle. The caller holds its latch, so this does not wait long. */
  public Guard lockKey(byte[] encodedKey) {
    while (true) {
      Slot slot = table.computeIfAbsent(encodedKey, Slot::new);
      if (slot.tryRetain()) {
        VarHandle.fullFence();
        return new Guard(slot);
      }
      Thread.onSpinWait();
    }
  }

  /** Passes the lock published for an encoded key, if any, to {@code visitor}. */
  public void checkKey(byte[] encodedKey, LockVisitor visitor) {
    VarHandle.fullFence();
    if (table.isEmpty()) {
      return;
    }
    Slot slot = table.get(encodedKey);
    if (slot != null) {
      slot.visit(visitor);
    }
  }

  /** Visits every published lock in [start, end) in key order. An empty end is unbounded. */
  public void checkRange(byte[] encodedStart, byte[] encodedEnd, LockVisitor visitor) {
    VarHandle.fullFence();
    if (table.isEmpty()) {
      return;
    }
    for (Slot slot : range(encodedStart, encodedEnd).values()) {
      slot.visit(visitor);
    }
  }

  private Map<byte[], Slot> range(byte[] start, byte[] end) {
    if (end.length == 0) {
      return table.tailMap(start, true);
    }
    return Bytes.compare(start, end) < 0 ? table.subMap(start, true, end, false) : Map.of();
  }

  /** The minimum start_ts of all published locks, which the resolved ts must not exceed. */
  public OptionalLong globalMinLock() {
    long min = TimeStamp.MAX;
    boolean found = false;
    for (Slot slot : table.values()) {
      Lock lock = slot.published();
      if (lock != null && Long.compareUnsigned(lock.startTs(), min) <= 0) {
        min = lock.startTs();
        found = true;
      }
    }
    return found ? OptionalLong.of(min) : OptionalLong.empty();
  }

  /** The number of keys with an open handle. */
  int size() {
    return table.size();
  }

  /** Checks a memory lock, and fails the request by throwing. */
  @FunctionalInterface
  public interface LockVisitor {
    /** Throws {@link io.rutile.txn.error.TxnException} when the lock blocks the caller. */
    void visit(byte[] encodedKey, Lock lock);
  }

  /** One key's entry in the table; removed permanently once its last handle is closed. */
  private final class Slot {
    private final byte[] key;
    private int handles;
    private boolean removed;
    private @Nullable Lock lock;

    Slot(byte[] key) {
      this.key = key;
    }

    synchronized boolean tryRetain() {
      if (removed) {
        return false;
      }
      handles++;
      return true;
    }

    synchronized void release() {
      if (--handles == 0) {
        removed = true;
        lock = null;
        table.remove(key, this);
      }
    }

    synchronized @Nullable Lock publish(LongFunction<@Nullable Lock> lockFactory) {
      Lock created = lockFactory.apply(maxTs.get());
      lock = created;
      return created;
    }

    private synchronized @Nullable Lock published() {
      return lock;
    }

    void visit(LockVisitor visitor) {
      Lock published = published();
      if (published != null) {
        visitor.visit(key, published);
      }
    }
  }

  /**
   * The handle of one key in the table; released after the write is applied. Owned by one command,
   * which may close it on a different thread.
   */
  public static final class Guard implements AutoCloseable {
    private final Slot slot;
    private boolean closed;

    private Guard(Slot slot) {
      this.slot = slot;
    }

    /**
     * Builds a lock from max_ts and publishes it, replacing any earlier one of this handle. This is
     * atomic for a reader of the key: it either sees the lock, or raised max_ts before it was read
     * here.
     *
     * @param lockFactory builds the lock, with a min_commit_ts above the given max_ts; null
     *     publishes nothing
     * @return the lock that {@code lockFactory} built
     */
    public @Nullable Lock publish(LongFunction<@Nullable Lock> lockFactory) {
      return slot.publish(lockFactory);
    }

    /** Removes the lock and releases the handle. Idempotent. */
    @Override
    public void close() {
      if (!closed) {
        closed = true;
        slot.release();
      }
    }
  }
}
