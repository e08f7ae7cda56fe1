package io.rutile.store.liveness;

import java.time.Duration;

/**
 * Computes the grace period that this store asks for in {@link StoreLiveness} heartbeats: how long
 * other stores should wait for its next heartbeat before they declare it failed. The period grows
 * if this store has recently been paused or partitioned. Failing over thousands of leaders is
 * itself load, so on overloaded machines each false alarm would otherwise cause the next.
 *
 * <p>The grace period applies only to this store's own leaders, so a healthy store's leaders still
 * fail over immediately. It only delays failover, and no lease relies on it.
 *
 * <p>Owned by: the liveness thread.
 */
final class GracePeriod {
  /**
   * A period without responses affects the grace period for between one and two windows of this
   * length.
   */
  private static final long WINDOW_NANOS = Duration.ofMinutes(1).toNanos();

  private final RunningTime time;
  private final long maxNanos;
  private long lastSilenceNanos;
  private long windowStart;
  private long current;
  private long previous;

  GracePeriod(RunningTime time, Duration max) {
    this.time = time;
    this.maxNanos = max.toNanos();
    this.windowStart = time.now();
  }

  /**
   * Records a period without responses once it has ended, unless it was an outage longer than the
   * maximum grace period.
   *
   * @param silenceNanos how long this store has gone without responses from a majority of stores
   */
  void tick(long silenceNanos) {
    if (time.hasPassed(windowStart, WINDOW_NANOS)) {
      windowStart = time.now();
      previous = current;
      current = 0;
    }
    if (silenceNanos < lastSilenceNanos && lastSilenceNanos <= maxNanos) {
      current = Math.max(current, Math.min(2 * lastSilenceNanos, maxNanos));
    }
    lastSilenceNanos = silenceNanos;
  }

  /**
   * Returns the grace period: twice the longest recent period without responses. For a healthy
   * store it is less than the liveness timeout.
   */
  long nanos() {
    return Math.max(current, previous);
  }
}
