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
final class SimOrders {
  private static final long NANOS = 1_000_000_000L;

  /** A merge in progress. */
  private record Merging(long into, long doneNanos) {}

  private final PdSim sim;
  private final Set<Long> added = new HashSet<>();
  private final Map<Long, Merging> merging = new TreeMap<>();

  SimOrders(PdSim sim) {
    this.sim = sim;
  }

  void execute(RegionHeartbeatResponse order) {
    Region region = sim.regions.get(order.getRegionId());
    if (region == null
        || !region.getRegionEpoch().equals(order.getRegionEpoch())
        || sim.dead.contains(order.getTargetPeer().getStoreId())
        || sim.leaders.get(region.getId()) != order.getTargetPeer().getStoreId()) {
      return;
    }
    sim.orders++;
    if (order.hasTransferLeader()) {
      transfer(region, order.getTransferLeader());
      return;
    }
    sim.replicas.onChanged(region.getId());
    if (order.hasSplitRegion()) {
      split(region, order.getSplitRegion().getKeysList());
    } else if (order.hasChangePeerV2()) {
      change(region, order);
    } else if (order.hasMerge() && !sim.mergesStall) {
      merge(region, order.getMerge().getTarget());
    }
  }

  /** The leader offers leadership to all listed peers, and the first to accept wins. */
  private void transfer(Region region, TransferLeader order) {
    order.getPeersList().forEach(peer -> sim.offeredLeaders.add(peer.getStoreId()));
    for (Peer peer : region.getPeersList()) {
      if (order.getPeersList().contains(peer) && sim.store(peer.getStoreId()).acceptsLeaders()) {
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
    List<Long> parts = new ArrayList<>(List.of(region.getId()));
    for (ByteString key : keys) {
      long id = sim.newId();
      Region.Builder part =
          region.toBuilder().setId(id).setStartKey(start).setEndKey(key).setRegionEpoch(epoch);
      part.clearPeers();
      region.getPeersList().forEach(peer -> part.addPeers(peer.toBuilder().setId(sim.newId())));
      sim.regions.put(id, part.build());
      sim.leaders.put(id, sim.leaders.get(region.getId()));
      parts.add(id);
      start = key;
    }
    sim.regions.put(
        region.getId(), region.toBuilder().setStartKey(start).setRegionEpoch(epoch).build());
    sim.replicas.onSplit(parts);
  }

  private void change(Region region, RegionHeartbeatResponse order) {
    List<ChangePeer> changes = order.getChangePeerV2().getChangesList();
    boolean joint = changes.size() > 1;
    Map<Long, Peer> peers = new TreeMap<>();
    region.getPeersList().forEach(peer -> peers.put(peer.getStoreId(), peer));
    if (changes.isEmpty()) {
      peers.replaceAll((store, peer) -> settled(peer));
    }
    for (ChangePeer one : changes) {
      apply(region.getId(), peers, one, joint);
    }
    Region changed =
        region.toBuilder()
            .clearPeers()
            .addAllPeers(peers.values())
            .setRegionEpoch(
                region.getRegionEpoch().toBuilder()
                    .setConfVer(region.getRegionEpoch().getConfVer() + confSteps(region, changes)))
            .build();
    check(changed);
    sim.regions.put(region.getId(), changed);
  }

  private static long confSteps(Region region, List<ChangePeer> changes) {
    return changes.isEmpty()
        ? region.getPeersList().stream().filter(peer -> !settled(peer).equals(peer)).count()
        : changes.size();
  }

  private static Peer settled(Peer peer) {
    return switch (peer.getRole()) {
      case IncomingVoter -> peer.toBuilder().setRole(PeerRole.Voter).build();
      case DemotingVoter -> peer.toBuilder().setRole(PeerRole.Learner).build();
      case Voter, Learner, UNRECOGNIZED -> peer;
    };
  }

  private void apply(long regionId, Map<Long, Peer> peers, ChangePeer one, boolean joint) {
    Peer peer = one.getPeer();
    if (one.getChangeType() == ConfChangeType.RemoveNode) {
      sim.pingPongs += added.contains(peer.getId()) ? 1 : 0;
      peers.remove(peer.getStoreId());
      return;
    }
    boolean isNew = !peers.containsKey(peer.getStoreId());
    if (isNew) {
      added.add(peer.getId());
      sim.replicas.beginCopy(regionId, peer);
    }
    boolean voter = one.getChangeType() == ConfChangeType.AddNode;
    PeerRole role =
        joint && !isNew
            ? (voter ? PeerRole.IncomingVoter : PeerRole.DemotingVoter)
            : (voter ? PeerRole.Voter : PeerRole.Learner);
    peers.put(peer.getStoreId(), peer.toBuilder().setRole(role).build());
  }

  /** Checks that both the old and the new configuration have a majority on live stores. */
  private void check(Region region) {
    quorum(region, Set.of(PeerRole.Voter, PeerRole.IncomingVoter));
    quorum(region, Set.of(PeerRole.Voter, PeerRole.DemotingVoter));
    long leader = sim.leaders.get(region.getId());
    if (region.getPeersList().stream().noneMatch(peer -> peer.getStoreId() == leader)) {
      throw new AssertionError("the leader of region " + region.getId() + " was removed");
    }
  }

  private void quorum(Region region, Set<PeerRole> voting) {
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
  private void merge(Region from, Region into) {
    Region target = sim.regions.get(into.getId());
    if (target == null
        || merging.containsKey(from.getId())
        || !roles(from).equals(roles(target))
        || !target.getRegionEpoch().equals(into.getRegionEpoch())) {
      sim.refusedMerges++;
      return;
    }
    RegionEpoch epoch = from.getRegionEpoch();
    sim.regions.put(
        from.getId(),
        from.toBuilder()
            .setRegionEpoch(
                epoch.toBuilder()
                    .setVersion(epoch.getVersion() + 1)
                    .setConfVer(epoch.getConfVer() + 1))
            .build());
    merging.put(from.getId(), new Merging(into.getId(), sim.clock.monotonicNanos() + 2 * NANOS));
  }

  void finishMerges() {
    for (long source : List.copyOf(merging.keySet())) {
      if (merging.get(source).doneNanos <= sim.clock.monotonicNanos()) {
        finishMerge(sim.regions.get(source), sim.regions.get(merging.remove(source).into));
      }
    }
  }

  private void finishMerge(Region from, Region target) {
    sim.regions.remove(from.getId());
    sim.leaders.remove(from.getId());
    boolean after = from.getStartKey().equals(target.getEndKey());
    Region.Builder merged = target.toBuilder();
    if (after) {
      merged.setEndKey(from.getEndKey());
    } else {
      merged.setStartKey(from.getStartKey());
    }
    long version =
        Math.max(from.getRegionEpoch().getVersion(), target.getRegionEpoch().getVersion()) + 1;
    merged.setRegionEpoch(target.getRegionEpoch().toBuilder().setVersion(version));
    sim.regions.put(target.getId(), merged.build());
    sim.replicas.onMerged(from.getId(), target.getId());
  }
}
