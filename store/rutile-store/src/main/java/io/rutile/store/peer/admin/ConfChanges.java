package io.rutile.store.peer.admin;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.ConfChangeSingle;
import io.rutile.proto.eraftpb.ConfChangeTransition;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.pdpb.ChangePeer;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.ChangePeerRequest;
import io.rutile.proto.raftcmdpb.ChangePeerV2Request;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.PeerProgress;
import io.rutile.raft.core.ProposalDroppedException;
import io.rutile.raft.core.RaftNode;
import io.rutile.region.RegionErrorException;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.apply.PeerChanges;
import io.rutile.store.peer.leadership.Leadership;
import io.rutile.store.peer.leadership.PeerDisks;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.RegionImage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the conf changes that PD requests. Owned by: store loop.
 *
 * <p>PD's view may be out of date, so the leader decides whether a change is safe. For most changes
 * it appends an empty entry, the probe, and proposes the change only once a quorum of the resulting
 * configuration and every promoted learner have acknowledged it. That proves that they are up, hold
 * the whole log and can write to their disks. See {@code specs/ReplicaRepair.tla}.
 *
 * <p>A request that is invalid or unsafe is logged and dropped; PD repeats it.
 */
public final class ConfChanges {
  private static final Logger LOG = LoggerFactory.getLogger(ConfChanges.class);

  /** How long a probe stays valid. */
  private static final long PROBE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** How long to wait for a voter's acknowledgment before its free disk space is disregarded. */
  private static final long ACK_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** A change that waits for acknowledgments of the entry at {@code index}. */
  private record Probe(
      List<ChangePeerRequest> changes,
      RegionEpoch epoch,
      RegionImage after,
      long term,
      long index,
      long sentNanos) {}

  private final Replica replica;
  private final Leadership leadership;
  private @Nullable Probe probe;

  ConfChanges(Replica replica, Leadership leadership) {
    this.replica = replica;
    this.leadership = leadership;
  }

  /** Whether a change is waiting for acknowledgments of its probe. */
  public boolean isWaiting() {
    return currentProbe() != null;
  }

  void onChangePeers(List<ChangePeer> steps) {
    List<ChangePeerRequest> changes = new ArrayList<>();
    for (ChangePeer step : steps) {
      changes.add(
          ChangePeerRequest.newBuilder()
              .setChangeType(step.getChangeType())
              .setPeer(resolvePeer(step))
              .build());
    }
    Probe pending = currentProbe();
    if (pending != null && pending.changes().equals(changes)) {
      return;
    }
    probe = null;
    String rejectionReason = rejectionReason(changes);
    if (rejectionReason != null) {
      logRejected(rejectionReason);
    } else if (changes.size() == 1 && needsNoProbe(changes.getFirst())) {
      propose(changes);
    } else {
      startProbe(changes);
    }
  }

  /**
   * Whether the change can be proposed without a probe. Adding a learner changes no quorum and, as
   * in TiKV, a sole voter may add a second voter directly.
   */
  private boolean needsNoProbe(ChangePeerRequest change) {
    return !replica.image().isMember(change.getPeer().getId())
        && (change.getChangeType() == ConfChangeType.AddLearnerNode
            || replica.node().elections().isOnlyVoter());
  }

  private void startProbe(List<ChangePeerRequest> changes) {
    RaftNode node = replica.node();
    RegionImage image = replica.image();
    RegionImage after = new RegionImage(PeerChanges.apply(image.region(), changes), image.self());
    try {
      long index = node.propose(ByteString.EMPTY, ByteString.EMPTY);
      probe =
          new Probe(
              changes, image.epoch(), after, node.term(), index, replica.host().iterationNanos());
    } catch (ProposalDroppedException e) {
      logRejected(e.getMessage());
      return;
    }
    replica.markDirty();
    advance();
  }

  /** Proposes the pending change once it has proved safe. Called for each follower response. */
  public void advance() {
    Probe pending = currentProbe();
    if (pending == null) {
      return;
    }
    Set<Long> ackedPeers = ackedPeers(pending);
    RegionImage before = replica.image();
    PeerDisks disks = leadership.disks();
    boolean mayLoseDiskQuorum =
        before.isMajority(disks::hasSpace) && !pending.after().isMajority(disks::hasSpace);
    boolean losesDiskQuorum =
        mayLoseDiskQuorum
            && before.isMajority(
                voter -> ackedPeers.contains(voter.getId()) && disks.hasSpace(voter));
    // A voter that is being removed may simply be slower to respond than the others.
    long waitedNanos = replica.host().iterationNanos() - pending.sentNanos();
    boolean undecided = mayLoseDiskQuorum && !losesDiskQuorum && waitedNanos < ACK_WAIT_NANOS;
    if (undecided || !isAcknowledged(pending, ackedPeers)) {

      return;
    }
    probe = null;
    String rejectionReason = rejectionReason(pending.changes());
    if (rejectionReason != null) {
      logRejected(rejectionReason);
    } else if (losesDiskQuorum) {
      logRejected("too few of the remaining voters have disk space");
    } else {
      propose(pending.changes());
    }
  }

