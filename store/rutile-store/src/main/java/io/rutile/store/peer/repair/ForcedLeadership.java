package io.rutile.store.peer.repair;

import io.rutile.proto.eraftpb.ConfChangeSingle;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftcmdpb.ChangePeerRequest;
import io.rutile.raft.core.RaftNode;
import io.rutile.store.apply.PeerChanges;
import io.rutile.store.peer.admin.ConfChanges;
import io.rutile.store.peer.log.PeerStorage;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.RegionImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The force leader state of online unsafe recovery, which restores a region that has permanently
 * lost its majority. Owned by: store loop.
 *
 * <p>The survivor that PD chose excludes the failed voters from the quorum, and campaigns among the
 * rest under the usual rules, so it cannot beat a survivor with a longer log. As force leader it
 * holds no lease, and requests other than stale reads fail with {@code RecoveryInProgress}. PD then
 * tells it to demote the failed voters to learners; a survivor that is a learner promotes itself in
 * the same change. After that it leaves this state and starts an ordinary election.
 *
 * <p>Writes that only the failed voters had are lost, even if they were acknowledged.
 */
final class ForcedLeadership {
  private static final Logger LOG = LoggerFactory.getLogger(ForcedLeadership.class);

  /** How long a step may take before it is abandoned. */
  private static final int STEP_ELECTION_TIMEOUTS = 6;

  /** After this long without a step, PD is assumed to have abandoned the recovery. */
  private static final int IDLE_ELECTION_TIMEOUTS = 60;

  private final Replica replica;
  private final ConfChanges confChanges;
  private final long maxTicks;

  /**
   * The voters to demote, or null if PD has not asked for a demotion. With an empty set, the peer
   * only leaves the joint state.
   */
  private @Nullable Set<Long> votersToDemote;

  private @Nullable Runnable stepCallback;
  private long ticks;
  private long idleTicks;

  ForcedLeadership(Replica replica, ConfChanges confChanges) {
    this.confChanges = confChanges;
    this.replica = replica;
    this.maxTicks =
        (long) STEP_ELECTION_TIMEOUTS * replica.store().config().election().electionTicks();
  }

  /** Whether the peer leads without the lost voters, and has applied earlier terms' entries. */
  boolean isForceLeader() {
    RaftNode node = replica.node();
    return replica.isRecovering() && node.isLeader() && replica.appliedTerm() == node.term();
  }

  void enter(Set<Long> failedStores, Runnable done) {
    // Include learners, since an unapplied entry may promote one.
    Set<Long> failed =
        replica.image().region().getPeersList().stream()
            .filter(member -> failedStores.contains(member.getStoreId()))
            .map(Peer::getId)
            .collect(Collectors.toSet());
    String rejectionReason = rejectionReason(failed);
    if (rejectionReason != null) {
      LOG.atWarn()
          .addKeyValue("region_id", replica.regionId())
          .addKeyValue("failed_stores", failedStores)
          .log("unsafe recovery: cannot enter force leader state, " + rejectionReason);
      done.run();
      return;
    }
    LOG.atWarn()
        .addKeyValue("region_id", replica.regionId())
        .addKeyValue("failed_peers", failed)
        .log("unsafe recovery: entering force leader state");
    votersToDemote = null;

    campaignWithout(failed);
    beginStep(done);
  }

  /** Returns the reason why this peer must not become force leader, or null if it may. */
  private @Nullable String rejectionReason(Set<Long> failed) {
    if (failed.isEmpty() || failed.contains(replica.peerId())) {
      return "the failed stores include this one, or hold none of the region's peers";
    }
    if (replica.isInstalling()) {
      return "this peer is applying a snapshot";
    }
    boolean anotherVoterSurvives =
        replica.image().region().getPeersList().stream()
            .filter(RegionImage::isVoter)
            .anyMatch(peer -> peer.getId() != replica.peerId() && !failed.contains(peer.getId()));
    return !(RegionImage.isVoter(self()) && anotherVoterSurvives) && isBeingRemoved()
        ? "this peer would commit its own removal"
        : null;
  }

