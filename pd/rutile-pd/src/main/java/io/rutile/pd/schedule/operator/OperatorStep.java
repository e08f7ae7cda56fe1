package io.rutile.pd.schedule.operator;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.ChangePeer;
import io.rutile.proto.pdpb.ChangePeerV2;
import io.rutile.proto.pdpb.CheckPolicy;
import io.rutile.proto.pdpb.Merge;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.SplitRegion;
import io.rutile.proto.pdpb.TransferLeader;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** One step of an operator, which the region's leader executes at PD's request. Immutable. */
public sealed interface OperatorStep {
  /** Whether the reported region shows that the step has finished. */
  boolean isFinished(RegionInfo region);

  /** How much this step has increased the reported region's conf_ver. */
  default long confVersionsChanged(RegionInfo region) {
    return 0;
  }

  /** Why the step can no longer succeed on the region as reported, or null. */
  default @Nullable String unsafeReason(RegionInfo region) {
    return null;
  }

  /** The command for the leader, or null if there is nothing to send. */
  RegionHeartbeatResponse.@Nullable Builder command(RegionInfo region);

  /** The command to resend if the first had no effect. */
  default RegionHeartbeatResponse.@Nullable Builder retryCommand(RegionInfo region) {
    return command(region);
  }

  /** Whether the step may take long, because it moves data or waits for another region. */
  default boolean isSlow() {
    return false;
  }

  /** Whether the step is waiting for a store for which {@code isLost} returns true. */
  default boolean waitsFor(LongPredicate isLost) {
    return false;
  }

  /** The stores that gain a peer in this step. */
  default List<Long> receivingStores() {
    return List.of();
  }

  /** The stores that lose a peer in this step. */
  default List<Long> losingStores() {
    return List.of();
  }

  /** Peers that this step removes, or demotes without promoting another. */
  default List<Long> removedPeers() {
    return List.of();
  }

  private static RegionHeartbeatResponse.Builder change(ConfChangeType type, Peer peer) {
    return RegionHeartbeatResponse.newBuilder()
        .setChangePeerV2(
            ChangePeerV2.newBuilder()
                .addChanges(ChangePeer.newBuilder().setChangeType(type).setPeer(peer)));
  }

  private static boolean isVoter(RegionInfo region, long storeId, long peerId) {
    Peer peer = region.peerOnStore(storeId);
    return peer != null && peer.getId() == peerId && peer.getRole() == PeerRole.Voter;
  }

  /**
   * Transfers leadership to the peer on {@code toStore}. If that peer does not take over, the
   * resent command also lists the peers on the {@code fallbacks}, and the first to accept wins.
   */
  record MoveLeader(long fromStore, long toStore, List<Long> fallbacks) implements OperatorStep {

    @Override
    public boolean waitsFor(LongPredicate isLost) {
      return isLost.test(toStore) && fallbacks.stream().allMatch(isLost::test);
    }

    @Override
    public boolean isFinished(RegionInfo region) {
      return region.leaderStoreId() == toStore || fallbacks.contains(region.leaderStoreId());
    }

    @Override
    public RegionHeartbeatResponse.@Nullable Builder retryCommand(RegionInfo region) {
      RegionHeartbeatResponse.Builder command = command(region);
      for (Peer peer : region.voters()) {
        if (command != null && fallbacks.contains(peer.getStoreId())) {
          command.getTransferLeaderBuilder().addPeers(peer);
        }
      }
      return command;
    }

    @Override
    public @Nullable String unsafeReason(RegionInfo region) {
      Peer peer = region.peerOnStore(toStore);
      if (peer == null) {
        return "peer does not exist on store " + toStore;
      }
      return RegionInfo.isLearner(peer) ? "peer on store " + toStore + " is a learner" : null;
    }

    @Override
    public RegionHeartbeatResponse.@Nullable Builder command(RegionInfo region) {
      Peer peer = region.peerOnStore(toStore);
      return peer == null
          ? null
          : RegionHeartbeatResponse.newBuilder()
              .setTransferLeader(TransferLeader.newBuilder().setPeer(peer).addPeers(peer));
    }

    @Override
    public String toString() {
      return "transfer leader from store " + fromStore + " to store " + toStore;
    }
  }

  /** Adds a learner, and waits for it to catch up. */
  record AddLearner(long store, long peerId) implements OperatorStep {
    @Override
    public boolean waitsFor(LongPredicate isLost) {
      return isLost.test(store);
    }

    @Override
    public boolean isFinished(RegionInfo region) {
      Peer peer = region.peerOnStore(store);
      return peer != null && peer.getId() == peerId && !region.isPending(peerId);
    }

    @Override
    public long confVersionsChanged(RegionInfo region) {
      Peer peer = region.peerOnStore(store);
      return peer != null && peer.getId() == peerId ? 1 : 0;
    }

