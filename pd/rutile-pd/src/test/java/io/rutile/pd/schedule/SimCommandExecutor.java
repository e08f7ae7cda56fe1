package io.rutile.pd.schedule;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.pdpb.ChangePeer;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.TransferLeader;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Executes PD's scheduling commands in a {@link PdSim}. After each membership change, it checks
 * that the region still has a quorum of voters on live stores.
 */
final class SimCommandExecutor {
  private static final long NANOS_PER_SECOND = 1_000_000_000L;

  /** A merge in progress. */
  private record PendingMerge(long mergeTarget, long doneNanos) {}

  private final PdSim sim;
  private final Set<Long> addedPeers = new HashSet<>();
  private final Map<Long, PendingMerge> pendingMerges = new TreeMap<>();

  SimCommandExecutor(PdSim sim) {
    this.sim = sim;
  }

  void execute(RegionHeartbeatResponse command) {
    Region region = sim.regions.get(command.getRegionId());
    if (region == null
        || !region.getRegionEpoch().equals(command.getRegionEpoch())
        || sim.dead.contains(command.getTargetPeer().getStoreId())
        || sim.leaders.get(region.getId()) != command.getTargetPeer().getStoreId()) {
      return;
    }
    sim.commandCount++;
    if (command.hasTransferLeader()) {
      transfer(region, command.getTransferLeader());
      return;
    }
    sim.replicas.onChanged(region.getId());
    if (command.hasSplitRegion()) {
      split(region, command.getSplitRegion().getKeysList());
    } else if (command.hasChangePeerV2()) {
      change(region, command);
    } else if (command.hasMerge() && !sim.mergesStall) {
      merge(region, command.getMerge().getTarget());
    }
  }

  /** The leader offers leadership to all listed peers, and the first to accept wins. */
  private void transfer(Region region, TransferLeader command) {
    command.getPeersList().forEach(peer -> sim.leaderTransferTargets.add(peer.getStoreId()));
    for (Peer peer : region.getPeersList()) {
      if (command.getPeersList().contains(peer) && sim.store(peer.getStoreId()).acceptsLeaders()) {
        sim.leaders.put(region.getId(), peer.getStoreId());
        sim.replicas.onChanged(region.getId());
        return;
      }
    }
  }

  void split(Region region, List<ByteString> keys) {
    ByteString start = region.getStartKey();
    long version = region.getRegionEpoch().getVersion() + keys.size();
    RegionEpoch epoch = region.getRegionEpoch().toBuilder().setVersion(version).build();
    List<Long> regionIds = new ArrayList<>(List.of(region.getId()));
    for (ByteString key : keys) {
      long id = sim.newId();
      Region.Builder newRegion =
          region.toBuilder().setId(id).setStartKey(start).setEndKey(key).setRegionEpoch(epoch);
      newRegion.clearPeers();
      region
          .getPeersList()
          .forEach(peer -> newRegion.addPeers(peer.toBuilder().setId(sim.newId())));
      sim.regions.put(id, newRegion.build());
      sim.leaders.put(id, sim.leaders.get(region.getId()));
      regionIds.add(id);
      start = key;
    }
    sim.regions.put(
        region.getId(), region.toBuilder().setStartKey(start).setRegionEpoch(epoch).build());
    sim.replicas.onSplit(regionIds);
  }

  private void change(Region region, RegionHeartbeatResponse command) {
    List<ChangePeer> changes = command.getChangePeerV2().getChangesList();
    boolean joint = changes.size() > 1;
    Map<Long, Peer> peers = new TreeMap<>();
    region.getPeersList().forEach(peer -> peers.put(peer.getStoreId(), peer));
    if (changes.isEmpty()) {
      peers.replaceAll((store, peer) -> afterLeavingJoint(peer));
    }
    for (ChangePeer change : changes) {
      apply(region.getId(), peers, change, joint);
    }
    Region changed =
        region.toBuilder()
            .clearPeers()
            .addAllPeers(peers.values())
            .setRegionEpoch(
                region.getRegionEpoch().toBuilder()
                    .setConfVer(
                        region.getRegionEpoch().getConfVer() + confVerIncrement(region, changes)))
            .build();
    assertAvailable(changed);
    sim.regions.put(region.getId(), changed);
  }

  private static long confVerIncrement(Region region, List<ChangePeer> changes) {
    return changes.isEmpty()
        ? region.getPeersList().stream()
            .filter(peer -> !afterLeavingJoint(peer).equals(peer))
            .count()
        : changes.size();
  }

