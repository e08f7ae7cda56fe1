package io.rutile.pd.schedule;

import io.rutile.proto.pdpb.StoreStats;
import io.rutile.proto.pdpb.TimeInterval;
import io.rutile.store.disk.DiskSpace;
import io.rutile.store.disk.StoreHealth.Condition;
import io.rutile.store.pd.Admission;
import io.rutile.store.pd.LoadReport;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionLoad;
import io.rutile.store.settings.RaftstoreConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * One store of a {@link PdSim}. It builds heartbeats and makes admission decisions with the real
 * store's classes.
 */
final class SimStore implements DiskSpace {
  /** The default of {@code storage.reserve-space}. */
  private static final long RESERVE_BYTES = 5L << 30;

  private static final RaftstoreConfig DEFAULTS = RaftstoreConfig.defaults();

  final long id;
  RaftstoreConfig config = DEFAULTS;

  /** Whether the store's heartbeat includes constraints. TiKV's heartbeat does not. */
  boolean reportsConstraints = true;

  /** The store's disk capacity, relative to the cluster's default. */
  double diskScale = 1;

  int regionCount;
  long regionBytes;

  /** The second at which the store died, or -1 if it is alive. */
  long deadSinceSecond = -1;

  /** The second at which the store opens its heartbeat stream to PD. */
  long connectsAtSecond;

  StoreStats lastStats;

  private final PdSim sim;

  /** Replicas that have had traffic, keyed by region ID. */
  private final Map<Long, RegionHandle> activeReplicas = new HashMap<>();

  private final int startSeconds;
  private long reportedSeconds;

  SimStore(PdSim sim, long id) {
    this.sim = sim;
    this.id = id;
    this.reportedSeconds = sim.clock.wallMillis() / 1000;
    this.startSeconds = (int) reportedSeconds;
  }

  @Override
  public long capacityBytes() {
    return (long) (sim.capacityBytes * diskScale);
  }

  @Override
  public long availableBytes() {
    return sim.freeBytes.applyAsLong(id);
  }

  @Override
  public long usedBytes() {
    return regionBytes;
  }

  @Override
  public Usage usage() {
    return Usage.of(availableBytes(), RESERVE_BYTES);
  }

  private Condition condition() {
    return sim.busy.contains(id) ? Condition.RECOVERING : Condition.HEALTHY;
  }

  boolean isAlive() {
    return !sim.dead.contains(id);
  }

  boolean acceptsLeaders() {
    return isAlive() && Admission.acceptsLeaders(condition(), usage());
  }

  boolean acceptsWrites() {
    return Admission.acceptsWrites(usage());
  }

  boolean acceptsSnapshots() {
    return isAlive() && Admission.acceptsSnapshots(usage());
  }

  long snapshotBytesPerSecond() {
    return config.snapshots().ioMaxBytesPerSecond();
  }

  RegionLoad loadOf(long regionId) {
    return activeReplicas
        .computeIfAbsent(regionId, _ -> new RegionHandle(regionId, sim.newId(), 0))
        .load();
  }

  StoreStats stats() {
    if (sim.rebuilding.contains(id)) {
      return withReplicas(StoreStats.newBuilder().setStoreId(id).setIsBusy(true));
    }
    long nowSeconds = sim.clock.wallMillis() / 1000;
    StoreStats.Builder stats =
        StoreStats.newBuilder()
            .setStoreId(id)
            .setStartTime(startSeconds)
            .setSlowScore(sim.slowScores.getOrDefault(id, 1L))
            .setIsStopping(sim.stopping.contains(id))
            .setInterval(
                TimeInterval.newBuilder()
                    .setStartTimestamp(reportedSeconds)
                    .setEndTimestamp(nowSeconds));
    Admission.fillStats(stats, this, condition(), config);
    if (!reportsConstraints) {
      stats.clearOpLatencies();
    }
    LoadReport.fill(stats, activeReplicas.values(), nowSeconds - reportedSeconds);
    activeReplicas.keySet().retainAll(sim.traffic.keySet());
    reportedSeconds = nowSeconds;
    return withReplicas(stats);
  }

  private StoreStats withReplicas(StoreStats.Builder stats) {
    stats.setRegionCount(sim.regionCounts.getOrDefault(id, regionCount));
    stats.addAllDamagedRegionsId(sim.staleCorruptRegions.getOrDefault(id, List.of()));
    sim.corruptPeers.forEach((peerId, regionId) -> {
      if (sim.regions.get(regionId).getPeersList().stream()
          .anyMatch(peer -> peer.getId() == peerId && peer.getStoreId() == id)) {
        stats.addDamagedRegionsId(regionId);
      }
    });
    lastStats = stats.build();
    return lastStats;
  }
}
