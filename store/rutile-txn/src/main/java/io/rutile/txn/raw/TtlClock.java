package io.rutile.txn.raw;

import io.rutile.base.clock.Clock;

/**
 * A clock that combines several clocks, which may disagree. Keys expire by {@link #wallMillis}, the
 * earliest of their times. New TTLs are counted from the latest.
 */
public interface TtlClock extends Clock {
  long latestWallMillis();

  /** The start time of a new TTL, for any kind of clock. */
  static long startMillis(Clock clock) {
    return clock instanceof TtlClock ttlClock ? ttlClock.latestWallMillis() : clock.wallMillis();
  }
}
