package io.rutile.store.pd;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.PeerStats;
import io.rutile.proto.pdpb.QueryStats;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.TimeInterval;
import io.rutile.proto.replicationmodepb.RegionReplicationStatus;
import io.rutile.raft.core.PeerProgress;
import io.rutile.raft.core.RaftStatus;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionLoad;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Builds and sends a leader's region heartbeats: flow since the last one, size, and down and
 * pending peers. Owned by: the peer's store loop.
 */
public final class RegionReporter {
  private static final long MILLIS_PER_SECOND = 1_000L;

  private final Consumer<RegionHeartbeatRequest> pd;
  private final RegionHandle handle;
  private final Duration tick;
  private final Supplier<Duration> maxPeerDownDuration;
  private final LongFunction<Duration> storeDownDuration;

  /** The pending peers in the last heartbeat. */
  private List<Peer> reportedPending = List.of();

  private RegionLoad.Totals reported = RegionLoad.Totals.ZERO;

  /**
   * The region's size when the write counters were at {@code writtenBytesAtBase} and {@code
   * writtenKeysAtBase}.
   */
  private long baseBytes;

  private long baseKeys;
  private long writtenBytesAtBase;
  private long writtenKeysAtBase;

  /**
   * Whether the size has been measured. Until then, it covers only writes since the peer loaded.
   */
  private boolean measured;

  private long lastReportSeconds;
  private RegionReplicationStatus replication = RegionReplicationStatus.getDefaultInstance();

  /**
   * Creates the reporter.
   *
   * @param tick the Raft tick interval; ticks stop while the region hibernates
   * @param maxPeerDownDuration how long a peer may be silent before it counts as down
   * @param storeDownDuration returns how long a store has been down, which also works for
   *     hibernating regions
   */
  public RegionReporter(
      Consumer<RegionHeartbeatRequest> pd,
      RegionHandle handle,
      Duration tick,
      Supplier<Duration> maxPeerDownDuration,
      LongFunction<Duration> storeDownDuration) {
    this.storeDownDuration = storeDownDuration;
    this.pd = pd;
    this.handle = handle;
    this.tick = tick;
    this.maxPeerDownDuration = maxPeerDownDuration;
  }

  /** Records a size measured by a split check. */
  public void onMeasured(long bytes, long keys) {
    rebase(bytes, keys);
    measured = true;
  }

  private void rebase(long bytes, long keys) {
    baseBytes = bytes;
    baseKeys = keys;
    writtenBytesAtBase = handle.load().writtenBytes();
    writtenKeysAtBase = handle.load().writtenKeys();
  }

  private long approximateBytes() {
    return baseBytes + handle.load().writtenBytes() - writtenBytesAtBase;
  }

  private long approximateKeys() {
    return baseKeys + handle.load().writtenKeys() - writtenKeysAtBase;
  }

  /** Sets the region's replication status. In majority mode its state ID is 0. */
  public void onReplication(RegionReplicationStatus status) {
    replication = status;
  }

  /** Assumes that a split into {@code regionCount} regions divided the data evenly. */
  public void onSplit(int regionCount) {
    rebase(approximateBytes() / regionCount, approximateKeys() / regionCount);
  }

  /** Starts a new reporting interval when the peer becomes leader. */
  public void onBecameLeader(long wallMillis) {
    reportedPending = List.of();
    reported = handle.load().totals();
    lastReportSeconds = wallMillis / MILLIS_PER_SECOND;
  }

  /**
   * Starts a heartbeat with the region's size, if it has been measured. PD treats a size of 0 as
   * unknown, so an empty region reports one byte, as in TiKV.
   */
  private RegionHeartbeatRequest.Builder newRequestWithSize() {
    RegionHeartbeatRequest.Builder request = RegionHeartbeatRequest.newBuilder();
    if (measured) {
      long bytes = Math.max(1, approximateBytes());
      request
          .setApproximateSize(bytes)
          .setApproximateKvSize(bytes)
          .setApproximateKeys(approximateKeys());
    }
    return request;
  }

