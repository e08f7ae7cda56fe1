package io.rutile.base.clock;

/**
 * A clock for simulations and tests that only advances when told to. Wall and monotonic time
 * advance together, except in {@link #jumpWallMillis}. Thread-safe.
 */
public final class ManualClock implements Clock {
  private static final long NANOS_PER_MILLI = 1_000_000L;

  private long wallNanos;
  private long monotonicNanos;

  /**
   * @param wallMillis the initial wall-clock time
   */
  public ManualClock(long wallMillis) {
    this.wallNanos = Math.multiplyExact(wallMillis, NANOS_PER_MILLI);
  }

  @Override
  public synchronized long wallMillis() {
    return Math.floorDiv(wallNanos, NANOS_PER_MILLI);
  }

  @Override
  public synchronized long monotonicNanos() {
    return monotonicNanos;
  }

  public synchronized void advanceNanos(long nanos) {
    if (nanos < 0) {
      throw new IllegalArgumentException("cannot advance by a negative time: " + nanos);
    }
    wallNanos += nanos;
    monotonicNanos += nanos;
  }

  public void advanceMillis(long millis) {
    advanceNanos(Math.multiplyExact(millis, NANOS_PER_MILLI));
  }

  /**
   * Steps the wall clock forward or back, as an operator might, leaving monotonic time unchanged.
   */
  public synchronized void jumpWallMillis(long millis) {
    wallNanos += Math.multiplyExact(millis, NANOS_PER_MILLI);
  }
}
