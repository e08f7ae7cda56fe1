package io.rutile.store.peer.admin;

import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.FinishFlashbackRequest;
import io.rutile.proto.raftcmdpb.PrepareFlashbackRequest;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.raft.core.RaftNode;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeriodicSchedule;
import io.rutile.store.peer.leadership.Leadership;
import io.rutile.store.peer.leadership.LockReplication;
import io.rutile.store.peer.log.PeerLog;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.peer.request.PeerRequests;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.RegionSpread;
import io.rutile.store.settings.RaftstoreConfig;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A peer's admin component: turns PD's operator steps, clients' requests and periodic checks into
 * admin commands, and handles each once it is applied. Owned by: store loop.
 */
public final class AdminCommands {
  /**
   * How often a region's size is measured even without writes. GC and range deletion shrink a
   * region, and PD merges it only once the smaller size is reported.
   */
  private static final Duration REMEASURE_INTERVAL = Duration.ofMinutes(10);

  private final Replica replica;
  private final Leadership leadership;
  private final AdminProposer proposer;
  private final ConfChanges confChanges;
  private final BucketKeeper buckets;
  private final Splits splits;
  private final LoadSplitter loadSplitter;
  private final MergeSource merge;
  private final MergeTarget mergeTarget;
  private final LogGc logGc;
  private long awakeTicks;

  public AdminCommands(
      PeerLog log, Leadership leadership, PeerRequests requests, RegionLocalState state) {
    this.replica = log.replica();
    this.leadership = leadership;
    this.proposer = new AdminProposer(replica, leadership, requests);
    this.confChanges = new ConfChanges(replica, leadership);
    this.buckets = new BucketKeeper(replica, leadership);
    this.splits = new Splits(replica, leadership, proposer, buckets);
    this.loadSplitter = new LoadSplitter(replica, leadership, splits);
    this.merge = new MergeSource(replica, state, proposer, leadership.heartbeat());
    this.mergeTarget = new MergeTarget(replica, proposer, leadership, splits);
    this.logGc = new LogGc(replica, proposer, log, leadership.disks());
    this.awakeTicks = RegionSpread.indexOf(replica.regionId(), Integer.MAX_VALUE);
  }

  public AdminProposer proposer() {
    return proposer;
  }

  public ConfChanges confChanges() {
    return confChanges;
  }

  public MergeSource merge() {
    return merge;
  }

  public LoadSplitter loadSplitter() {
    return loadSplitter;
  }

  public void handle(PeerCommand.ForAdmin command) {
    switch (command) {
      case PeerCommand.OperatorStep step -> onOperatorStep(step.step());
      case PeerCommand.ForceLogGc _ -> logGc.force();
      case PeerCommand.Flashback request -> flashback(request);
      case PeerCommand.Split split -> splits.onSplit(split);
      case PeerCommand.SplitIds ids -> splits.onSplitIds(ids);
      case PeerCommand.SizeChecked checked -> splits.onSizeChecked(checked);
      case PeerCommand.QueryEpochChange request -> merge.onQueryEpochChange(request);
      case PeerCommand.CommitMerge commit -> mergeTarget.propose(commit);
      case PeerCommand.Unfreeze _ -> merge.onAbandoned();
      case PeerCommand.YieldRange request -> merge.onYieldRange(request);
      case PeerCommand.Absorbed _ -> replica.slot().destroyMergedSource();
    }
  }

  private void onOperatorStep(RegionHeartbeatResponse step) {
    if (!replica.node().isLeader() || !step.getRegionEpoch().equals(replica.image().epoch())) {
      return;
    }
    if (step.hasChangePeer()) {
      confChanges.onChangePeers(List.of(step.getChangePeer()));
    } else if (step.hasChangePeerV2()) {
      confChanges.onChangePeers(step.getChangePeerV2().getChangesList());
    } else if (step.hasTransferLeader()) {
      leadership.transfer().onTransferLeader(step.getTransferLeader());
    } else if (step.hasMerge()) {
      if (!LockReplication.deferUntilReplicated(replica, new PeerCommand.OperatorStep(step))) {
        merge.onMergeOperator(step.getMerge().getTarget());
      }
    } else if (step.hasSplitRegion()) {
      splits.onSplitOperator(step.getSplitRegion());
    }
  }

  private void flashback(PeerCommand.Flashback request) {
    RegionImage image = replica.image();
    RaftNode node = replica.node();
    CompletableFuture<Void> done = request.done();
    RegionErrorException error = replica.check(request.context());
    if (error == null && !node.isLeader()) {
      error = replica.notLeader();
    }
    if (error == null && replica.state() == PeerState.Merging) {
      error = RegionErrors.proposalInMergingMode(image.id());
    }
    if (error != null) {
      done.completeExceptionally(error);
      return;
    }
    proposer.propose(
        flashbackCommand(request.startTs()),
        done,
        outcome -> outcome instanceof AdminOutcome.FlashbackChanged && done.complete(null));
  }

  private static AdminRequest flashbackCommand(long startTs) {
    return startTs == 0
        ? AdminRequest.newBuilder()
            .setCmdType(AdminCmdType.FinishFlashback)
            .setFinishFlashback(FinishFlashbackRequest.getDefaultInstance())
            .build()
        : AdminRequest.newBuilder()
            .setCmdType(AdminCmdType.PrepareFlashback)
            .setPrepareFlashback(PrepareFlashbackRequest.newBuilder().setStartTs(startTs))
            .build();
  }

  /**
   * Handles an applied admin command. The replica already reflects the command.
   *
   * @param before the region as it was before the command
   */
  public void onApplied(AdminOutcome outcome, RegionImage before) {
    switch (outcome) {
      case AdminOutcome.PeersChanged changed -> confChanges.onApplied(changed, before);
      case AdminOutcome.Split split -> splits.onApplied(split, before);
      case AdminOutcome.MergePrepared prepared -> merge.onPrepared(prepared);
      case AdminOutcome.MergeRolledBack _ -> merge.onRolledBack();
      case AdminOutcome.Merged merged -> mergeTarget.onApplied(merged);
      case AdminOutcome.LogCompacted _ -> logGc.onCompacted();
      case AdminOutcome.TransferLeaderApplied transfer -> leadership.onOfferApplied(transfer);
      case AdminOutcome.Rejected _,
          AdminOutcome.FlashbackChanged _,
          AdminOutcome.HashRequested _,
          AdminOutcome.HashReceived _ -> {}
    }
    replica.adminProposals().onApplied(outcome);
  }

  public void tick(PeriodicSchedule periods) {
    checkSize(periods);
    buckets.tick();
    if (replica.node().isLeader()
        && ++awakeTicks % replica.ticksOf(replica.store().config().log().gcTick()) == 0) {
      logGc.compact(false);
    }
  }

  public void tickHibernated(PeriodicSchedule periods) {
    checkSize(periods);
    buckets.dropOutdated();
    RaftstoreConfig config = replica.store().config();
    if (replica.node().isLeader() && periods.isDue(config.heartbeat().region())) {
      buckets.report();
    }
    if (replica.node().isLeader() && periods.isDue(config.log().gcTick())) {
      logGc.compactIfLong();
    }
  }

  private void checkSize(PeriodicSchedule periods) {
    if (replica.node().isLeader() && periods.isDue(REMEASURE_INTERVAL)) {
      splits.invalidateSize();
    }
    if (replica.node().isLeader() && periods.isDue(replica.store().config().split().checkTick())) {
      splits.checkSize();
    }
  }
}
