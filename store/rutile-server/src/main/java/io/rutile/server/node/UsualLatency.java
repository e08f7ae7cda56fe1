package io.rutile.server.node;

/**
 * The usual p99 of foreground requests. It follows the median of the seconds that it is shown, but
 * slowly. Owned by one thread.
 */
final class UsualLatency {
  /** Fewer requests in a second do not make a p99. */
  static final int MIN_REQUESTS = 100;

  /** A p99 below this is never worth slowing anything down for. */
  private static final double GOOD_SECONDS = 0.004;

  private static final double TOLERANCE = 2;

  /** Per second; it doubles the usual p99 in four minutes. */
  private static final double DRIFT = 1.003;

  /** Per second, for a usual p99 that is far too high, such as that of a cold start. */
  private static final double FALL = 0.8;

  private double usualSeconds;

  void follow(double p99Seconds) {
    if (usualSeconds == 0) {
      usualSeconds = p99Seconds;
    } else if (p99Seconds > usualSeconds) {
      usualSeconds *= DRIFT;
    } else {
      usualSeconds *= TOLERANCE * p99Seconds < usualSeconds ? FALL : 1 / DRIFT;
    }
  }

  boolean isSlow(double p99Seconds) {
    return p99Seconds > Math.max(GOOD_SECONDS, TOLERANCE * usualSeconds);
  }
}
