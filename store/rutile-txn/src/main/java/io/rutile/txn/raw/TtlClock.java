package io.rutile.txn.raw;

import io.rutile.base.clock.Clock;

/**
 * A clock for TTLs that combines several clocks, which may disagree. Expiry uses the earliest of
 * their times, {@link #wallMillis}. A new TTL is counted from the latest, {@link
 * #latestWallMillis}.
 */
public interface TtlClock extends Clock {
  long latestWallMillis();

  /** The start time of a new TTL, for any kind of clock. */
  static long startMillis(Clock clock) {
    return clock instanceof TtlClock ttlClock ? ttlClock.latestWallMillis() : clock.wallMillis();
  }
}
