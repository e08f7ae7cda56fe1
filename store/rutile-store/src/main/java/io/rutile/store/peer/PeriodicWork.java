package io.rutile.store.peer;

import io.rutile.store.settings.RaftstoreConfig;
import java.time.Duration;

/**
 * What a peer does from time to time: reports, log cuts, looks at the region's size. Owned by:
 * store loop. Periods are counted in base ticks and spread over the regions by id, so that they do
 * not all fall into one tick.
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
  private long ticks;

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
    this.ticks = replica.regionId() & 0xFFFF;
  }

  private boolean due(Duration period) {
    return ticks % replica.ticksOf(period) == 0;
  }

  void tick() {
    ticks++;
    buckets.tick();
    RaftstoreConfig config = replica.store().config();
    if (due(config.snapshots().gcTick())) {
      snapshots.tidy();
    }
    if (!replica.node().isLeader()) {
      replica.storage().evictCacheBelow(replica.appliedIndex() + 1);
      return;
    }
    if (due(config.log().gcTick())) {
      logGc.cut(false);
    }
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

  /** A tick of a sleeping peer: a leader goes on reporting. */
  void tickAsleep() {
    snapshots.dropUnsent();
    ticks++;
    if (!replica.node().isLeader()) {
      return;
    }
    if (due(replica.store().config().heartbeat().region())) {
      reports.report();
      buckets.report();
    }
    if (due(MEASURE_AGAIN)) {
      splits.measureAgain();
    }
    if (due(replica.store().config().split().checkTick())) {
      splits.checkUnknownSize();
    }
  }
}
