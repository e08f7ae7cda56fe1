package io.rutile.store.testing;

import io.rutile.base.clock.Clock;

/** A store's clock, which runs slightly faster or slower than true time. */
final class DriftingClock implements Clock {
  private final SimClock trueClock;
  private final double rate;
  private long offsetMillis;

  /**
   * @param rate the clock's speed relative to true time: 1 is exact, and higher is faster
   */
  DriftingClock(SimClock trueClock, double rate) {
    this.trueClock = trueClock;
    this.rate = rate;
  }

  @Override
  public long wallMillis() {
    return trueClock.wallMillis() + offsetMillis;
  }

  void setOffset(long millis) {
    offsetMillis = millis;
  }

  @Override
  public long monotonicNanos() {
    return (long) (trueClock.monotonicNanos() * rate);
  }

  /** Returns the earliest true time at which this clock shows at least {@code nanos}. */
  long toTrueNanos(long nanos) {
    if (nanos == Long.MAX_VALUE || rate == 1) {
      return nanos;
    }
    return (long) Math.ceil(nanos / rate) + 1;
  }
}
