package io.rutile.store.peer.repair;

import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.raft.core.RaftException;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.peer.admin.AdminCommands;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.leadership.Leadership;
import io.rutile.store.peer.log.PeerLog;
import io.rutile.store.peer.log.Replica;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A peer's repair component: stale peer checks, consistency checks, replacing lost data and unsafe
 * recovery. Owned by: store loop.
 */
public final class Repair {
  private static final Logger LOG = LoggerFactory.getLogger(Repair.class);

  private final PeerLog log;
  private final Replica replica;
  private final Leadership leadership;
  private final AdminCommands admin;
  private final StalePeerCheck staleCheck;
  private final HashVotes votes;
  private final ConsistencyCheck consistency;
  private final ForcedLeadership forceLeader;

  public Repair(PeerLog log, Leadership leadership, AdminCommands admin) {
    this.log = log;
    this.replica = log.replica();
    this.leadership = leadership;
    this.admin = admin;
    this.staleCheck = new StalePeerCheck(replica, admin.merge());
    this.votes = new HashVotes(replica);
    this.consistency = new ConsistencyCheck(replica, admin.proposer(), votes);
    this.forceLeader = new ForcedLeadership(replica, admin.confChanges());
  }

  public void handle(PeerCommand.ForRepair command) {
    switch (command) {
      case PeerCommand.RegionLookedUp lookup -> staleCheck.onLookedUp(lookup.regions());
      case PeerCommand.BlocksVote _ -> staleCheck.onBlocksVote();
      case PeerCommand.CheckConsistency check -> consistency.check(check);
      case PeerCommand.ComputeHash computeHash -> consistency.proposeComputeHash(computeHash);
      case PeerCommand.HashComputed computed -> consistency.onComputed(computed);
      case PeerCommand.ForceLeader request ->
          forceLeader.enter(request.failedStores(), request.done());
      case PeerCommand.DemoteFailed request ->
          forceLeader.demote(request.failedVoters(), request.done());
      case PeerCommand.DataMissing _ -> {
        log.onDataMissing();
        replica.wake();
        replaceMissingData();
      }
      case PeerCommand.Tombstone request -> {
        replica.slot().destroyForRecovery();
        request.done().run();
      }
    }
  }

  /** Handles the extra messages that concern repair, and ignores any other. */
  public void onExtraMessage(RaftMessage message) {
    switch (message.getExtraMsg().getType()) {
      case MsgCheckStalePeer -> staleCheck.onRequest(message);
      case MsgCheckStalePeerResponse -> staleCheck.onResponse(message);
      case MsgVoterReplicatedIndexResponse -> votes.onMessage(message);
      default -> {}
    }
  }

  public void onLeaderMessage(long leaderId) {
    staleCheck.onLeaderMessage(leaderId);
  }

  public void onVerifyHash(AdminOutcome.HashReceived outcome) {
    consistency.onLeaderHash(outcome);
  }

  public void tick() {
    staleCheck.tick();
    forceLeader.tick();
    replaceMissingData();
  }

  /**
   * Requests snapshots while data that the log refers to is lost. A leader transfers leadership
   * first, since its region cannot make progress.
   */
  private void replaceMissingData() {
    if (!replica.isDataMissing() || replica.isRestoring()) {
      return;
    }
    admin.merge().onDataMissing();
    if (replica.node().isLeader()) {
      leadership.transfer().drain();
      return;
    }
    try {
      replica.node().requestSnapshot();
      replica.markDirty();
    } catch (RaftException e) {
      LOG.atDebug()
          .addKeyValue("region_id", replica.regionId())
          .addKeyValue("error", e.getMessage())
          .log("failed to request snapshot");
    }
  }

  /** Describes the peer to PD's unsafe recovery. */
  public PeerReport report() {
    return RecoveryReport.of(
        replica, forceLeader.isForceLeader(), replica.adminProposals().isEpochChanging());
  }

  public void exitForceLeader() {
    forceLeader.resign();
  }

  /** Ends pending checks and unsafe recovery steps, since the peer is being destroyed. */
  public void close() {
    consistency.close();
    forceLeader.finishStep();
  }
}