    @Override
    public @Nullable String unsafeReason(RegionInfo region) {
      Peer peer = region.peerOnStore(store);
      return peer != null && peer.getId() != peerId
          ? "another peer " + peer.getId() + " exists on store " + store
          : null;
    }

    @Override
    public RegionHeartbeatResponse.@Nullable Builder command(RegionInfo region) {
      if (region.peerOnStore(store) != null) {
        return null;
      }
      return OperatorStep.change(
          ConfChangeType.AddLearnerNode,
          Peer.newBuilder().setId(peerId).setStoreId(store).setRole(PeerRole.Learner).build());
    }

    @Override
    public boolean isSlow() {
      return true;
    }

    @Override
    public List<Long> receivingStores() {
      return List.of(store);
    }

    @Override
    public String toString() {
      return "add learner peer " + peerId + " on store " + store;
    }
  }

  /** Promotes a learner to a voter. */
  record PromoteLearner(long store, long peerId) implements OperatorStep {
    @Override
    public boolean waitsFor(LongPredicate isLost) {
      return isLost.test(store);
    }

    @Override
    public boolean isFinished(RegionInfo region) {
      return isVoter(region, store, peerId);
    }

    @Override
    public long confVersionsChanged(RegionInfo region) {
      return isFinished(region) ? 1 : 0;
    }

    @Override
    public @Nullable String unsafeReason(RegionInfo region) {
      Peer peer = region.peerOnStore(store);
      return peer == null || peer.getId() != peerId
          ? "peer " + peerId + " does not exist on store " + store
          : null;
    }

    @Override
    public RegionHeartbeatResponse.@Nullable Builder command(RegionInfo region) {
      return OperatorStep.change(
          ConfChangeType.AddNode,
          Peer.newBuilder().setId(peerId).setStoreId(store).setRole(PeerRole.Voter).build());
    }

    @Override
    public String toString() {
      return "promote learner peer " + peerId + " on store " + store + " to voter";
    }
  }

  /** Removes a peer. */
  record RemovePeer(long store, long peerId) implements OperatorStep {
    @Override
    public boolean isFinished(RegionInfo region) {
      Peer peer = region.peerOnStore(store);
      return peer == null || peer.getId() != peerId;
    }

    @Override
    public long confVersionsChanged(RegionInfo region) {
      return isFinished(region) ? 1 : 0;
    }

    @Override
    public @Nullable String unsafeReason(RegionInfo region) {
      return region.leaderStoreId() == store ? "cannot remove leader peer" : null;
    }

    @Override
    public RegionHeartbeatResponse.@Nullable Builder command(RegionInfo region) {
      Peer peer = region.peer(peerId);
      return peer == null ? null : OperatorStep.change(ConfChangeType.RemoveNode, peer);
    }

    @Override
    public List<Long> losingStores() {
      return List.of(store);
    }

    @Override
    public List<Long> removedPeers() {
      return List.of(peerId);
    }

    @Override
    public String toString() {
      return "remove peer on store " + store;
    }
  }

  /** Enters a joint state, in which both the old and the new configuration need a quorum. */
  record EnterJoint(List<Peer> promoted, List<Peer> demoted) implements OperatorStep {
    @Override
    public boolean waitsFor(LongPredicate isLost) {
      return promoted.stream().mapToLong(Peer::getStoreId).anyMatch(isLost);
    }

    @Override
    public boolean isFinished(RegionInfo region) {
      return countChanged(region) == promoted.size() + demoted.size();
    }

    @Override
    public List<Long> removedPeers() {
      return promoted.isEmpty() ? demoted.stream().map(Peer::getId).toList() : List.of();
    }

    /**
     * Rejects a single demotion of the leader, because it has no joint state in which leadership
     * could be transferred.
     */
    @Override
    public @Nullable String unsafeReason(RegionInfo region) {
      boolean isSingle = promoted.isEmpty() && demoted.size() == 1;
      return isSingle && demoted.getFirst().getStoreId() == region.leaderStoreId()
          ? "cannot demote leader peer"
          : null;
    }

    private int countChanged(RegionInfo region) {
      int changed = 0;
      for (Peer peer : promoted) {
        Peer current = region.peer(peer.getId());
        changed +=
            current != null
                    && (current.getRole() == PeerRole.IncomingVoter
                        || current.getRole() == PeerRole.Voter)
                ? 1
                : 0;
      }
      for (Peer peer : demoted) {
        Peer current = region.peer(peer.getId());
        changed +=
            current == null
                    || current.getRole() == PeerRole.DemotingVoter
                    || current.getRole() == PeerRole.Learner
                ? 1
                : 0;
      }
      return changed;
    }

    @Override
    public long confVersionsChanged(RegionInfo region) {
      return isFinished(region) ? promoted.size() + demoted.size() : 0;
    }

