package io.rutile.server.node;

/**
 * How fast a store may build and send the snapshots of replica moves, judged once a second by the
 * p99 of foreground requests.
 *
 * <p>The budget starts at its minimum, grows while it is used, and halves when p99 exceeds twice
 * its quiet value. Unlike the work under a {@link BackgroundBudget}, moves can wait, so the latency
 * that they cause never becomes the norm: the quiet value comes only from seconds in which they ran
 * at about the minimum, or not at all.
 *
 * <p>Owned by one thread.
 */
final class MoveBudget {
  private static final double GROWTH = 1.2;

  /** A shorter gap in the requests may be a stall. */
  private static final int IDLE_SECONDS = 5;

  private final UsualLatency quiet = new UsualLatency();
  private long bytesPerSecond;
  private long idleSeconds = IDLE_SECONDS;

  /**
   * Takes the last second into account, and returns the budget.
   *
   * @param minBytesPerSecond the least budget; 0 never limits
   */
  long review(long requests, double p99Seconds, long movedBytes, long minBytesPerSecond) {
    idleSeconds = requests < UsualLatency.MIN_REQUESTS ? idleSeconds + 1 : 0;
    if (idleSeconds == 0) {
      if (movedBytes < GROWTH * minBytesPerSecond) {
        quiet.follow(p99Seconds);
      }
      if (movedBytes > 0 && quiet.isSlow(p99Seconds)) {
        bytesPerSecond /= 2;
      } else if (movedBytes > bytesPerSecond / 2) {
        bytesPerSecond = (long) (bytesPerSecond * GROWTH);
      }
    }
    bytesPerSecond = Math.max(minBytesPerSecond, bytesPerSecond);
    return minBytesPerSecond == 0 || idleSeconds >= IDLE_SECONDS
        ? BackgroundBudget.UNLIMITED
        : bytesPerSecond;
  }
}
