package io.rutile.store.apply;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.proto.eraftpb.ConfChange;
import io.rutile.proto.eraftpb.ConfChangeSingle;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.ChangePeerRequest;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import java.util.ArrayList;
import java.util.List;

/**
 * Applies a conf change to a region's peer list. Pure, so every peer gets the same result. An empty
 * change list leaves the joint state, one change is a simple change, and several enter the joint
 * state.
 */
public final class PeerChanges {
  private PeerChanges() {}

  /** The changes in a ChangePeer or ChangePeerV2 command. */
  public static List<ChangePeerRequest> of(AdminRequest admin) {
    return admin.hasChangePeerV2()
        ? admin.getChangePeerV2().getChangesList()
        : List.of(admin.getChangePeer());
  }

  /**
   * The region after a committed command. The legacy ChangePeer, which TiKV writes for a single
   * change, cannot demote a voter.
   *
   * @throws RegionErrorException if the change is invalid for the region's peers
   */
  static Region apply(Region region, AdminRequest admin) {
    ChangePeerRequest single = admin.getChangePeer();
    if (!admin.hasChangePeerV2()
        && single.getChangeType() == ConfChangeType.AddLearnerNode
        && indexOfStore(region.getPeersList(), single.getPeer().getStoreId()) >= 0) {
      throw invalidChange(
          region, "store " + single.getPeer().getStoreId() + " already has a peer of this region");
    }
    return apply(region, of(admin));
  }

  /**
   * The region after the changes.
   *
   * @throws RegionErrorException if they are invalid for the region's peers
   */
  public static Region apply(Region region, List<ChangePeerRequest> changes) {
    List<Peer> peers = new ArrayList<>(region.getPeersList());
    long confVerIncrement;
    if (changes.isEmpty()) {
      confVerIncrement = leaveJoint(region, peers);
    } else {
      if (isJoint(region)) {
        throw invalidChange(region, "the region must leave its joint state first");
      }
      boolean joint = changes.size() > 1;
      for (ChangePeerRequest change : changes) {
        applyChange(region, peers, change, joint);
      }
      confVerIncrement = changes.size();
    }
    return region.toBuilder()
        .clearPeers()
        .addAllPeers(peers)
        .setRegionEpoch(
            region.getRegionEpoch().toBuilder()
                .setConfVer(region.getRegionEpoch().getConfVer() + confVerIncrement))
        .build();
  }

  public static boolean isJoint(Region region) {
    for (Peer peer : region.getPeersList()) {
      if (peer.getRole() == PeerRole.IncomingVoter || peer.getRole() == PeerRole.DemotingVoter) {
        return true;
      }
    }
    return false;
  }

  private static long leaveJoint(Region region, List<Peer> peers) {
    long confVerIncrement = 0;
    for (int i = 0; i < peers.size(); i++) {
      Peer peer = peers.get(i);
      switch (peer.getRole()) {
        case IncomingVoter -> {
          peers.set(i, peer.toBuilder().setRole(PeerRole.Voter).build());
          confVerIncrement++;
        }
        case DemotingVoter -> {
          peers.set(i, peer.toBuilder().setRole(PeerRole.Learner).build());
          confVerIncrement++;
        }
        case Voter, Learner, UNRECOGNIZED -> {}
      }
    }
    if (confVerIncrement == 0) {
      throw invalidChange(region, "cannot leave the joint state: the region is not in one");
    }
    return confVerIncrement;
  }

  private static void applyChange(
      Region region, List<Peer> peers, ChangePeerRequest change, boolean joint) {
    Peer target = change.getPeer();
    int index = indexOfStore(peers, target.getStoreId());
    switch (change.getChangeType()) {
      case AddNode -> {
        checkNotWitness(region, target);
        PeerRole role = joint ? PeerRole.IncomingVoter : PeerRole.Voter;
        if (index < 0) {
          peers.add(target.toBuilder().setRole(role).build());
        } else if (peers.get(index).getId() == target.getId()
            && peers.get(index).getRole() == PeerRole.Learner) {
          peers.set(index, peers.get(index).toBuilder().setRole(role).build());
        } else {
          throw invalidChange(
              region, "store " + target.getStoreId() + " already has a voter of this region");
        }
      }
      case AddLearnerNode -> {
        checkNotWitness(region, target);
        if (index < 0) {
          peers.add(target.toBuilder().setRole(PeerRole.Learner).build());
        } else if (peers.get(index).getId() == target.getId()
            && peers.get(index).getRole() == PeerRole.Voter) {
          PeerRole role = joint ? PeerRole.DemotingVoter : PeerRole.Learner;
          peers.set(index, peers.get(index).toBuilder().setRole(role).build());
        } else {
          throw invalidChange(
              region, "store " + target.getStoreId() + " already has a peer of this region");
        }
      }
      case RemoveNode -> {
        if (index < 0 || !peers.get(index).equals(target)) { // As in TiKV, the role must match too.
          throw invalidChange(
              region, "the region has no peer " + target.getId() + " in that role to remove");
        }
        if (joint && peers.get(index).getRole() == PeerRole.Voter) {
          throw invalidChange(
              region, "a joint change must demote voter " + target.getId() + " first");
        }
        peers.remove(index);
      }
      case UNRECOGNIZED -> throw invalidChange(region, "unknown change type");
    }
  }

  private static void checkNotWitness(Region region, Peer target) {
    if (target.getIsWitness()) {
      throw invalidChange(region, "witness peers are not supported");
    }
  }

  private static int indexOfStore(List<Peer> peers, long storeId) {
    for (int i = 0; i < peers.size(); i++) {
      if (peers.get(i).getStoreId() == storeId) {
        return i;
      }
    }
    return -1;
  }

  private static RegionErrorException invalidChange(Region region, String reason) {
    return RegionErrors.message(
        ErrorCodes.RAFTSTORE_UNKNOWN,
        ErrorCategory.CALLER,
        "invalid conf change for region " + region.getId() + ": " + reason);
  }

  public static ConfChangeV2 confChangeOf(Entry entry) {
    try {
      if (entry.getEntryType() == EntryType.EntryConfChangeV2) {
        return ConfChangeV2.parseFrom(entry.getData());
      }
      ConfChange single = ConfChange.parseFrom(entry.getData());
      return ConfChangeV2.newBuilder()
          .addChanges(
              ConfChangeSingle.newBuilder()
                  .setChangeType(single.getChangeType())
                  .setNodeId(single.getNodeId()))
          .setContext(single.getContext())
          .build();
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException(
          ErrorCodes.RAFTSTORE_PROTOBUF, "conf change entry cannot be decoded", e);
    }
  }
}
