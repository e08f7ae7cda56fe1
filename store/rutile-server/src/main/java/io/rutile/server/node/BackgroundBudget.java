package io.rutile.server.node;

/**
 * How fast background work may run, judged once a second by the p99 of foreground requests.
 *
 * <p>The budget drops sharply when p99 exceeds twice its usual value, and grows back while it does
 * not. The usual value follows the median, but slowly. That bounds the debt: work that keeps the
 * store slow for minutes, or a heavier foreground load, becomes the norm and gets its budget back.
 * Recurring spikes never become the norm, so the least budget also rises while work is limited most
 * of the time.
 *
 * <p>Owned by one thread.
 */
final class BackgroundBudget {
  /** Stands for no limit, as in the settings. */
  static final long UNLIMITED = 0;

  /** A budget that grows beyond this is lifted. */
  private static final long MAX_BYTES_PER_SECOND = 256L << 20;

  /** Fewer requests in a second do not make a p99. */
  private static final int MIN_REQUESTS = 100;

  /** A p99 below this is never worth slowing anything down for. */
  private static final double GOOD_SECONDS = 0.004;

  private static final double TOLERANCE = 2;
  private static final int CUT = 8;
  private static final double MIN_CPU_SHARE = 1 / 16.0;
  private static final double GROWTH = 1.2;

  /** Per second; it doubles the usual p99 in four minutes. */
  private static final double DRIFT = 1.003;

  /** Per second, for a usual p99 that is far too high, such as that of a cold start. */
  private static final double FALL = 0.8;

  /** How much longer work may have been limited than not, before the least budget rises. */
  private static final int GRACE_SECONDS = 300;

  private static final double DOUBLING_SECONDS = 60;

  private double usualSeconds;
  private long debtSeconds;
  private long bytesPerSecond = UNLIMITED;

  /**
   * Takes the last second's requests into account, and returns the budget.
   *
   * @param minBytesPerSecond the least budget; 0 never limits
   */
  long review(long requests, double p99Seconds, long minBytesPerSecond) {
    boolean measured = requests >= MIN_REQUESTS;
    if (measured) {
      follow(p99Seconds);
    }
    if (minBytesPerSecond == 0) {
      bytesPerSecond = UNLIMITED;
    } else if (measured && p99Seconds > tolerableP99(usualSeconds)) {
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

  static double tolerableP99(double usualSeconds) {
    return Math.max(GOOD_SECONDS, TOLERANCE * usualSeconds);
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
    if (usualSeconds == 0) {
      usualSeconds = p99Seconds;
    } else if (p99Seconds > usualSeconds) {
      usualSeconds *= DRIFT;
    } else {
      usualSeconds *= TOLERANCE * p99Seconds < usualSeconds ? FALL : 1 / DRIFT;
    }
  }
}
