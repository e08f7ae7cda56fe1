package io.rutile.store.liveness;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Ticker;
import java.time.Duration;

/**
 * The time for which this store has been running, counted in ticks. A pause of any length counts as
 * one tick, so a store that was stopped or starved of CPU does not blame its neighbors for the
 * silence.
 *
 * <p>Owned by: the liveness thread.
 */
final class RunningTime {
  private final Ticker ticker;
  private final long periodNanos;
  private long nanos;

  RunningTime(Clock clock, Duration period) {
    this.ticker = new Ticker(clock, period);
    this.periodNanos = period.toNanos();
  }

  /** Counts a tick if one is due. */
  boolean tick() {
    boolean due = ticker.tryTick();
    nanos += due ? periodNanos : 0;
    return due;
  }

  /** When the next tick is due, on the monotonic clock. */
  long nextTickNanos() {
    return ticker.nextNanos();
  }

  long now() {
    return nanos;
  }

  /**
   * Whether at least {@code lengthNanos} of running time have passed since {@link #now} returned
   * {@code since}. The first tick is not counted, because it may have come at once, so a true
   * result also holds on the monotonic clock.
   */
  boolean hasPassed(long since, long lengthNanos) {
    return nanos - since - periodNanos >= lengthNanos;
  }
}