  private static Peer afterLeavingJoint(Peer peer) {
    return switch (peer.getRole()) {
      case IncomingVoter -> peer.toBuilder().setRole(PeerRole.Voter).build();
      case DemotingVoter -> peer.toBuilder().setRole(PeerRole.Learner).build();
      case Voter, Learner, UNRECOGNIZED -> peer;
    };
  }

  private void apply(long regionId, Map<Long, Peer> peers, ChangePeer change, boolean joint) {
    Peer peer = change.getPeer();
    if (change.getChangeType() == ConfChangeType.RemoveNode) {
      sim.pingPongs += addedPeers.contains(peer.getId()) ? 1 : 0;
      peers.remove(peer.getStoreId());
      return;
    }
    boolean isNew = !peers.containsKey(peer.getStoreId());
    if (isNew) {
      addedPeers.add(peer.getId());
      sim.replicas.beginSnapshot(regionId, peer);
    }
    boolean voter = change.getChangeType() == ConfChangeType.AddNode;
    PeerRole role =
        joint && !isNew
            ? (voter ? PeerRole.IncomingVoter : PeerRole.DemotingVoter)
            : (voter ? PeerRole.Voter : PeerRole.Learner);
    peers.put(peer.getStoreId(), peer.toBuilder().setRole(role).build());
  }

  /** Checks that both the old and the new configuration have a majority on live stores. */
  private void assertAvailable(Region region) {
    assertQuorum(region, Set.of(PeerRole.Voter, PeerRole.IncomingVoter));
    assertQuorum(region, Set.of(PeerRole.Voter, PeerRole.DemotingVoter));
    long leader = sim.leaders.get(region.getId());
    if (region.getPeersList().stream().noneMatch(peer -> peer.getStoreId() == leader)) {
      throw new AssertionError("the leader of region " + region.getId() + " was removed");
    }
  }

  private void assertQuorum(Region region, Set<PeerRole> voting) {
    long voters = region.getPeersList().stream().filter(p -> voting.contains(p.getRole())).count();
    long alive =
        region.getPeersList().stream()
            .filter(p -> voting.contains(p.getRole()) && !sim.dead.contains(p.getStoreId()))
            .count();
    if (alive * 2 <= voters) {
      throw new AssertionError("region " + region + " lost its quorum");
    }
  }

  private static Map<Long, PeerRole> roles(Region region) {
    Map<Long, PeerRole> roles = new TreeMap<>();
    region.getPeersList().forEach(peer -> roles.put(peer.getStoreId(), peer.getRole()));
    return roles;
  }

  /**
   * Like a real store, merges only if both regions have the same roles on the same stores, and the
   * target's epoch matches. The source's epoch change signals that the merge has begun.
   */
  private void merge(Region source, Region mergeTarget) {
    Region target = sim.regions.get(mergeTarget.getId());
    if (target == null
        || pendingMerges.containsKey(source.getId())
        || !roles(source).equals(roles(target))
        || !target.getRegionEpoch().equals(mergeTarget.getRegionEpoch())) {
      sim.rejectedMerges++;
      return;
    }
    RegionEpoch epoch = source.getRegionEpoch();
    sim.regions.put(
        source.getId(),
        source.toBuilder()
            .setRegionEpoch(
                epoch.toBuilder()
                    .setVersion(epoch.getVersion() + 1)
                    .setConfVer(epoch.getConfVer() + 1))
            .build());
    pendingMerges.put(
        source.getId(),
        new PendingMerge(mergeTarget.getId(), sim.clock.monotonicNanos() + 2 * NANOS_PER_SECOND));
  }

  void finishMerges() {
    for (long source : List.copyOf(pendingMerges.keySet())) {
      if (pendingMerges.get(source).doneNanos <= sim.clock.monotonicNanos()) {
        finishMerge(
            sim.regions.get(source), sim.regions.get(pendingMerges.remove(source).mergeTarget));
      }
    }
  }

  private void finishMerge(Region source, Region target) {
    sim.regions.remove(source.getId());
    sim.leaders.remove(source.getId());
    boolean sourceIsRight = source.getStartKey().equals(target.getEndKey());
    Region.Builder merged = target.toBuilder();
    if (sourceIsRight) {
      merged.setEndKey(source.getEndKey());
    } else {
      merged.setStartKey(source.getStartKey());
    }
    long version =
        Math.max(source.getRegionEpoch().getVersion(), target.getRegionEpoch().getVersion()) + 1;
    merged.setRegionEpoch(target.getRegionEpoch().toBuilder().setVersion(version));
    sim.regions.put(target.getId(), merged.build());
    sim.replicas.onMerged(source.getId(), target.getId());
  }
}
