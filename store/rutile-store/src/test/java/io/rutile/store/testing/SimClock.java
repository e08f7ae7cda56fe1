package io.rutile.store.testing;

import io.rutile.base.clock.Clock;

/** A virtual clock that only the simulator advances. Used by one thread. */
public final class SimClock implements Clock {
  private static final long NANOS_PER_MILLI = 1_000_000L;
  private static final long START_MILLIS = 1_700_000_000_000L;

  private long nanos;

  @Override
  public long wallMillis() {
    return START_MILLIS + nanos / NANOS_PER_MILLI;
  }

  @Override
  public long monotonicNanos() {
    return nanos;
  }

  public void advanceTo(long targetNanos) {
    if (targetNanos > nanos) {
      nanos = targetNanos;
    }
  }
}
