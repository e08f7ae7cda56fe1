package io.rutile.server.node;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The rate limit for building and sending the snapshots of replica moves, adjusted once a second
 * from the p99 of foreground requests.
 *
 * <p>The budget starts at its minimum, grows while it is used and p99 is well below twice its quiet
 * value, and halves above that. Unlike the work under a {@link BackgroundBudget}, moves can wait,
 * so the latency that they cause never becomes the baseline. The quiet value is measured about once
 * a minute, when moves almost pause. The pauses follow the wall clock, so that all stores pause
 * together and none measures while others move replicas.
 *
 * <p>Owned by one thread.
 */
final class MoveBudget {
  private static final double GROWTH = 1.2;

  /** The share of the tolerable p99 at which the budget stops growing. */
  private static final double GROWTH_END = 0.75;

  /** Per second without moves, since later moves may meet a different load. */
  private static final double DECAY = 0.95;

  /**
   * Per second. It is low because moves that slow the clients down also lower their request rate.
   */
  private static final int MIN_REQUESTS = 20;

  /** A shorter gap in the requests may be a stall. */
  private static final int IDLE_SECONDS = 5;

  /** Out of step with jobs that run every minute. */
  private static final int PERIOD_SECONDS = 61;

  private static final int PAUSE_SECONDS = 5;

  /** By then, every store has been pausing for a whole second. */
  private static final int FIRST_QUIET_SECOND = 2;

  /** The samples of three pauses. */
  private static final int QUIET_SAMPLES = 12;

  /** Keeps the streams alive. */
  private static final long PAUSE_BYTES_PER_SECOND = 1 << 20;

  private final Deque<Double> quietP99s = new ArrayDeque<>();
  private long bytesPerSecond;
  private long idleSeconds = IDLE_SECONDS;

  /**
   * Updates the budget from the last second, and returns it.
   *
   * @param minBytesPerSecond the minimum budget outside pauses; 0 disables throttling
   */
  long review(
      long epochSecond, long requests, double p99Seconds, long movedBytes, long minBytesPerSecond) {
    idleSeconds = requests < MIN_REQUESTS ? idleSeconds + 1 : 0;
    long second = epochSecond % PERIOD_SECONDS;
    if (idleSeconds == 0) {
      // Snapshots for repairs do not pause, and a paused stream may still be a chunk ahead.
      if (second >= FIRST_QUIET_SECOND
          && second <= PAUSE_SECONDS
          && movedBytes <= 2 * PAUSE_BYTES_PER_SECOND) {
        recordQuiet(p99Seconds);
      } else if (movedBytes > 0) {
        adjust(p99Seconds, movedBytes);
      }
    }
    bytesPerSecond =
        Math.max(
            minBytesPerSecond, movedBytes > 0 ? bytesPerSecond : (long) (bytesPerSecond * DECAY));
    if (minBytesPerSecond == 0 || idleSeconds >= IDLE_SECONDS) {
      return BackgroundBudget.UNLIMITED;
    }
    return second < PAUSE_SECONDS
        ? Math.min(minBytesPerSecond, PAUSE_BYTES_PER_SECOND)
        : bytesPerSecond;
  }

  private void recordQuiet(double p99Seconds) {
    quietP99s.add(p99Seconds);
    if (quietP99s.size() > QUIET_SAMPLES) {
      quietP99s.remove();
    }
  }

  private void adjust(double p99Seconds, long movedBytes) {
    double quiet = quietP99s.stream().sorted().skip(quietP99s.size() / 2).findFirst().orElse(0.0);
    double tolerable = BackgroundBudget.tolerableP99(quiet);
    if (p99Seconds > tolerable) {
      bytesPerSecond /= 2;
    } else if (p99Seconds < GROWTH_END * tolerable) {
      bytesPerSecond =
          Math.max(bytesPerSecond, (long) (GROWTH * Math.min(bytesPerSecond, movedBytes)));
    }
  }
}
