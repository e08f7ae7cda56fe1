package io.rutile.server.node;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The rate limit for building and sending the snapshots of replica moves, adjusted once a second
 * from the p99 latency of foreground requests.
 *
 * <p>The reference is the quiet p99, which is measured about once a minute during a pause in which
 * moves almost stop. The pauses follow the wall clock, so that all stores pause together and no
 * store measures while others are moving replicas.
 *
 * <p>The budget starts at its minimum. It grows while it is in use and p99 is well below twice the
 * quiet p99, and halves when p99 exceeds twice the quiet p99. Unlike the work under a {@link
 * BackgroundBudget}, moves can wait, so the latency that they cause never becomes the baseline.
 *
 * <p>Owned by one thread.
 */
final class MoveBudget {
  private static final double GROWTH = 1.2;

  /** The share of the tolerable p99 at which the budget stops growing. */
  private static final double GROWTH_THRESHOLD = 0.75;

  /** The budget's decay factor per second without moves, as the load may change meanwhile. */
  private static final double DECAY = 0.95;

  /**
   * The minimum request rate per second. It is low because moves that slow clients down also lower
   * their request rate.
   */
  private static final int MIN_REQUESTS = 20;

  /**
   * How long requests must be absent before the store counts as idle. A shorter absence may mean
   * that clients are stalled.
   */
  private static final int IDLE_SECONDS = 5;

  /**
   * The interval between pauses. It is not 60, so that the pauses do not stay aligned with jobs
   * that run every minute.
   */
  private static final int PERIOD_SECONDS = 61;

  private static final int PAUSE_SECONDS = 5;

  /** The first sampled second of a pause. By then, every store has paused for a whole second. */
  private static final int FIRST_QUIET_SECOND = 2;

  /** The number of quiet p99 samples to keep, which covers three pauses. */
  private static final int QUIET_SAMPLES = 12;

  /** The rate during a pause, which keeps the snapshot streams alive. */
  private static final long PAUSE_BYTES_PER_SECOND = 1 << 20;

  private final Deque<Double> quietP99s = new ArrayDeque<>();
  private long bytesPerSecond;
  private long idleSeconds = IDLE_SECONDS;

  /**
   * Updates the budget from the last second, and returns it.
   *
   * @param minBytesPerSecond the minimum budget outside pauses; 0 disables throttling
   */
  long update(
      long epochSecond, long requests, double p99Seconds, long movedBytes, long minBytesPerSecond) {
    idleSeconds = requests < MIN_REQUESTS ? idleSeconds + 1 : 0;
    long second = epochSecond % PERIOD_SECONDS;
    if (idleSeconds == 0) {
      // Check the moved bytes too: snapshots that repair replicas do not pause, and a paused stream
      // may still send one more chunk.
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
    double threshold = BackgroundBudget.p99Threshold(quiet);
    if (p99Seconds > threshold) {
      bytesPerSecond /= 2;
    } else if (p99Seconds < GROWTH_THRESHOLD * threshold) {
      bytesPerSecond =
          Math.max(bytesPerSecond, (long) (GROWTH * Math.min(bytesPerSecond, movedBytes)));
    }
  }
}