  private Peer self() {
    return Objects.requireNonNullElse(
        replica.image().peer(replica.peerId()), replica.image().self());
  }

  private boolean isBeingRemoved() {
    PeerStorage log = replica.storage();
    for (long i = Math.max(replica.appliedIndex() + 1, log.firstIndex());
        i <= log.lastIndex();
        i++) {
      Entry entry = log.entries(i, i + 1, Long.MAX_VALUE).getFirst();
      if (entry.getEntryType() != EntryType.EntryNormal
          && PeerChanges.confChangeOf(entry).getChangesList().stream()
              .anyMatch(this::removesSelf)) {
        return true;
      }
    }
    return false;
  }

  private boolean removesSelf(ConfChangeSingle change) {
    return change.getChangeType() == ConfChangeType.RemoveNode
        && change.getNodeId() == replica.peerId();
  }

  void demote(List<Peer> failedVoters, Runnable done) {
    if (!isForceLeader()) {
      LOG.atWarn()
          .addKeyValue("region_id", replica.regionId())
          .log("unsafe recovery: cannot demote failed voters, peer is not the force leader");
      done.run();
      return;
    }
    votersToDemote = failedVoters.stream().map(Peer::getId).collect(Collectors.toSet());
    beginStep(done);
    advance();
  }

  private void beginStep(Runnable done) {
    finishStep();
    stepCallback = done;
    ticks = 0;
    idleTicks = 0;
  }

  void finishStep() {
    Runnable done = stepCallback;
    stepCallback = null;
    if (done != null) {
      done.run();
    }
  }

  void tick() {
    if (!replica.isRecovering()) {
      return;
    }
    if (stepCallback != null && ++ticks > maxTicks) {
      LOG.atWarn()
          .addKeyValue("region_id", replica.regionId())
          .log("unsafe recovery: step timed out, skipping region");
      votersToDemote = null;
      finishStep();
    }
    if (++idleTicks > maxTicks / STEP_ELECTION_TIMEOUTS * IDLE_ELECTION_TIMEOUTS) {
      LOG.atWarn()
          .addKeyValue("region_id", replica.regionId())
          .log("unsafe recovery: no further plan from PD, exiting force leader state");
      resign();
      return;
    }
    advance();
  }

  private void advance() {
    if (!isForceLeader() || replica.adminProposals().isEpochChanging()) {
      return;
    }
    Set<Long> failed = votersToDemote;
    if (failed == null) {
      finishStep();
      return;
    }
    Region region = replica.image().region();
    if (PeerChanges.isJoint(region)) {
      confChanges.propose(List.of());
      return;
    }
    List<ChangePeerRequest> changes = new ArrayList<>();
    for (Peer member : region.getPeersList()) {
      if (failed.contains(member.getId()) && RegionImage.isVoter(member)) {
        changes.add(
            ChangePeerRequest.newBuilder()
                .setChangeType(ConfChangeType.AddLearnerNode)
                .setPeer(member.toBuilder().setRole(PeerRole.Learner))
                .build());
      }
    }
    if (!RegionImage.isVoter(self())) {
      changes.add(
          ChangePeerRequest.newBuilder()
              .setChangeType(ConfChangeType.AddNode)
              .setPeer(self().toBuilder().setRole(PeerRole.Voter))
              .build());
    }
    if (changes.isEmpty()) {
      LOG.atWarn()
          .addKeyValue("region_id", replica.regionId())
          .log("unsafe recovery: failed voters demoted, exiting force leader state");
      resign();
      finishStep();
    } else {
      confChanges.propose(changes);
    }
  }

  /** Restores the full quorum and starts an ordinary election. */
  void resign() {
    if (replica.isRecovering()) {
      votersToDemote = null;

      campaignWithout(Set.of());
    }
  }

  private void campaignWithout(Set<Long> withoutVoters) {
    replica.node().elections().excludeLostVoters(withoutVoters);
    replica.node().campaign();
    replica.markDirty();
  }
}
