package io.rutile.pd.core;

import com.google.protobuf.UnknownFieldSet;
import io.rutile.base.heartbeat.StoreConstraints;
import io.rutile.proto.metapb.NodeState;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.pdpb.StoreStats;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A store's registered metadata and last heartbeat. Immutable.
 *
 * @param corruptRegions the regions whose replicas the store reported as corrupt
 * @param constraints the store's size and rate limits, and the kinds of work that it currently
 *     rejects; null for a store that does not report them, such as TiKV
 * @param freeSpace the store's recent reports of free space
 * @param lastHeartbeatNanos monotonic time of the last heartbeat; derived from the persisted
 *     metadata until the store sends one to this process
 * @param persistedNanos monotonic time at which the metadata was last persisted
 * @param settings the weights and limits that an administrator set
 */
public record StoreInfo(
    Store meta,
    StoreStats stats,
    Set<Long> corruptRegions,
    @Nullable StoreConstraints constraints,
    FreeSpace freeSpace,
    long lastHeartbeatNanos,
    long persistedNanos,
    StoreSettings settings) {
  /** The time without a heartbeat after which a store counts as disconnected. */
  public static final long DISCONNECT_NANOS = 20_000_000_000L;

  /** The time without a heartbeat after which a store counts as unhealthy. */
  public static final long UNHEALTHY_NANOS = 600_000_000_000L;

  /** The slow score at or above which a store counts as slow. */
  public static final long SLOW_SCORE = 80;

  private static final int MAX_STATS_BYTES = 16 << 10;
  private static final int EXEMPT_REGION_COUNT = 100;
  private static final long EXEMPT_FREE_BYTES = 8L << 30;

  public static StoreInfo of(Store meta, long lastHeartbeatNanos, long nowNanos) {
    return new StoreInfo(
        meta,
        StoreStats.getDefaultInstance(),
        Set.of(),
        null,
        FreeSpace.UNKNOWN,
        lastHeartbeatNanos,
        nowNanos,
        StoreSettings.DEFAULT);
  }

  public long id() {
    return meta.getId();
  }

  /** Whether the store has sent a heartbeat to this PD leader. */
  public boolean hasReported() {
    return stats.getStoreId() != 0;
  }

  public boolean isUp() {
    return meta.getState() == StoreState.Up;
  }

  /** Whether the store is offline, so that its peers are being moved away. */
  public boolean isRemoving() {
    return meta.getState() == StoreState.Offline;
  }

  public boolean isRemoved() {
    return meta.getState() == StoreState.Tombstone;
  }

  public boolean isPreparing() {
    return isUp() && meta.getNodeState() == NodeState.Preparing;
  }

  public long silentNanos(long nowNanos) {
    return Math.max(0, nowNanos - lastHeartbeatNanos);
  }

  /**
   * Whether the store is rebuilding because its data is too corrupt to start. It sends heartbeats
   * with zero capacity, but takes no part in Raft and serves no requests.
   */
  public boolean isRebuilding() {
    return stats.getIsBusy() && stats.getCapacity() == 0;
  }

  /** Whether the store has stopped heartbeating or is {@linkplain #isRebuilding rebuilding}. */
  public boolean isDisconnected(long nowNanos) {
    return silentNanos(nowNanos) > DISCONNECT_NANOS || isRebuilding();
  }

  public boolean isUnhealthy(long nowNanos) {
    return silentNanos(nowNanos) > UNHEALTHY_NANOS;
  }

  public boolean isSlow() {
    return stats.getSlowScore() >= SLOW_SCORE;
  }

  /** The state shown to users: Up, Disconnected, Down, Offline or Tombstone. */
  public String stateName(long nowNanos, long maxDownNanos) {
    if (isUp()) {
      return silentNanos(nowNanos) > maxDownNanos
          ? "Down"
          : isDisconnected(nowNanos) ? "Disconnected" : StoreState.Up.name();
    }
    return meta.getState().name();
  }

  /** The label's value, empty when the store does not have it. */
  public String label(String key) {
    for (int i = 0; i < meta.getLabelsCount(); i++) {
      StoreLabel label = meta.getLabels(i);
      if (label.getKey().equals(key) || label.getKey().equalsIgnoreCase(key)) {
        return label.getValue();
      }
    }
    return "";
  }

  /** Whether this is a columnar store, which holds learners only. */
  public boolean isTiFlash() {
    return label("engine").startsWith("tiflash");
  }

  public double availableRatio() {
    return stats.getCapacity() == 0
        ? 0
        : (double) stats.getAvailable() / (double) stats.getCapacity();
  }

  /**
   * Whether the store is too full to receive peers. A store with few regions and several GiB free
   * is exempt, however full other programs have made its disk. Otherwise a small cluster on such
   * disks would never get beyond one replica.
   */
  public boolean isLowSpace(double lowSpaceRatio, StoreRegions regions) {
    boolean exempt =
        regions.regionCount() < EXEMPT_REGION_COUNT && stats.getAvailable() > EXEMPT_FREE_BYTES;
    return !exempt && stats.getCapacity() > 0 && availableRatio() < 1 - lowSpaceRatio;
  }

  public boolean refusesLeaders() {
    return constraints != null && constraints.rejectsLeaders();
  }

  public boolean refusesWrites() {
    return constraints != null && constraints.rejectsWrites();
  }

  public boolean refusesSnapshots() {
    return constraints != null && constraints.rejectsSnapshots();
  }

  public StoreInfo withMeta(Store changed) {
    return new StoreInfo(
        changed,
        stats,
        corruptRegions,
        constraints,
        freeSpace,
        lastHeartbeatNanos,
        persistedNanos,
        settings);
  }

  public StoreInfo withHeartbeat(StoreStats reported, long wallNanos, long nowNanos) {
    return new StoreInfo(
        meta.toBuilder().setLastHeartbeat(wallNanos).build(),
        trimStats(reported),
        Set.copyOf(reported.getDamagedRegionsIdList()),
        constraintsOf(reported),
        freeSpace.with(reported.getAvailable()),
        nowNanos,
        persistedNanos,
        settings);
  }

  private static @Nullable StoreConstraints constraintsOf(StoreStats reported) {
    Map<String, Long> values = new HashMap<>();
    reported.getOpLatenciesList().forEach(pair -> values.put(pair.getKey(), pair.getValue()));
    return StoreConstraints.of(values);
  }

  /**
   * The statistics to keep. PD has no further use for the per-thread and per-operation statistics,
   * so it drops them if they are too large.
   */
  private static StoreStats trimStats(StoreStats reported) {
    StoreStats stats = reported.toBuilder().clearPeerStats().build();
    if (stats.getSerializedSize() <= MAX_STATS_BYTES) {
      return stats;
    }
    return stats.toBuilder()
        .clearCpuUsages()
        .clearReadIoRates()
        .clearWriteIoRates()
        .clearOpLatencies()
        .clearSnapshotStats()
        .setUnknownFields(UnknownFieldSet.getDefaultInstance())
        .build();
  }

  public StoreInfo withPersisted(long nanos) {
    return new StoreInfo(
        meta, stats, corruptRegions, constraints, freeSpace, lastHeartbeatNanos, nanos, settings);
  }

  public StoreInfo withSettings(StoreSettings changed) {
    return new StoreInfo(
        meta,
        stats,
        corruptRegions,
        constraints,
        freeSpace,
        lastHeartbeatNanos,
        persistedNanos,
        changed);
  }
}
