package io.rutile.verify.txn;

import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import java.util.HashMap;
import java.util.Map;

/**
 * A TSO that allocates long runs of consecutive timestamps, so that a commit ts calculated by a
 * store is likely to equal another transaction's start ts.
 */
final class SimOracle {
  private final Clock clock;
  private final long stepMillis;
  private final Map<Long, Long> allocatedAtNanos = new HashMap<>();
  private long last;

  SimOracle(Clock clock, long stepMillis) {
    this.clock = clock;
    this.stepMillis = stepMillis;
  }

  long next() {
    long millis = clock.wallMillis() / stepMillis * stepMillis;
    last = Math.max(last + 1, TimeStamp.compose(millis, 0));
    allocatedAtNanos.put(last, clock.monotonicNanos());
    return last;
  }

  long last() {
    return last;
  }

  /** When a timestamp was allocated, or 0 if it never was. */
  long allocatedAtNanos(long timestamp) {
    return allocatedAtNanos.getOrDefault(timestamp, 0L);
  }
}
