package io.rutile.server.node;

/**
 * The rate limit for background work, adjusted once a second from the p99 latency of foreground
 * requests.
 *
 * <p>The budget drops sharply when p99 exceeds twice its baseline, and recovers otherwise. The
 * baseline slowly tracks the median p99, which bounds the backlog of background work: if that work
 * or a heavier foreground load keeps the store slow for minutes, the higher latency becomes the
 * baseline and the budget recovers. Recurring spikes never become the baseline, so the minimum
 * budget also rises while work is throttled most of the time.
 *
 * <p>Owned by one thread.
 */
final class BackgroundBudget {
  /** Means no limit, as it does in the configuration. */
  static final long UNLIMITED = 0;

  /** A budget that grows beyond this becomes unlimited. */
  private static final long MAX_BYTES_PER_SECOND = 256L << 20;

  /** Fewer requests per second give no meaningful p99. */
  private static final int MIN_REQUESTS = 100;

  /** A p99 below this never causes throttling. */
  private static final double MIN_P99_THRESHOLD_SECONDS = 0.004;

  private static final double TOLERANCE = 2;
  private static final int DECREASE_FACTOR = 8;
  private static final double MIN_CPU_SHARE = 1 / 16.0;
  private static final double INCREASE_FACTOR = 1.2;

  /** The baseline's drift factor per second, which doubles the baseline in four minutes. */
  private static final double BASELINE_DRIFT = 1.003;

  /** The factor per second for lowering a baseline that is far too high, as after a cold start. */
  private static final double BASELINE_FAST_DECAY = 0.8;

  /** How far throttled time may exceed unthrottled time before the minimum budget rises. */
  private static final int GRACE_SECONDS = 300;

  private static final double DOUBLING_SECONDS = 60;

  private double baselineSeconds;
  private long netThrottledSeconds;
  private long bytesPerSecond = UNLIMITED;

  /**
   * Updates the budget from the last second's requests, and returns it.
   *
   * @param minBytesPerSecond the minimum budget; 0 disables throttling
   */
  long update(long requests, double p99Seconds, long minBytesPerSecond) {
    boolean measured = requests >= MIN_REQUESTS;
    if (measured) {
      updateBaseline(p99Seconds);
    }
    if (minBytesPerSecond == 0) {
      bytesPerSecond = UNLIMITED;
    } else if (measured && p99Seconds > p99Threshold(baselineSeconds)) {
      long previous = bytesPerSecond == UNLIMITED ? MAX_BYTES_PER_SECOND : bytesPerSecond;
      bytesPerSecond = Math.max(minBudget(minBytesPerSecond), previous / DECREASE_FACTOR);
    } else {
      long increased = (long) (bytesPerSecond * (measured ? INCREASE_FACTOR : DECREASE_FACTOR));
      bytesPerSecond = increased > MAX_BYTES_PER_SECOND ? UNLIMITED : increased;
    }
    netThrottledSeconds =
        Math.clamp(
            netThrottledSeconds + (bytesPerSecond == UNLIMITED ? -1 : 1), 0, 2 * GRACE_SECONDS);
    return bytesPerSecond;
  }

  static double p99Threshold(double baselineSeconds) {
    return Math.max(MIN_P99_THRESHOLD_SECONDS, TOLERANCE * baselineSeconds);
  }

  private long minBudget(long minBytesPerSecond) {
    return (long)
        (minBytesPerSecond
            * Math.pow(2, Math.max(0, netThrottledSeconds - GRACE_SECONDS) / DOUBLING_SECONDS));
  }

  /** The share of the machine's CPU that matches a budget; 0 for no limit. */
  static double cpuShare(long bytesPerSecond) {
    return bytesPerSecond == UNLIMITED
        ? 0
        : Math.max(MIN_CPU_SHARE, bytesPerSecond / (double) MAX_BYTES_PER_SECOND);
  }

  private void updateBaseline(double p99Seconds) {
    if (baselineSeconds == 0) {
      baselineSeconds = p99Seconds;
    } else if (p99Seconds > baselineSeconds) {
      baselineSeconds *= BASELINE_DRIFT;
    } else {
      baselineSeconds *=
          TOLERANCE * p99Seconds < baselineSeconds ? BASELINE_FAST_DECAY : 1 / BASELINE_DRIFT;
    }
  }
}
