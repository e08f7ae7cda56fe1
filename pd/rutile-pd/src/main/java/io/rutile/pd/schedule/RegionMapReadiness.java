package io.rutile.pd.schedule;

import io.rutile.base.bytes.Bytes;
import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreRegions;
import io.rutile.pd.schedule.schedulers.Scheduler;
import io.rutile.proto.pdpb.StoreStats;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Tracks whether a new PD leader's region map is complete enough for scheduling.
 *
 * <p>No checker or scheduler runs until most regions of each store have reported, or five minutes
 * have passed, because replicas missing from the region map would look like spare capacity.
 * Balancing waits for all regions as long as reports keep arriving, because a region that has not
 * reported has no size and no leader. If the stores have also restarted, their first reports have
 * no sizes, and size-based scheduling waits for the sizes in the same way.
 *
 * <p>Stores may start long after PD, and at different times. So the wait starts over at the first
 * heartbeat of each store that holds regions. While the region map is incomplete, PD waits up to
 * {@code max-store-down-time} for a store that has not reported.
 *
 * <p>Owned by: the cluster loop.
 */
final class RegionMapReadiness {
  private static final double PREPARED_RATIO = 0.8;
  private static final long PREPARE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(5);

  /**
   * Two region heartbeat intervals. A region that does not report for longer has probably lost its
   * quorum.
   */
  private static final long REPORT_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(2);

  /** The wait is extended only when more than this fraction of all regions has newly reported. */
  private static final double PROGRESS_RATIO = 0.01;

  private final long startNanos;
  private final Set<Long> reportedStores = new HashSet<>();

  /** When the latest store that holds regions sent its first heartbeat. */
  private long lastArrivalNanos;

  private boolean prepared;
  private boolean complete;
  private boolean sizesKnown;
  private long progressNanos;
  private long missingAtProgress = Long.MAX_VALUE;

  /**
   * The regions that reported no size while the region map was incomplete, and have not reported
   * one since.
   */
  private Set<Long> unmeasured = new HashSet<>();

  RegionMapReadiness(long startNanos) {
    this.startNanos = startNanos;
    this.lastArrivalNanos = startNanos;
  }

  void onStore(ClusterImage image, StoreStats stats) {
    if (!reportedStores.add(stats.getStoreId()) || stats.getRegionCount() == 0) {
      return;
    }
    boolean hadStoppedTracking = complete;
    complete = false;
    sizesKnown = false;
    missingAtProgress = Long.MAX_VALUE;
    lastArrivalNanos = image.nowNanos();
    if (hadStoppedTracking) {
      image
          .regions()
          .tree()
          .forEach(
              Bytes.EMPTY,
              region -> {
                if (region.isReported()) {
                  onRegion(region);
                }
                return true;
              });
    }
  }

  void onRegion(RegionInfo region) {
    if (sizesKnown) {
      return;
    }
    if (region.flow().measured()) {
      unmeasured.remove(region.id());
    } else if (!complete) {
      unmeasured.add(region.id());
    }
  }

  /**
   * Updates the readiness, and returns whether checkers and schedulers may run. Called at every
   * tick unless scheduling is halted.
   */
  boolean update(ClusterImage image) {
    long now = image.nowNanos();
    prepared =
        prepared
            || now - startNanos > PREPARE_TIMEOUT_NANOS
            || hasReportedRatio(image, PREPARED_RATIO, startNanos);
    if (prepared && !sizesKnown) {
      // A region that has not reported counts twice, since it lacks both a report and a size.
      long missing = 2 * countMissing(image) + unmeasured.size();
      if (missingAtProgress - missing > image.regions().size() * PROGRESS_RATIO) {
        missingAtProgress = missing;
        progressNanos = now;
      }
      boolean stalled = now - progressNanos > timeoutNanos(image);
      complete = complete || stalled || hasReportedRatio(image, 1, lastArrivalNanos);
      // Balancing tolerates one unmeasured region, so a new cluster need not wait for the size of
      // its first region.
      if (stalled || (complete && unmeasured.size() <= 1)) {
        sizesKnown = true;
        unmeasured = new HashSet<>();
      }
    }
    return prepared;
  }

  /** How long to wait without progress. */
  private long timeoutNanos(ClusterImage image) {
    boolean awaitsStore =
        !complete
            && countMissing(image) > image.regions().size() * PROGRESS_RATIO
            && image.liveStores().stream().anyMatch(store -> !store.hasReported());
    long maxDownNanos = image.config().schedule().maxStoreDownTime().duration().toNanos();
    return Math.max(REPORT_TIMEOUT_NANOS, awaitsStore ? maxDownNanos : 0);
  }

  boolean allows(Scheduler scheduler, ScheduleConfig config) {
    return scheduler.needsRegionSizes(config) ? sizesKnown : complete || !scheduler.isBalancer();
  }

  /**
   * Whether PD is still waiting for region sizes, so that a region that looks empty may just not
   * have been measured yet.
   */
  boolean isAwaitingSizes() {
    return unmeasured.size() > 1;
  }

  /**
   * Counts the known regions that have not reported to this leader, plus the replicas that stores
   * report but the region map lacks.
   */
  private static long countMissing(ClusterImage image) {
    long missing = image.regions().size();
    for (StoreInfo store : image.liveStores()) {
      StoreRegions known = image.regions().onStore(store.id());
      missing -= known.leaderCount();
      missing += Math.max(0, store.stats().getRegionCount() - known.regionCount());
    }
    return Math.max(0, missing);
  }

  /**
   * Whether at least {@code ratio} of the known regions have reported, and the region map has that
   * fraction of the regions that each store says it holds. Disconnected stores are ignored after a
   * grace period.
   */
  private static boolean hasReportedRatio(ClusterImage image, double ratio, long sinceNanos) {
    boolean inGracePeriod = image.nowNanos() - sinceNanos <= StoreInfo.DISCONNECT_NANOS;
    long leaderCount = 0;
    for (StoreInfo store : image.liveStores()) {
      StoreRegions known = image.regions().onStore(store.id());
      leaderCount += known.leaderCount();
      boolean awaited = inGracePeriod || !store.isDisconnected(image.nowNanos());
      // A corrupt peer may be removed already, although its store still counts it.
      int expected = store.stats().getRegionCount() - store.corruptRegions().size();
      if (awaited && (!store.hasReported() || known.regionCount() < expected * ratio)) {
        return false;
      }
    }
    return leaderCount > 0 && leaderCount >= image.regions().size() * ratio;
  }
}
