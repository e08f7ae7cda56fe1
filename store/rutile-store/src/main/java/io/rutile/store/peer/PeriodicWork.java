package io.rutile.store.peer;

import io.rutile.store.region.RegionSpread;
import io.rutile.store.settings.RaftstoreConfig;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * A peer's region heartbeats, log GC and split checks. They run by the clock, whether or not the
 * peer hibernates, and are spread over their periods by region ID. Owned by: store loop.
 */
final class PeriodicWork {
  /**
   * A region that nobody writes to shrinks all the same, by garbage collection and by ranges that
   * are dropped at once; the placement driver merges it when it learns of that.
   */
  private static final Duration MEASURE_AGAIN = Duration.ofMinutes(10);

  private final Replica replica;
  private final RegionReports reports;
  private final LogGc logGc;
  private final PeerSnapshots snapshots;
  private final BucketKeeper buckets;
  private final Splits splits;
  private long awakeTicks;
  private long previousNanos;
  private long nowNanos;

  PeriodicWork(
      Replica replica,
      RegionReports reports,
      LogGc logGc,
      PeerSnapshots snapshots,
      BucketKeeper buckets,
      Splits splits) {
    this.replica = replica;
    this.reports = reports;
    this.logGc = logGc;
    this.snapshots = snapshots;
    this.buckets = buckets;
    this.splits = splits;
    this.awakeTicks = RegionSpread.indexOf(replica.regionId(), Integer.MAX_VALUE);
    this.nowNanos = replica.host().turnNanos();
  }

  /** Whether one of the region's periods ended between the last two runs. */
  boolean due(Duration period) {
    long nanos = Math.max(1, TimeUnit.NANOSECONDS.convert(period));
    long offset = RegionSpread.offsetOf(replica.regionId(), nanos);
    return Math.floorDiv(previousNanos - offset, nanos) != Math.floorDiv(nowNanos - offset, nanos);
  }

  void runAwake() {
    run();
    buckets.tick();
    RaftstoreConfig config = replica.store().config();
    if (due(config.snapshots().gcTick())) {
      snapshots.tidy();
    }
    if (!replica.node().isLeader()) {
      replica.storage().evictCacheBelow(replica.appliedIndex() + 1);
    } else if (++awakeTicks % replica.ticksOf(config.log().gcTick()) == 0) {
      logGc.cut(false);
    }
  }

  void runHibernated() {
    run();
    snapshots.dropUnsent();
    buckets.dropOutdated();
    replica.storage().evictCacheBelow(replica.appliedIndex() + 1);
    if (replica.node().isLeader()) {
      RaftstoreConfig config = replica.store().config();
      if (due(config.heartbeat().region())) {
        buckets.report();
      }
      if (due(config.log().gcTick())) {
        logGc.cutIfLong();
      }
    }
  }

  private void run() {
    previousNanos = nowNanos;
    nowNanos = replica.host().turnNanos();
    if (!replica.node().isLeader()) {
      return;
    }
    RaftstoreConfig config = replica.store().config();
    if (due(config.heartbeat().region())) {
      reports.report();
    }
    if (due(MEASURE_AGAIN)) {
      splits.measureAgain();
    }
    if (due(config.split().checkTick())) {
      splits.checkSize();
    }
  }
}