    @Override
    public RegionHeartbeatResponse.@Nullable Builder command(RegionInfo region) {
      ChangePeerV2.Builder change = ChangePeerV2.newBuilder();
      for (Peer peer : promoted) {
        change.addChanges(
            ChangePeer.newBuilder()
                .setChangeType(ConfChangeType.AddNode)
                .setPeer(peer.toBuilder().setRole(PeerRole.Voter)));
      }
      for (Peer peer : demoted) {
        change.addChanges(
            ChangePeer.newBuilder()
                .setChangeType(ConfChangeType.AddLearnerNode)
                .setPeer(peer.toBuilder().setRole(PeerRole.Learner)));
      }
      return RegionHeartbeatResponse.newBuilder().setChangePeerV2(change);
    }

    @Override
    public String toString() {
      return "enter joint state, promote " + storesOf(promoted) + ", demote " + storesOf(demoted);
    }
  }

  /** Leaves the joint state, so that only the new configuration applies. */
  record LeaveJoint(List<Peer> promoted, List<Peer> demoted) implements OperatorStep {
    @Override
    public boolean isFinished(RegionInfo region) {
      return !region.inJointState();
    }

    @Override
    public long confVersionsChanged(RegionInfo region) {
      return isFinished(region) ? promoted.size() + demoted.size() : 0;
    }

    @Override
    public @Nullable String unsafeReason(RegionInfo region) {
      Peer leader = region.leader();
      Peer current = leader == null ? null : region.peer(leader.getId());
      return current != null && current.getRole() == PeerRole.DemotingVoter
          ? "cannot demote leader peer"
          : null;
    }

    @Override
    public RegionHeartbeatResponse.@Nullable Builder command(RegionInfo region) {
      return RegionHeartbeatResponse.newBuilder()
          .setChangePeerV2(ChangePeerV2.getDefaultInstance());
    }

    @Override
    public String toString() {
      return "leave joint state, promote " + storesOf(promoted) + ", demote " + storesOf(demoted);
    }
  }

  /**
   * Merges the source region into its neighbor. The target has a passive copy of the step, which
   * finishes when it covers the source.
   *
   * @param source the source region, as it was when the merge was planned
   * @param target the target region; a store rejects the merge if it has changed since
   */
  record MergeRegion(Region source, Region target, boolean passive) implements OperatorStep {
    @Override
    public boolean isFinished(RegionInfo region) {
      return passive && region.contains(source.getStartKey().toByteArray());
    }

    /** Whether the source has applied PrepareMerge, which increments its version and conf_ver. */
    private boolean isPrepared(RegionInfo region) {
      return !passive && versionDelta(region, source) == 1;
    }

    private static long versionDelta(RegionInfo region, Region planned) {
      return region.epoch().getVersion() - planned.getRegionEpoch().getVersion();
    }

    @Override
    public long confVersionsChanged(RegionInfo region) {
      return isPrepared(region) ? 1 : 0;
    }

    @Override
    public @Nullable String unsafeReason(RegionInfo region) {
      Region planned = passive ? target : source;
      boolean sameRange =
          region.meta().getStartKey().equals(planned.getStartKey())
              && region.meta().getEndKey().equals(planned.getEndKey());
      return sameRange && (versionDelta(region, planned) == 0 || isPrepared(region))
          ? null
          : "region " + region.id() + " has changed since the merge was planned";
    }

    @Override
    public RegionHeartbeatResponse.@Nullable Builder command(RegionInfo region) {
      return passive || isPrepared(region)
          ? null
          : RegionHeartbeatResponse.newBuilder().setMerge(Merge.newBuilder().setTarget(target));
    }

    @Override
    public boolean isSlow() {
      return true;
    }

    @Override
    public String toString() {
      return "merge region " + source.getId() + " into region " + target.getId();
    }
  }

  /** Splits the region. It has finished once the region's range has changed. */
  record Split(byte[] startKey, byte[] endKey, CheckPolicy policy, List<byte[]> keys)
      implements OperatorStep {
    @Override
    public boolean isFinished(RegionInfo region) {
      return Bytes.compare(startKey, region.startKey()) != 0
          || Bytes.compare(endKey, region.endKey()) != 0;
    }

    @Override
    public RegionHeartbeatResponse.@Nullable Builder command(RegionInfo region) {
      SplitRegion.Builder split = SplitRegion.newBuilder().setPolicy(policy);
      keys.forEach(key -> split.addKeys(ByteString.copyFrom(key)));
      return RegionHeartbeatResponse.newBuilder().setSplitRegion(split);
    }

    @Override
    public String toString() {
      return "split region with policy " + policy;
    }
  }

  private static List<Long> storesOf(List<Peer> peers) {
    return peers.stream().map(Peer::getStoreId).toList();
  }
}
