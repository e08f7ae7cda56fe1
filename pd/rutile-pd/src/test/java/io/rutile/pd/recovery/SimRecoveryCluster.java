package io.rutile.pd.recovery;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.ManualClock;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.LongTree;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.proto.metapb.NodeState;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.pdpb.DemoteFailedVoters;
import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreReport;
import io.rutile.proto.pdpb.StoreStats;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A simulated cluster whose stores execute recovery plans as real ones do. */
final class SimRecoveryCluster implements RecoveryCluster {
  /** One peer on a store. */
  static final class SimPeer {
    Region region;
    long term = 5;
    long lastIndex = 100;
    boolean forceLeader;
    boolean commitMerge;

    SimPeer(Region region) {
      this.region = region;
    }
  }

  final ManualClock clock = new ManualClock(1_700_000_000_000L);
  final UnsafeRecovery recovery = new UnsafeRecovery(clock, this);

  /** The peers by store ID and region ID. Contains only live stores. */
  final Map<Long, Map<Long, SimPeer>> stores = new TreeMap<>();

  /** Every plan that was sent, as {@code store: plan}. */
  final List<String> sentPlans = new ArrayList<>();

  /** Each gap that was recorded. */
  final List<String> gaps = new ArrayList<>();

  boolean failGapWrites;
  boolean halted;
  boolean regionsCleared;
  private LongTree<StoreInfo> storeInfos = LongTree.empty();
  private long lastId = 1000;

  /** Adds a store with a current heartbeat, or a disconnected one if it is lost. */
  void addStore(long id, boolean lost, boolean tiFlash) {
    Store.Builder store = Store.newBuilder().setId(id).setAddress("s" + id);
    if (tiFlash) {
      store.addLabels(StoreLabel.newBuilder().setKey("engine").setValue("tiflash"));
    }
    long now = clock.monotonicNanos();
    long lastHeartbeatNanos = lost ? now - 2 * StoreInfo.DISCONNECT_NANOS : now;
    storeInfos = storeInfos.put(id, StoreInfo.of(store.build(), lastHeartbeatNanos, now));
    if (!lost) {
      stores.put(id, new TreeMap<>());
    }
  }

  void reportRebuilding(long id) {
    report(id, true);
  }

  void report(long id, boolean busy) {
    StoreStats stats = StoreStats.newBuilder().setStoreId(id).setIsBusy(busy).build();
    storeInfos =
        storeInfos.put(id, storeInfos.get(id).withHeartbeat(stats, 0, clock.monotonicNanos()));
  }

  void addLive(long... ids) {
    for (long id : ids) {
      addStore(id, false, false);
    }
  }

  void addLost(long... ids) {
    for (long id : ids) {
      addStore(id, true, false);
    }
  }

  static Region region(long id, String start, String end, long version, Peer... peers) {
    Region.Builder region =
        Region.newBuilder()
            .setId(id)
            .setStartKey(ByteString.copyFromUtf8(start))
            .setEndKey(ByteString.copyFromUtf8(end))
            .addAllPeers(List.of(peers));
    region.getRegionEpochBuilder().setVersion(version).setConfVer(1);
    return region.build();
  }

  static Peer peer(long store, PeerRole role) {
    return Peer.newBuilder().setId(store * 10).setStoreId(store).setRole(role).build();
  }

  static Region voters(long id, String start, String end, long version, long... storeIds) {
    Peer[] peers = new Peer[storeIds.length];
    for (int i = 0; i < peers.length; i++) {
      peers[i] = peer(storeIds[i], PeerRole.Voter);
    }
    return region(id, start, end, version, peers);
  }

  /** Places a peer of the region on each of its live stores. */
  void place(Region region) {
    for (Peer peer : region.getPeersList()) {
      if (stores.containsKey(peer.getStoreId())) {
        place(peer.getStoreId(), region);
      }
    }
  }

  SimPeer place(long store, Region region) {
    SimPeer peer = new SimPeer(region);
    stores.get(store).put(region.getId(), peer);
    return peer;
  }

  SimPeer peerAt(long store, long region) {
    return stores.get(store).get(region);
  }

  /** Sends a heartbeat without a report, and returns the plan in the response. */
  @Nullable RecoveryPlan sendHeartbeat(long store) {
    return recovery.onHeartbeat(heartbeat(store).build());
  }

  static StoreHeartbeatRequest.Builder heartbeat(long store) {
    return StoreHeartbeatRequest.newBuilder().setStats(StoreStats.newBuilder().setStoreId(store));
  }

