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
  private static final double GOOD_SECONDS = 0.004;

  private static final double TOLERANCE = 2;
  private static final int CUT = 8;
  private static final double MIN_CPU_SHARE = 1 / 16.0;
  private static final double GROWTH = 1.2;

  /**
   * The factor by which the baseline drifts per second. It doubles the baseline in four minutes.
   */
  private static final double DRIFT = 1.003;

  /** The factor per second for lowering a baseline that is far too high, as after a cold start. */
  private static final double FALL = 0.8;

  /** How far throttled time may exceed unthrottled time before the minimum budget rises. */
  private static final int GRACE_SECONDS = 300;

  private static final double DOUBLING_SECONDS = 60;

  private double baselineSeconds;
  private long debtSeconds;
  private long bytesPerSecond = UNLIMITED;

  /**
   * Updates the budget from the last second's requests, and returns it.
   *
   * @param minBytesPerSecond the minimum budget; 0 disables throttling
   */
  long review(long requests, double p99Seconds, long minBytesPerSecond) {
    boolean measured = requests >= MIN_REQUESTS;
    if (measured) {
      follow(p99Seconds);
    }
    if (minBytesPerSecond == 0) {
      bytesPerSecond = UNLIMITED;
    } else if (measured && p99Seconds > tolerableP99(baselineSeconds)) {
      long before = bytesPerSecond == UNLIMITED ? MAX_BYTES_PER_SECOND : bytesPerSecond;
      bytesPerSecond = Math.max(floor(minBytesPerSecond), before / CUT);
    } else {
      long grown = (long) (bytesPerSecond * (measured ? GROWTH : CUT));
      bytesPerSecond = grown > MAX_BYTES_PER_SECOND ? UNLIMITED : grown;
    }
    debtSeconds =
        Math.clamp(debtSeconds + (bytesPerSecond == UNLIMITED ? -1 : 1), 0, 2 * GRACE_SECONDS);
    return bytesPerSecond;
  }

  static double tolerableP99(double baselineSeconds) {
    return Math.max(GOOD_SECONDS, TOLERANCE * baselineSeconds);
  }

  private long floor(long minBytesPerSecond) {
    return (long)
        (minBytesPerSecond
            * Math.pow(2, Math.max(0, debtSeconds - GRACE_SECONDS) / DOUBLING_SECONDS));
  }

  /** The share of the machine's CPU that matches a budget; 0 for no limit. */
  static double cpuShare(long bytesPerSecond) {
    return bytesPerSecond == UNLIMITED
        ? 0
        : Math.max(MIN_CPU_SHARE, bytesPerSecond / (double) MAX_BYTES_PER_SECOND);
  }

  private void follow(double p99Seconds) {
    if (baselineSeconds == 0) {
      baselineSeconds = p99Seconds;
    } else if (p99Seconds > baselineSeconds) {
      baselineSeconds *= DRIFT;
    } else {
      baselineSeconds *= TOLERANCE * p99Seconds < baselineSeconds ? FALL : 1 / DRIFT;
    }
  }
}