  /**
   * Returns the pending probe, or null. Drops it if it has expired or the term or epoch changed.
   */
  private @Nullable Probe currentProbe() {
    Probe pending = probe;
    if (pending == null) {
      return null;
    }
    if (!replica.node().isLeader()
        || replica.node().term() != pending.term()
        || !replica.image().epoch().equals(pending.epoch())) {
      probe = null;
    } else if (replica.host().iterationNanos() - pending.sentNanos() > PROBE_TIMEOUT_NANOS) {
      probe = null;
      logRejected("a voter that the new configuration needs is down or lagging");
    }
    return probe;
  }

  private Set<Long> ackedPeers(Probe pending) {
    Set<Long> acknowledged = new HashSet<>();
    for (PeerProgress progress : replica.node().status().progress()) {
      if (progress.id() == replica.peerId() || progress.match() >= pending.index()) {
        acknowledged.add(progress.id());
      }
    }
    return acknowledged;
  }

  private boolean isAcknowledged(Probe pending, Set<Long> acknowledged) {
    return pending.after().isMajority(voter -> acknowledged.contains(voter.getId()))
        && pending.changes().stream()
            .filter(change -> change.getChangeType() == ConfChangeType.AddNode)
            .map(change -> change.getPeer().getId())
            .filter(replica.image()::isMember)
            .allMatch(acknowledged::contains);
  }

  /**
   * Returns the peer to name in the command. PD may not know the role of a peer that it removes,
   * but the command must include it.
   */
  private Peer resolvePeer(ChangePeer step) {
    Peer requested = step.getPeer();
    Peer member = replica.image().peer(requested.getId());
    return step.getChangeType() == ConfChangeType.RemoveNode
            && member != null
            && member.getStoreId() == requested.getStoreId()
        ? member
        : requested;
  }

  private @Nullable String rejectionReason(List<ChangePeerRequest> changes) {
    if (replica.adminProposals().isEpochChanging() || replica.state() == PeerState.Merging) {
      return "another admin command is pending";
    }
    if (replica.isRecovering()) {
      return "unsafe recovery is in progress";
    }
    if (replica.store().regionChangeGate().isSuspended()) {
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
    Peer self = new RegionImage(after, replica.image().self()).peer(replica.peerId());
    if (changes.size() == 1 && (self == null || self.getRole() == PeerRole.Learner)) {
      return "the leader would remove itself";
    }
    return null;
  }

  /** Proposes changes without checking that they are safe. */
  public void propose(List<ChangePeerRequest> changes) {
    AdminRequest command =
        AdminRequest.newBuilder()
            .setCmdType(AdminCmdType.ChangePeerV2)
            .setChangePeerV2(ChangePeerV2Request.newBuilder().addAllChanges(changes))
            .build();
    ConfChangeV2.Builder change =
        ConfChangeV2.newBuilder()
            .setTransition(
                changes.size() > 1 ? ConfChangeTransition.Explicit : ConfChangeTransition.Auto);
    for (ChangePeerRequest single : changes) {
      change.addChanges(
          ConfChangeSingle.newBuilder()
              .setChangeType(single.getChangeType())
              .setNodeId(single.getPeer().getId()));
    }
    try {
      replica.adminProposals().proposeConfChange(command, change);
      replica.store().metrics().loops().recordProposal("conf_change");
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

  void onApplied(AdminOutcome.PeersChanged changed, RegionImage before) {
    if (changed.error() != null) {
      return;
    }
    // Read this first, since the change may remove this peer.
    boolean wasLeader = replica.node().isLeader();

    replica.node().applyConfChange(changed.change());
    leadership.drMode().refresh();
    if (wasLeader) {
      for (var member : before.region().getPeersList()) {
        if (member.getId() != replica.peerId() && changed.image().peer(member.getId()) == null) {
          replica.messenger().sendTombstone(member);
        }
      }
      // Appends do not make a store create a new peer, but a heartbeat does.
      replica.node().ping();
      replica.markDirty();
    }
    leadership.heartbeat().report();
    if (changed.image().peer(replica.peerId()) == null) {
      replica.slot().destroy();
    }
  }
}
