package io.rutile.store.liveness;

import java.time.Duration;

/**
 * The grace period for which neighbors keep supporting this store when it is silent, if it has
 * recently stalled or been partitioned. Failing over thousands of leaders is itself load, so on
 * overloaded machines each false alarm would cause the next.
 *
 * <p>A store requests a grace period only for its own leaders, so a healthy store's leaders still
 * fail over immediately. The grace period delays withdrawal and release, but no lease relies on it.
 *
 * <p>Owned by: the liveness thread.
 */
final class GracePeriod {
  /** A silence is remembered for one to two windows. */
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
   * Records a silence once it has ended, unless it was an outage longer than the maximum grace
   * period.
   *
   * @param silenceNanos how long this store has gone without responses from a majority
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
   * Returns the grace period: twice the longest recent silence. For a healthy store it is less than
   * the timeout.
   */
  long nanos() {
    return Math.max(current, previous);
  }
}
