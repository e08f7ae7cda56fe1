package io.rutile.base.error;

import io.rutile.base.clock.Clock;
import java.time.Duration;

/** Limits a recurring event to one log line per interval. Thread-safe. */
public final class LogThrottle {
  private final Clock clock;
  private final long intervalNanos;
  private long nextNanos;
  private long occurrences;

  public LogThrottle(Clock clock, Duration interval) {
    this.clock = clock;
    this.intervalNanos = interval.toNanos();
    this.nextNanos = clock.monotonicNanos();
  }

  /**
   * Counts one occurrence.
   *
   * @return 0 if it should not be logged, otherwise how many occurrences the log line stands for
   */
  public synchronized long record() {
    occurrences++;
    long now = clock.monotonicNanos();
    if (now - nextNanos < 0) {
      return 0;
    }
    nextNanos = now + intervalNanos;
    long count = occurrences;
    occurrences = 0;
    return count;
  }
}
