package io.rutile.backup.storage;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Randoms;
import java.time.Duration;

/**
 * The retry policy for requests to a cloud service. The backoff doubles, with jitter, while the
 * service responds that it is busy. After a network error it is capped at {@link #networkBackoff},
 * where the library allows that.
 *
 * @param stallTimeout how long an upload may make no progress
 */
public record Retries(
    int attempts, Duration firstBackoff, Duration maxBackoff, Duration stallTimeout) {
  /** Outlasts 30 to 60 seconds of throttling. */
  public static final Retries DEFAULT =
      new Retries(10, Duration.ofMillis(200), Duration.ofSeconds(18), Duration.ofSeconds(60));

  /** The backoff limit for network errors, short so that a wrong endpoint fails within seconds. */
  Duration networkBackoff() {
    return firstBackoff.multipliedBy(4);
  }

  /** Waits after a failed attempt, counted from 1. Returns false if interrupted. */
  public boolean backOff(int attempt) {
    return backOff(attempt, maxBackoff);
  }

  boolean backOff(int attempt, Duration limit) {
    long nanos = Math.min(firstBackoff.toNanos() << (attempt - 1), limit.toNanos());
    Clock clock = Clock.system();
    return clock.awaitMonotonic(
        clock.monotonicNanos() + Randoms.secure().nextLong(nanos / 2, nanos));
  }
}
