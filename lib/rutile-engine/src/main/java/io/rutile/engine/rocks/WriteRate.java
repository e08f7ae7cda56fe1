package io.rutile.engine.rocks;

import org.rocksdb.AbstractEventListener;
import org.rocksdb.FlushJobInfo;
import org.rocksdb.RateLimiter;
import org.rocksdb.RocksDB;

/**
 * Sets RocksDB's rate limiter to the configured rate, or to a lower rate that paces compactions.
 * The limiter also applies to flushes, which writes may be waiting for, so pacing is turned off
 * when a flush begins. Thread-safe.
 */
final class WriteRate extends AbstractEventListener {
  private static final long REFILL_MICROS = 10_000;
  private static final int FAIRNESS = 10;

  /** The limiter cannot be added later, so a huge rate stands for no limit. */
  private static final long NO_LIMIT = 1L << 40;

  private final RateLimiter limiter;

  /**
   * The configured rate and the compaction pace, in bytes per second; 0 for no limit. Guarded by
   * {@code this}.
   */
  private long configured;

  private long pace;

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

  synchronized void setPace(long bytesPerSecond) {
    pace = bytesPerSecond;
    limiter.setBytesPerSecond(Math.min(orNoLimit(configured), orNoLimit(pace)));
  }

  @Override
  public void onFlushBegin(RocksDB database, FlushJobInfo flush) {
    setPace(0);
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