  /** Whether the last heartbeat listed the peer as pending. */
  public boolean wasReportedPending(long peerId) {
    for (Peer peer : reportedPending) {
      if (peer.getId() == peerId) {
        return true;
      }
    }
    return false;
  }

  /** Peers whose log does not reach the leader's truncated index. */
  public static List<Peer> pendingPeers(Region region, RaftStatus status, long truncatedIndex) {
    List<Peer> pending = new ArrayList<>();
    for (PeerProgress progress : status.progress()) {
      if (progress.id() == status.id() || progress.match() >= truncatedIndex) {
        continue;
      }
      for (Peer peer : region.getPeersList()) {
        if (peer.getId() == progress.id()) {
          pending.add(peer);
        }
      }
    }
    return pending;
  }

  private List<PeerStats> downPeers(Region region, RaftStatus status) {
    List<PeerStats> down = new ArrayList<>();
    for (PeerProgress progress : status.progress()) {
      for (Peer peer : region.getPeersList()) {
        if (peer.getId() != progress.id() || peer.getId() == status.id()) {
          continue;
        }
        Duration silence =
            Collections.max(
                List.of(
                    tick.multipliedBy(progress.silentTicks()),
                    storeDownDuration.apply(peer.getStoreId())));
        if (silence.compareTo(maxPeerDownDuration.get()) >= 0) {
          down.add(
              PeerStats.newBuilder().setPeer(peer).setDownSeconds(silence.toSeconds()).build());
        }
      }
    }
    return down;
  }

  /** Requests by kind. The store does not distinguish writes, so all count as puts. */
  static QueryStats queries(RegionLoad.Totals load) {
    return QueryStats.newBuilder()
        .setGet(load.gets())
        .setScan(load.scans())
        .setPut(load.writes())
        .build();
  }

  /**
   * Reports a newly split region before it has elected a leader, naming the local peer as the
   * expected leader. Otherwise clients could not locate its keys until the election. Peers that are
   * pending in the parent lack the new region's data too, and must not be promoted.
   */
  public void reportSplitRegion(Region splitRegion, long storeId) {
    List<Peer> pending =
        splitRegion.getPeersList().stream()
            .filter(peer ->
                reportedPending.stream().anyMatch(old -> old.getStoreId() == peer.getStoreId()))
            .toList();
    for (Peer peer : splitRegion.getPeersList()) {
      if (peer.getStoreId() == storeId) {
        pd.accept(
            newRequestWithSize()
                .setRegion(splitRegion)
                .setLeader(peer)
                .addAllPendingPeers(pending)
                .build());
      }
    }
  }

  public void report(
      Region region, Peer leader, RaftStatus status, long truncatedIndex, long wallMillis) {
    long nowSeconds = wallMillis / MILLIS_PER_SECOND;
    // An empty interval has no rate, so its traffic is left for the next report.
    RegionLoad.Totals totals = nowSeconds == lastReportSeconds ? reported : handle.load().totals();
    RegionLoad.Totals delta = totals.since(reported);
    reported = totals;
    reportedPending = pendingPeers(region, status, truncatedIndex);
    RegionHeartbeatRequest.Builder request =
        newRequestWithSize()
            .setRegion(region)
            .setLeader(leader)
            .addAllDownPeers(downPeers(region, status))
            .addAllPendingPeers(reportedPending)
            .setBytesWritten(delta.writtenBytes())
            .setKeysWritten(delta.writtenKeys())
            .setBytesRead(delta.readBytes())
            .setKeysRead(delta.readKeys())
            .setQueryStats(queries(delta))
            .setInterval(
                TimeInterval.newBuilder()
                    .setStartTimestamp(lastReportSeconds)
                    .setEndTimestamp(nowSeconds))
            .setTerm(status.term());
    if (replication.getStateId() != 0) {
      request.setReplicationStatus(replication);
    }
    lastReportSeconds = nowSeconds;
    pd.accept(request.build());
  }
}
