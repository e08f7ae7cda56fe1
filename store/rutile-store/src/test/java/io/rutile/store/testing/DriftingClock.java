package io.rutile.store.testing;

import io.rutile.base.clock.Clock;

/** A store's clock, which runs slightly faster or slower than true time. */
final class DriftingClock implements Clock {
  private final SimClock truth;
  private final double pace;
  private long offsetMillis;

  /**
   * @param pace the clock's speed relative to true time: 1 is exact, and higher is faster
   */
  DriftingClock(SimClock truth, double pace) {
    this.truth = truth;
    this.pace = pace;
  }

  @Override
  public long wallMillis() {
    return truth.wallMillis() + offsetMillis;
  }

  void setOffset(long millis) {
    offsetMillis = millis;
  }

  @Override
  public long monotonicNanos() {
    return (long) (truth.monotonicNanos() * pace);
  }

  /** Returns the earliest true time at which this clock shows at least {@code nanos}. */
  long toTrueNanos(long nanos) {
    if (nanos == Long.MAX_VALUE || pace == 1) {
      return nanos;
    }
    return (long) Math.ceil(nanos / pace) + 1;
  }
}
