package io.rutile.store.peer;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.ConfChangeSingle;
import io.rutile.proto.eraftpb.ConfChangeTransition;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.ChangePeer;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.ChangePeerRequest;
import io.rutile.proto.raftcmdpb.ChangePeerV2Request;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.PeerProgress;
import io.rutile.raft.core.ProposalDroppedException;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.core.RaftStatus;
import io.rutile.region.RegionErrorException;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.apply.PeerChanges;
import io.rutile.store.region.Epochs;
import io.rutile.store.region.RegionImage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes of a region's members, as the placement driver orders them. Owned by: store loop. An
 * order that does not fit, or that would leave the region without a healthy majority, is dropped
 * with a word in the log: the driver looks again and orders anew.
 */
final class Membership {
  private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

  private final Replica replica;
  private final AdminQueue admin;
  private final PeerLinks links;
  private final GroupCommit groupCommit;
  private final RegionReports reports;

  Membership(
      Replica replica,
      AdminQueue admin,
      PeerLinks links,
      GroupCommit groupCommit,
      RegionReports reports) {
    this.admin = admin;
    this.links = links;
    this.groupCommit = groupCommit;
    this.reports = reports;
    this.replica = replica;
  }

  void onChangePeers(List<ChangePeer> orders) {
    List<ChangePeerRequest> changes = new ArrayList<>();
    for (ChangePeer order : orders) {
      changes.add(
          ChangePeerRequest.newBuilder()
              .setChangeType(order.getChangeType())
              .setPeer(named(order))
              .build());
    }
    String refusal = refusal(changes);
    if (refusal != null) {
      logRejected(refusal);
      return;
    }
    propose(changes);
  }

  /** Who orders a removal may not know the peer's role; the command has to name it. */
  private io.rutile.proto.metapb.Peer named(ChangePeer order) {
    io.rutile.proto.metapb.Peer asked = order.getPeer();
    io.rutile.proto.metapb.Peer member = replica.image().peer(asked.getId());
    return order.getChangeType() == ConfChangeType.RemoveNode
            && member != null
            && member.getStoreId() == asked.getStoreId()
        ? member
        : asked;
  }

  private @Nullable String refusal(List<ChangePeerRequest> changes) {
    if (admin.epochChanging() || replica.state() == PeerState.Merging) {
      return "another admin command is pending";
    }
    if (replica.isRecovering()) {
      return "unsafe recovery is in progress";
    }
    if (replica.store().standstill().holds()) {
      return "a volume snapshot backup is in progress";
    }
    if (replica.image().region().getIsInFlashback()) {
      return "a flashback is in progress";
    }
    if (replica.appliedTerm() != replica.node().term()) {
      return "the leader has not applied an entry of its current term yet";
    }
    Region after;
    try {
      after = PeerChanges.apply(replica.image().region(), changes);
    } catch (RegionErrorException e) {
      return e.getMessage();
    }
    io.rutile.proto.metapb.Peer self = null;
    for (io.rutile.proto.metapb.Peer member : after.getPeersList()) {
      if (member.getId() == replica.peerId()) {
        self = member;
      }
    }
    if (changes.size() <= 1
        && (self == null || self.getRole() == PeerRole.Learner)
        && !changes.isEmpty()) {
      return "the leader would remove itself";
    }
    return healthy(after) ? null : "too few healthy voters would remain to form a quorum";
  }

  private boolean healthy(Region after) {
    RaftStatus status = replica.node().status();
    int voters = 0;
    int healthy = 0;
    for (io.rutile.proto.metapb.Peer member : after.getPeersList()) {
      if (!RegionImage.isVoter(member) || member.getRole() == PeerRole.DemotingVoter) {
        continue;
      }
      voters++;
      if (member.getId() == replica.peerId() || caughtUp(status, member.getId())) {
        healthy++;
      }
    }
    return healthy >= voters / 2 + 1 || voters <= 2 && healthy >= 1;
  }

  private boolean caughtUp(RaftStatus status, long peerId) {
    for (PeerProgress progress : status.progress()) {
      if (progress.id() == peerId) {
        return progress.match() >= replica.storage().firstIndex() - 1;
      }
    }
    return false;
  }

  /** Proposes changes that somebody has found to be right. */
  void propose(List<ChangePeerRequest> changes) {
    RaftNode node = replica.node();
    AdminRequest command =
        AdminRequest.newBuilder()
            .setCmdType(AdminCmdType.ChangePeerV2)
            .setChangePeerV2(ChangePeerV2Request.newBuilder().addAllChanges(changes))
            .build();
    ConfChangeV2.Builder change =
        ConfChangeV2.newBuilder()
            .setTransition(
                changes.size() > 1 ? ConfChangeTransition.Explicit : ConfChangeTransition.Auto)
            .setContext(AdminQueue.encode(replica.image(), node.term(), command, 0));
    for (ChangePeerRequest single : changes) {
      change.addChanges(
          ConfChangeSingle.newBuilder()
              .setChangeType(single.getChangeType())
              .setNodeId(single.getPeer().getId()));
    }
    try {
      long index = node.proposeConfChange(ByteString.EMPTY, change.build());
      admin.onProposed(index, node.term(), Epochs.ruleOf(AdminCmdType.ChangePeerV2), null);
      replica.store().metrics().adminCommand(AdminCmdType.ChangePeerV2);
      replica.store().metrics().loops().proposed("conf_change");
      replica.markDirty();
    } catch (ProposalDroppedException e) {
      logRejected(e.getMessage());
    }
  }

  private void logRejected(@Nullable String reason) {
    LOG.atInfo()
        .addKeyValue("region_id", replica.regionId())
        .addKeyValue("reason", reason)
        .log("conf change rejected");
  }

  /** A change of members is applied. */
  void onApplied(AdminOutcome.PeersChanged changed) {
    if (changed.error() != null) {
      return;
    }
    RegionImage before = replica.image();
    boolean leads = replica.node().isLeader(); // it may be this peer that goes
    replica.changeImage(changed.image());
    replica.node().applyConfChange(changed.change());
    groupCommit.follow();
    if (leads) {
      for (var member : before.region().getPeersList()) {
        if (member.getId() != replica.peerId() && changed.image().peer(member.getId()) == null) {
          links.sendTombstone(member);
        }
      }
      // Only a heartbeat makes a store create a new peer.
      replica.node().ping();
      replica.markDirty();
    }
    reports.report();
    if (changed.image().peer(replica.peerId()) == null) {
      replica.destroy();
    }
  }
}
