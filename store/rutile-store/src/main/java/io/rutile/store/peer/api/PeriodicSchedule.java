package io.rutile.store.peer.api;

import io.rutile.store.region.RegionSpread;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Tells a peer which periodic tasks are due. Periods follow the clock, whether or not the peer
 * hibernates, and their phase depends on the region ID, which spreads the load. Owned by: store
 * loop.
 */
public final class PeriodicSchedule {
  private final long regionId;
  private long previousNanos;
  private long nowNanos;

  public PeriodicSchedule(long regionId, long nowNanos) {
    this.regionId = regionId;
    this.nowNanos = nowNanos;
  }

  public void advanceTo(long nanos) {
    previousNanos = nowNanos;
    nowNanos = nanos;
  }

  /** Whether a period of this length ended between the last two {@link #advanceTo} times. */
  public boolean isDue(Duration period) {
    long nanos = Math.max(1, TimeUnit.NANOSECONDS.convert(period));
    long offset = RegionSpread.offsetOf(regionId, nanos);
    return Math.floorDiv(previousNanos - offset, nanos) != Math.floorDiv(nowNanos - offset, nanos);
  }
}
