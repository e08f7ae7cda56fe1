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
 * What one leader reports of its region: flow since the last report, size, peers that are down or
 * behind. Owned by: the peer's store loop.
 */
public final class RegionReporter {
  private static final long MILLIS_PER_SECOND = 1_000L;

  private final Consumer<RegionHeartbeatRequest> pd;
  private final RegionHandle handle;
  private final Duration tick;
  private final Supplier<Duration> maxDown;
  private final LongFunction<Duration> storeDown;

  /** Whom the last report named as pending. */
  private List<Peer> reportedPending = List.of();

  private RegionLoad.Totals reported = RegionLoad.Totals.ZERO;

  /** What the region had when as much as {@code atBytes} and {@code atKeys} had been written. */
  private long baseBytes;

  private long baseKeys;
  private long atBytes;
  private long atKeys;

  /** Whether the size is known: before, it is only what was written since the peer came. */
  private boolean measured;

  private long lastReportSeconds;
  private RegionReplicationStatus replication = RegionReplicationStatus.getDefaultInstance();

  /**
   * @param tick of the peer's Raft node, whose time stands still while the region sleeps
   * @param maxDown peers that were silent for so long are down
   * @param storeDown for how long a store has been down, which a sleeping region does not count
   */
  public RegionReporter(
      Consumer<RegionHeartbeatRequest> pd,
      RegionHandle handle,
      Duration tick,
      Supplier<Duration> maxDown,
      LongFunction<Duration> storeDown) {
    this.storeDown = storeDown;
    this.pd = pd;
    this.handle = handle;
    this.tick = tick;
    this.maxDown = maxDown;
  }

  /** A look at the engine said how large the region is. */
  public void onMeasured(long bytes, long keys) {
    rebase(bytes, keys);
    measured = true;
  }

  private void rebase(long bytes, long keys) {
    baseBytes = bytes;
    baseKeys = keys;
    atBytes = handle.load().writtenBytes();
    atKeys = handle.load().writtenKeys();
  }

  private long approximateBytes() {
    return baseBytes + handle.load().writtenBytes() - atBytes;
  }

  private long approximateKeys() {
    return baseKeys + handle.load().writtenKeys() - atKeys;
  }

  /**
   * Which replication state the region follows, and how far.
   *
   * @param status with state id 0 where a majority always does
   */
  public void onReplication(RegionReplicationStatus status) {
    replication = status;
  }

  /** The region became one of so many: what it has is taken for an equal part. */
  public void onSplit(int parts) {
    rebase(approximateBytes() / parts, approximateKeys() / parts);
  }

  /** A leadership begins, and with it the interval of the next report. */
  public void onLeading(long wallMillis) {
    reportedPending = List.of();
    reported = handle.load().totals();
    lastReportSeconds = wallMillis / MILLIS_PER_SECOND;
  }

  /** PD takes a size of 0 for unknown, so an empty region has one byte, as in TiKV. */
  private RegionHeartbeatRequest.Builder withSize() {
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

  public boolean hasReportedPending() {
    return !reportedPending.isEmpty();
  }

  /** Whether the last report named the peer as pending. */
  public boolean reportedPending(long peerId) {
    for (Peer peer : reportedPending) {
      if (peer.getId() == peerId) {
        return true;
      }
    }
    return false;
  }

  /** Peers whose log does not reach the leader's truncation point. */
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
        Duration silent =
            Collections.max(
                List.of(
                    tick.multipliedBy(progress.silentTicks()), storeDown.apply(peer.getStoreId())));
        if (silent.compareTo(maxDown.get()) >= 0) {
          down.add(PeerStats.newBuilder().setPeer(peer).setDownSeconds(silent.toSeconds()).build());
        }
      }
    }
    return down;
  }

  /** Requests by kind; the store does not know what the writes were, so all are puts. */
  static QueryStats queries(RegionLoad.Totals load) {
    return QueryStats.newBuilder()
        .setGet(load.gets())
        .setScan(load.scans())
        .setPut(load.writes())
        .build();
  }

  /**
   * Tells of a region that came out of a split before it has a leader, which will be the peer here:
   * else nobody could find its keys until then. Its own reports follow. Peers that are behind here
   * have nothing of the part either, and must not be promoted.
   */
  public void reportPart(Region part, long storeId) {
    List<Peer> pending =
        part.getPeersList().stream()
            .filter(peer ->
                reportedPending.stream().anyMatch(old -> old.getStoreId() == peer.getStoreId()))
            .toList();
    for (Peer peer : part.getPeersList()) {
      if (peer.getStoreId() == storeId) {
        pd.accept(withSize().setRegion(part).setLeader(peer).addAllPendingPeers(pending).build());
      }
    }
  }

  public void report(
      Region region, Peer leader, RaftStatus status, long truncatedIndex, long wallMillis) {
    long nowSeconds = wallMillis / MILLIS_PER_SECOND;
    // An empty interval has no rate, so its traffic is left for the next report.
    RegionLoad.Totals totals = nowSeconds == lastReportSeconds ? reported : handle.load().totals();
    RegionLoad.Totals fresh = totals.since(reported);
    reported = totals;
    reportedPending = pendingPeers(region, status, truncatedIndex);
    RegionHeartbeatRequest.Builder request =
        withSize()
            .setRegion(region)
            .setLeader(leader)
            .addAllDownPeers(downPeers(region, status))
            .addAllPendingPeers(reportedPending)
            .setBytesWritten(fresh.writtenBytes())
            .setKeysWritten(fresh.writtenKeys())
            .setBytesRead(fresh.readBytes())
            .setKeysRead(fresh.readKeys())
            .setQueryStats(queries(fresh))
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
