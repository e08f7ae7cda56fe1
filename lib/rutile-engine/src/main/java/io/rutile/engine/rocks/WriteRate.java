package io.rutile.engine.rocks;

import org.rocksdb.AbstractEventListener;
import org.rocksdb.FlushJobInfo;
import org.rocksdb.FlushReason;
import org.rocksdb.RateLimiter;
import org.rocksdb.RocksDB;

/**
 * Sets RocksDB's rate limiter to the configured rate, or to a lower pace.
 *
 * <p>The limiter is shared, so the pace of a flush replaces that of compactions while it runs. Only
 * the flush of a full memtable is paced, since nobody waits for it, and only until another one
 * queues behind it or a few seconds have passed.
 *
 * <p>Thread-safe.
 */
final class WriteRate extends AbstractEventListener {
  static final int MAX_PACED_FLUSH_SECONDS = 5;

  private static final long REFILL_MICROS = 10_000;
  private static final int FAIRNESS = 10;

  /** A limiter that can be changed has to be there from the start. */
  private static final long NO_LIMIT = 1L << 40;

  private final RateLimiter limiter;

  /** In bytes per second; 0 for none. Guarded by {@code this}. */
  private long configured;

  private long pace;
  private long flushPace;

  /** How many more reviews the running flush stays paced for. */
  private int pacedSeconds;

  WriteRate(long configured) {
    super(EnabledEventCallback.ON_FLUSH_BEGIN);
    this.configured = configured;
    // Not auto-tuned: RocksDB tunes toward the initial rate, which would undo an online change.
    this.limiter = new RateLimiter(orNoLimit(configured), REFILL_MICROS, FAIRNESS);
  }

  RateLimiter limiter() {
    return limiter;
  }

  synchronized void configure(long bytesPerSecond) {
    configured = bytesPerSecond;
    setPace(pace);
  }

  /**
   * Called once a second.
   *
   * @param memtables the most that one column family has waiting to be flushed
   */
  synchronized void review(
      long compactionBytesPerSecond, long flushBytesPerSecond, long memtables) {
    flushPace = flushBytesPerSecond;
    pacedSeconds = memtables > 1 ? 0 : Math.max(0, pacedSeconds - 1);
    setPace(memtables == 0 ? compactionBytesPerSecond : pacedSeconds > 0 ? flushPace : 0);
  }

  private void setPace(long bytesPerSecond) {
    pace = bytesPerSecond;
    limiter.setBytesPerSecond(Math.min(orNoLimit(configured), orNoLimit(pace)));
  }

  @Override
  public synchronized void onFlushBegin(RocksDB database, FlushJobInfo flush) {
    boolean paced = flush.getFlushReason() == FlushReason.WRITE_BUFFER_FULL;
    pacedSeconds = paced ? MAX_PACED_FLUSH_SECONDS : 0;
    setPace(paced ? flushPace : 0);
  }

  private static long orNoLimit(long bytesPerSecond) {
    return bytesPerSecond > 0 ? bytesPerSecond : NO_LIMIT;
  }

  @Override
  public void close() {
    super.close();
    limiter.close();
  }
}
