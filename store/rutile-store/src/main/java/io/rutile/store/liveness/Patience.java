package io.rutile.store.liveness;

import java.time.Duration;

/**
 * Extends the timeout for a neighbor that has recently been slow to answer. Failing over thousands
 * of leaders is itself load, so on overloaded machines each false alarm would cause the next.
 *
 * <p>A store cannot tell a neighbor's silence from its own deafness. So it stops waiting once
 * another store has given up, and only a neighbor that was slow for all gets more time.
 *
 * <p>Patience only delays the end of support. Promises and leases keep the configured length, so
 * stores need not agree on it.
 *
 * <p>Owned by: the liveness thread.
 */
final class Patience {
  /** A silence is remembered for one to two windows. */
  private static final long WINDOW_NANOS = Duration.ofMinutes(1).toNanos();

  private final RunningTime time;
  private final long maxNanos;
  private long windowStart;
  private long current;
  private long previous;
  private boolean waived;

  Patience(RunningTime time, Duration max) {
    this.time = time;
    this.maxNanos = max.toNanos();
    this.windowStart = time.now();
  }

  /** A silence that no patience would have outlasted was an outage, and does not count. */
  void onAnswer(long silenceNanos) {
    waived = false;
    if (silenceNanos <= maxNanos) {
      current = Math.max(current, Math.min(2 * silenceNanos, maxNanos));
    }
  }

  /** Until the neighbor's next answer. */
  void waive() {
    waived = true;
  }

  void tick() {
    if (time.hasPassed(windowStart, WINDOW_NANOS)) {
      windowStart = time.now();
      previous = current;
      current = 0;
    }
  }

  void reset() {
    current = 0;
    previous = 0;
  }

  /** Twice the longest recent silence; less than the timeout for a healthy neighbor. */
  long nanos() {
    return waived ? 0 : Math.max(current, previous);
  }
}