  @Nullable RecoveryPlan report(long store, long step) {
    StoreReport.Builder report = StoreReport.newBuilder().setStep(step);
    for (SimPeer peer : stores.get(store).values()) {
      PeerReport.Builder peerReport =
          PeerReport.newBuilder()
              .setIsForceLeader(peer.forceLeader)
              .setHasCommitMerge(peer.commitMerge)
              .setAppliedIndex(peer.lastIndex);
      peerReport.getRegionStateBuilder().setRegion(peer.region);
      peerReport
          .getRaftStateBuilder()
          .setLastIndex(peer.lastIndex)
          .getHardStateBuilder()
          .setTerm(peer.term)
          .setCommit(peer.lastIndex);
      report.addPeerReports(peerReport);
    }
    return recovery.onHeartbeat(heartbeat(store).setStoreReport(report).build());
  }

  /** Has every store send heartbeats, execute its plans and report, until the recovery ends. */
  RecoveryStage run() {
    for (int round = 0; round < 50 && recovery.isRunning(); round++) {
      for (long store : List.copyOf(stores.keySet())) {
        RecoveryPlan plan = sendHeartbeat(store);
        while (plan != null) {
          sentPlans.add(store + ": " + PlanDigest.of(Map.of(store, plan)).values());
          execute(store, plan);
          plan = report(store, plan.getStep());
        }
      }
    }
    return recovery.stage();
  }

  void execute(long store, RecoveryPlan plan) {
    Map<Long, SimPeer> peers = stores.get(store);
    if (plan.hasForceLeader()) {
      for (long region : plan.getForceLeader().getEnterForceLeadersList()) {
        peers.get(region).forceLeader = true;
        peers.get(region).lastIndex++;
        peers.get(region).commitMerge = false;
      }
      return;
    }
    plan.getTombstonesList().forEach(peers::remove);
    for (Region created : plan.getCreatesList()) {
      place(store, created);
    }
    for (DemoteFailedVoters demote : plan.getDemotesList()) {
      demote(peers.get(demote.getRegionId()), demote);
    }
    peers.values().forEach(peer -> peer.forceLeader = false);
  }

  /**
   * Demotes the failed voters on the leader, and replicates the change to the other surviving
   * peers.
   */
  private void demote(SimPeer leader, DemoteFailedVoters demote) {
    if (!leader.forceLeader) {
      throw new AssertionError("region " + demote.getRegionId() + " has no force leader");
    }
    Set<Long> failed = new HashSet<>();
    demote.getFailedVotersList().forEach(peer -> failed.add(peer.getStoreId()));
    Region.Builder changed = leader.region.toBuilder().clearPeers();
    for (Peer peer : leader.region.getPeersList()) {
      PeerRole role =
          failed.contains(peer.getStoreId()) || peer.getRole() == PeerRole.DemotingVoter
              ? PeerRole.Learner
              : peer.getRole() == PeerRole.IncomingVoter ? PeerRole.Voter : peer.getRole();
      changed.addPeers(peer.toBuilder().setRole(role));
    }
    changed.getRegionEpochBuilder().setConfVer(changed.getRegionEpoch().getConfVer() + 2);
    Region demoted = changed.build();
    for (Map<Long, SimPeer> peers : stores.values()) {
      SimPeer peer = peers.get(demoted.getId());
      if (peer != null) {
        peer.region = demoted;
        peer.term = leader.term;
        peer.lastIndex = leader.lastIndex;
      }
    }
  }

  @Override
  public ClusterImage image() {
    return new ClusterImage(
        PdConfig.DEFAULT, storeInfos, RegionImage.EMPTY, clock.monotonicNanos());
  }

  @Override
  public void bury(long storeId) {
    StoreInfo store = storeInfos.get(storeId);
    storeInfos =
        storeInfos.put(
            storeId,
            store.withMeta(
                store.meta().toBuilder()
                    .setState(StoreState.Tombstone)
                    .setNodeState(NodeState.Removed)
                    .build()));
  }

  @Override
  public void removePeer(long regionId, Peer peer) {
    throw new AssertionError("no region is in the map");
  }

  @Override
  public long newId() {
    return ++lastId;
  }

  @Override
  public void haltScheduling(boolean halt) {
    halted = halt;
  }

  @Override
  public void dropRegions() {
    regionsCleared = true;
  }

  @Override
  public void recordPossibleDataLoss(KeyRange range) {
    if (failGapWrites) {
      throw new IllegalStateException("etcdserver: request timed out");
    }
    gaps.add(range.toString());
  }
}
