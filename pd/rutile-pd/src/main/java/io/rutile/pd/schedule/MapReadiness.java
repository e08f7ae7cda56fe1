package io.rutile.pd.schedule;

import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreRegions;
import io.rutile.pd.schedule.schedulers.BalanceRegionScheduler;
import io.rutile.pd.schedule.schedulers.Scheduler;
import java.util.concurrent.TimeUnit;

/**
 * Whether a new leader knows enough of the region map to schedule.
 *
 * <p>Nothing is decided until most regions of each store have reported, or some minutes have
 * passed: what a store holds beyond the map would look like room for more. Balancing waits for all
 * regions while their reports keep arriving, because one that has not reported has no size and no
 * leader. If the stores have restarted too, their first reports have no sizes either.
 *
 * <p>Owned by: the cluster loop.
 */
final class MapReadiness {
  private static final double PREPARED_SHARE = 0.8;
  private static final long PREPARE_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** Two region heartbeats. A region that is silent for longer has probably lost its quorum. */
  private static final long REPORT_NANOS = TimeUnit.MINUTES.toNanos(2);

  /** Reports for less of the map than this do not extend the wait. */
  private static final double PROGRESS_SHARE = 0.01;

  /** A few regions always have a new leader, which has yet to measure them. */
  private static final int MAX_UNMEASURED = 100;

  private final long startNanos;
  private boolean prepared;
  private boolean complete;
  private long completeNanos;
  private long progressNanos;
  private long missingAtProgress = Long.MAX_VALUE;
  private long unmeasuredReports;

  MapReadiness(long startNanos) {
    this.startNanos = startNanos;
  }

  void onRegion(RegionInfo region) {
    if (!complete && !region.flow().measured()) {
      unmeasuredReports++;
    }
  }

  /** Whether anything may be scheduled. Called at every tick. */
  boolean update(ClusterImage image) {
    long now = image.nowNanos();
    prepared = prepared || now - startNanos > PREPARE_NANOS || isHeard(image, PREPARED_SHARE);
    if (prepared && !complete) {
      long missing = missing(image);
      if (missingAtProgress - missing > image.regions().size() * PROGRESS_SHARE) {
        missingAtProgress = missing;
        progressNanos = now;
      }
      complete = now - progressNanos > REPORT_NANOS || isHeard(image, 1);
      completeNanos = now;
    }
    return prepared;
  }

  boolean admits(Scheduler scheduler, long nowNanos) {
    if (scheduler instanceof BalanceRegionScheduler && unmeasuredReports > MAX_UNMEASURED) {
      return complete && nowNanos - completeNanos > REPORT_NANOS;
    }
    return complete || !scheduler.balances();
  }

  /** The inherited regions that have not reported, plus the replicas that the map lacks. */
  private static long missing(ClusterImage image) {
    long missing = image.regions().size();
    for (StoreInfo store : image.liveStores()) {
      StoreRegions known = image.regions().onStore(store.id());
      missing -= known.leaderCount();
      missing += Math.max(0, store.stats().getRegionCount() - known.regionCount());
    }
    return Math.max(0, missing);
  }

  /**
   * Whether that share of the map was reported, and of each store that share of the regions that it
   * says it has. Stores that are silent are not waited for once they had the time to be heard.
   */
  private boolean isHeard(ClusterImage image, double share) {
    boolean early = image.nowNanos() - startNanos <= StoreInfo.DISCONNECT_NANOS;
    long led = 0;
    for (StoreInfo store : image.liveStores()) {
      StoreRegions known = image.regions().onStore(store.id());
      led += known.leaderCount();
      boolean awaited = early || !store.isDisconnected(image.nowNanos());
      // A corrupt peer may be removed already, although its store still counts it.
      int expected = store.stats().getRegionCount() - store.damagedRegions().size();
      if (awaited && (!store.hasReported() || known.regionCount() < expected * share)) {
        return false;
      }
    }
    return led > 0 && led >= image.regions().size() * share;
  }
}
