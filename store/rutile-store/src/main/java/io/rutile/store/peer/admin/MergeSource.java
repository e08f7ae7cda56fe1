package io.rutile.store.peer.admin;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.CommitMergeRequest;
import io.rutile.proto.raftcmdpb.PrepareMergeRequest;
import io.rutile.proto.raftcmdpb.RollbackMergeRequest;
import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.ExtraMessageType;
import io.rutile.proto.raftserverpb.MergeState;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.region.RegionErrorException;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.apply.ApplyCommand;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.peer.leadership.RegionHeartbeat;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.Epochs;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The source region's side of a merge. Owned by: store loop.
 *
 * <p>The source's leader proposes PrepareMerge, after which the source accepts no proposals except
 * RollbackMerge, and serves only stale reads. The source peer that shares a store with the target's
 * leader then repeatedly sends that leader the tail of its log, until the leader proposes
 * CommitMerge with those entries. To apply CommitMerge, the apply worker asks the local source peer
 * to append any missing entries from the command, apply them, and freeze (stop processing input).
 * One engine write then extends the target and tombstones the source. A crash at any point is safe:
 * both logs hold the commands, and the source's log is deleted only after that write is synced.
 *
 * <p>CommitMerge takes effect only at the target epoch that PrepareMerge names. A source peer that
 * sees a newer target epoch concludes that the merge has failed, and once a majority agrees, the
 * leader proposes RollbackMerge. But the newer epoch can also mean that the merge succeeded, and
 * that the local target peer skipped it and a later split by installing a snapshot. Unless some
 * peer can rule that out, all voters must agree to the rollback. That is safe because after a
 * successful merge the target's leader has absorbed one source voter, which will never agree.
 *
 * <p>A peer that missed the merge learns of it from a store that applied it, through the {@code
 * merge_target} field of a Raft message. It keeps its data until the local target peer has taken
 * the data over, by CommitMerge or a snapshot, or has been removed. The source cannot always
 * identify that target peer, so a target that finds its source destroyed requests a snapshot.
 */
public final class MergeSource {
  private static final Logger LOG = LoggerFactory.getLogger(MergeSource.class);
  private static final int CHECKS_UNTIL_STUCK = 5;

  /** How the target's peer on this store compares with the epoch that PrepareMerge names. */
  private enum TargetState {
    MATCHES,
    /** The target's peer has not reached that epoch, or does not exist yet. */
    BEHIND,
    /** The target's peer has passed that epoch, or was itself merged. */
    CHANGED
  }

  private final Replica replica;
  private final AdminProposer proposer;
  private final RegionHeartbeat heartbeat;
  private final long checkTicks;
  private final Set<Long> wantRollbackPeers = new HashSet<>();
  private long ticks;
  private long checksWaited;
  private boolean failureProven;
  private boolean handedOver;
  private @Nullable MergeState state;
  private StoreCommand.@Nullable CatchUp catchUp;
  private @Nullable Region mergedInto;

  MergeSource(
      Replica replica, RegionLocalState start, AdminProposer proposer, RegionHeartbeat heartbeat) {
    this.replica = replica;
    this.proposer = proposer;
    this.heartbeat = heartbeat;
    this.checkTicks = replica.ticksOf(replica.store().config().peers().mergeCheck());
    this.state = start.getState() == PeerState.Merging ? start.getMergeState() : null;
  }

  /** Reports whether an epoch change is in flight. A prepared merge counts until it ends. */
  void onQueryEpochChange(PeerCommand.QueryEpochChange request) {
    if (replica.node().isLeader()) {
      request
          .done()
          .complete(
              replica.adminProposals().isEpochChanging() || replica.state() == PeerState.Merging);
    } else {
      request.fail(replica.notLeader());
    }
  }

  /** Proposes PrepareMerge for PD's merge operator. */
  void onMergeOperator(Region target) {
    String reason = MergeChecks.rejectionReason(replica, target);
    if (reason != null) {
      LOG.atInfo()
          .addKeyValue("region_id", replica.regionId())
          .addKeyValue("target_region_id", target.getId())
          .addKeyValue("reason", reason)
          .log("merge rejected");
      return;
    }
    AdminRequest command =
        AdminRequest.newBuilder()
            .setCmdType(AdminCmdType.PrepareMerge)
            .setPrepareMerge(
                PrepareMergeRequest.newBuilder()
                    .setMinIndex(replica.node().replication().replicatedIndex() + 1)
                    .setTarget(target))
            .build();
    RegionErrorException error = proposer.propose(command, null);
    if (error != null) {
      LOG.atInfo()
          .addKeyValue("region_id", replica.regionId())
          .addKeyValue("error", error.getMessage())
          .log("failed to propose PrepareMerge");
    }
  }

  void onPrepared(AdminOutcome.MergePrepared prepared) {

    state = prepared.state();
    checksWaited = 0;
    failureProven = false;
    wantRollbackPeers.clear();
    if (replica.node().isLeader()) {
      replica.node().ping(); // Tell the followers of the commit at once.
    }
    // Skip the check if the merge has already happened on other stores: the check may destroy this
    // peer, and a later apply result would then register its range again.
    if (mergedInto == null) {
      check();
    }
    heartbeat.report();
  }

  void onRolledBack() {

    state = null;
    wantRollbackPeers.clear();
    heartbeat.report();
  }

  /**
   * Clears the merge state after a snapshot. A merging region builds no snapshots, so any merge
   * that this peer knew of was rolled back.
   */
  public void onRestored() {
    state = null;
  }

  public void tick() {
    ticks++;
    advance();
    if (ticks % checkTicks == 0) {
      check();
    }
  }

  public boolean needsTicks() {
    return state != null || catchUp != null || mergedInto != null;
  }

  /** Whether the peer must freeze once it has applied its log through PrepareMerge. */
  public boolean isWaitingForApply() {
    return catchUp != null;
  }

  /** Whether the target may already own this region's data. */
  public boolean isHandedOver() {
    return handedOver;
  }

  private void check() {
    MergeState mergeState = state;
    Region target = mergedInto;
    if (replica.isFrozen()) {
      return;
    }
    if (target != null) {
      destroyIfTargetRemoved(target);
    } else if (mergeState != null) {
      switch (targetState(mergeState.getTarget())) {
        case MATCHES -> requestCommitMerge(mergeState);
        case CHANGED -> wantRollback(mergeState);
        case BEHIND -> {}
      }
    }
  }

  private TargetState targetState(Region expected) {
    RegionEpoch current = null;
    ReadView view = viewOf(expected.getId());
    if (view != null) {
      current = view.image().epoch();
    } else {
      RegionLocalState tombstone = tombstone(expected.getId());
      if (tombstone != null) {
        RegionEpoch last = tombstone.getRegion().getRegionEpoch();
        boolean passed =
            tombstone.hasMergeState() || Epochs.isStale(expected.getRegionEpoch(), last);
        return passed ? TargetState.CHANGED : TargetState.BEHIND;
      }
    }
    if (current == null || Epochs.isStale(current, expected.getRegionEpoch())) {
      return TargetState.BEHIND;
    }
    return current.equals(expected.getRegionEpoch()) ? TargetState.MATCHES : TargetState.CHANGED;
  }

  private @Nullable ReadView viewOf(long regionId) {
    RegionHandle handle = replica.store().directory().handle(regionId);
    return handle == null ? null : handle.view();
  }

  private @Nullable RegionLocalState tombstone(long regionId) {
    RegionLocalState stored = LocalRecords.regionState(replica.store().engine(), regionId);
    return stored != null && stored.getState() == PeerState.Tombstone ? stored : null;
  }

  /**
   * Asks the target to propose CommitMerge with the tail of this log, if the target's leader is on
   * this store.
   */
  private void requestCommitMerge(MergeState mergeState) {
    ReadView target = viewOf(mergeState.getTarget().getId());
    if (target == null || !target.leader()) {
      requestTargetLeadershipIfStuck(mergeState.getTarget().getId());
      return;
    }
    long low = Math.max(mergeState.getMinIndex(), replica.storage().firstIndex());
    List<Entry> entries =
        low > mergeState.getCommit()
            ? List.of()
            : replica.storage().entries(low, mergeState.getCommit() + 1, Long.MAX_VALUE);
    AdminRequest command =
        AdminRequest.newBuilder()
            .setCmdType(AdminCmdType.CommitMerge)
            .setCommitMerge(
                CommitMergeRequest.newBuilder()
                    .setSource(replica.image().region())
                    .setCommit(mergeState.getCommit())
                    .addAllEntries(entries))
            .build();
    long targetId = mergeState.getTarget().getId();
    replica
        .host()
        .post(
            targetId,
            new PeerCommand.CommitMerge(
                targetId, mergeState.getTarget().getRegionEpoch(), command));
  }

  /**
   * Asks the target's leadership to move to this store if the merge is stuck. The source peer on
   * the target leader's store may never apply PrepareMerge, for example if it needs a snapshot,
   * which a merging region does not build.
   */
  private void requestTargetLeadershipIfStuck(long targetId) {
    if (replica.node().isLeader() && ++checksWaited % CHECKS_UNTIL_STUCK == 0) {
      replica.host().post(targetId, new PeerCommand.RequestLeadership(targetId));
    }
  }

  /**
   * Whether the local target peer's newer epoch proves that the merge failed, because it cannot
   * have skipped the merge through a snapshot. Such a snapshot leaves this peer in place only if a
   * split followed the merge, so its version would be above the merged version.
   */
  private boolean provesFailure(Region target) {
    long expected = target.getRegionEpoch().getVersion();
    long merged = Math.max(expected, replica.image().version()) + 1;
    return (viewOf(target.getId()) != null || changedBeforeRemoval(target))
        && LocalRecords.snapshotVersion(replica.store().engine(), target.getId()) <= merged;
  }

  private boolean changedBeforeRemoval(Region target) {
    RegionLocalState tombstone = tombstone(target.getId());
    if (tombstone == null) {
      return false;
    }
    if (tombstone.getMergeState().getCommit() != 0) {
      return true; // It was merged by a CommitMerge, so it had applied its whole log.
    }
    RegionEpoch last = tombstone.getRegion().getRegionEpoch();
    return Epochs.isStale(target.getRegionEpoch(), last)
        && last.getVersion() >= target.getRegionEpoch().getVersion();
  }

  private void wantRollback(MergeState mergeState) {
    boolean proven = provesFailure(mergeState.getTarget());
    if (replica.node().isLeader()) {
      if (++checksWaited % CHECKS_UNTIL_STUCK == 0) {
        // The target may have skipped a successful merge through a snapshot.
        RegionLookup.askAll(replica);
      }
      onWantRollback(replica.image().self(), mergeState.getCommit(), proven);
      return;
    }
    Peer leader = replica.image().peer(replica.node().leaderId());
    if (leader != null) {
      replica
          .messenger()
          .sendExtra(
              leader,
              ExtraMessage.newBuilder()
                  .setType(ExtraMessageType.MsgWantRollbackMerge)
                  .setIndex(mergeState.getCommit())
                  // wait_data is otherwise unused here, so it marks an unproven failure.
                  .setWaitData(!proven)
                  .build());
    }
  }

  /** Counts a peer's vote to roll back the merge that was prepared at {@code commit}. */
  public void onWantRollback(Peer from, long commit, boolean proven) {
    MergeState mergeState = state;
    if (mergeState == null
        || mergeState.getCommit() != commit
        || !replica.node().isLeader()
        || mergedInto != null) {
      return;
    }
    wantRollbackPeers.add(from.getId());
    failureProven |= proven;
    long voters = 0;
    long agreed = 0;
    for (Peer member : replica.image().region().getPeersList()) {
      if (RegionImage.isVoter(member)) {
        voters++;
        agreed += wantRollbackPeers.contains(member.getId()) ? 1 : 0;
      }
    }
    if (agreed > voters / 2
        && (failureProven || agreed == voters)
        && !replica.adminProposals().isEpochChanging()) {
      LOG.atInfo()
          .addKeyValue("region_id", replica.regionId())
          .log("merge can no longer succeed, rolling back");
      proposer.propose(
          AdminRequest.newBuilder()
              .setCmdType(AdminCmdType.RollbackMerge)
              .setRollbackMerge(RollbackMergeRequest.newBuilder().setCommit(commit))
              .build(),
          null);
    }
  }

  /**
   * Called when the local target peer applies CommitMerge. A reloaded target repeats the request
   * but gets only one response, since a second response would unfreeze this peer after it has been
   * absorbed.
   */
  public void onCatchUp(StoreCommand.CatchUp request) {
    catchUp = request;
    advance();
  }

  /**
   * Appends the missing entries from the target's request, and freezes the peer once they are all
   * applied.
   */
  public void advance() {
    StoreCommand.CatchUp request = catchUp;
    if (request == null || replica.isFrozen() || replica.isInstalling()) {
      return;
    }
    if (replica.node().commitIndex() < request.commit()) {
      if (replica.node().catchUp(request.entries(), request.commit())) {
        replica.markDirty();
      } else {
        LOG.atInfo()
            .addKeyValue("region_id", replica.regionId())
            .log("merge source peer cannot catch up from CommitMerge, the target needs a snapshot");
        onDataMissing();
      }
      return;
    }
    if (replica.appliedIndex() >= request.commit()
        && replica.appliedIndex() == replica.applyingIndex()) {
      replica.slot().freeze(true);
      handedOver = true;
      handOver(request);
    }
  }

  private void handOver(StoreCommand.CatchUp request) {
    MergeState mergeState = state;
    if (mergeState == null
        || mergeState.getCommit() != request.commit()
        || mergeState.getTarget().getId() != request.targetId()) {
      throw new IllegalStateException(
          replica.image()
              + " was merged into region "
              + request.targetId()
              + " at entry "
              + request.commit()
              + ", but its own merge state is "
              + mergeState);
    }
    replica
        .host()
        .apply(
            new ApplyCommand.SourceReady(
                request.targetId(),
                RegionLocalState.newBuilder()
                    .setState(PeerState.Merging)
                    .setRegion(replica.image().region())
                    .setMergeState(mergeState)
                    .build()));
  }

  /** Resumes, since the local target peer was removed before it could absorb this region. */
  void onAbandoned() {
    catchUp = null;
    handedOver = false;
    replica.slot().freeze(false);
  }

  /**
   * Tells the target that this peer cannot apply its log. A merged region has no leader to send it
   * a snapshot.
   */
  public void onDataMissing() {
    if (catchUp != null) {
      replica.host().apply(new ApplyCommand.SourceLost(catchUp.targetId(), replica.regionId()));
    }
  }

  /** Posts a pending catch-up request back to the loop, since the target is still waiting. */
  public void close() {
    if (catchUp != null && !handedOver) {
      replica.host().post(replica.regionId(), catchUp);
    }
  }

  /** Called when PD or another store reports a merge that this peer has missed. */
  public void onMergedElsewhere(Region target) {
    mergedInto = target;
    RegionHandle handle = replica.store().directory().handle(replica.regionId());
    if (handle != null) {
      handle.publishMergedInto(target.getId());
    }
    check();
  }

  /**
   * Handles another region's snapshot that overlaps this region. The peer gives up its range if its
   * region is known to be merged, unless the local target peer has yet to absorb it. If no merge is
   * known, the peer asks the other members, and also PD because all members may be stale or gone.
   * It can then decide when the snapshot is resent.
   */
  void onYieldRange(PeerCommand.YieldRange request) {
    Region target = mergedInto;
    if (target == null) {
      RegionLookup.askAll(replica);
    }
    if (target == null
        || replica.isFrozen()
        || replica.isRestoring()
        || (target.getId() != request.snapshotRegion().getId() && isBehind(target))) {
      request.callback().accept(null);
      return;
    }
    LOG.atInfo()
        .addKeyValue("region_id", replica.regionId())
        .addKeyValue("overlapping_region_id", request.snapshotRegion().getId())
        .log("destroying merge source peer, another region is taking over its range");
    Region region = replica.image().region();
    replica.slot().yieldRange(() -> request.callback().accept(lastState(region, target)));
  }

  /**
   * Returns the state of the unloaded region. Reads it on the apply worker, which may just have
   * split off regions that must keep their data.
   */
  private RegionLocalState lastState(Region region, Region target) {
    RegionLocalState stored = LocalRecords.regionState(replica.store().engine(), region.getId());
    return RegionLocalState.newBuilder()
        .setState(PeerState.Merging)
        .setRegion(stored == null ? region : stored.getRegion())
        .setMergeState(MergeState.newBuilder().setTarget(target))
        .build();
  }

  /** Whether the local peer of that region is at an older version, and can still catch up. */
  public boolean isBehind(Region region) {
    RegionHandle handle = replica.store().directory().handle(region.getId());
    if ((handle != null && handle.mergedInto() != 0)
        || replica.store().directory().isUnloading(region.getId())) {
      return false; // No leader is left to bring it up to date.
    }
    ReadView localView = viewOf(region.getId());
    long version = region.getRegionEpoch().getVersion();
    if (localView != null) {
      return localView.image().version() < version;
    }
    // A peer has no ReadView while a split is creating it or while it restores a snapshot.
    RegionLocalState stored = LocalRecords.regionState(replica.store().engine(), region.getId());
    return stored != null
        && stored.getState() != PeerState.Tombstone
        && stored.getRegion().getRegionEpoch().getVersion() < version;
  }

  /**
   * Destroys this peer if no peer of the target will ever absorb it: the target's peer on this
   * store was removed, or there was none. A merge joins regions with peers on the same stores, so
   * in that case this peer had been removed before the merge.
   */
  private void destroyIfTargetRemoved(Region target) {
    if (viewOf(target.getId()) != null) {
      return;
    }
    RegionLocalState tombstone = tombstone(target.getId());
    long expected = localPeerId(target);
    if (expected == 0
        || (tombstone != null && isRemoved(tombstone.getRegion(), target, expected))) {
      LOG.atInfo()
          .addKeyValue("region_id", replica.regionId())
          .addKeyValue("target_region_id", target.getId())
          .log("destroying merge source peer, the target region has no peer on this store");
      replica.slot().destroy();
    }
  }

  /**
   * Whether the tombstone shows that the target's local peer was removed. A peer that lagged when
   * it was removed leaves a tombstone with an epoch from before the merge.
   */
  private boolean isRemoved(Region tombstone, Region target, long peerId) {
    return !Epochs.isStale(tombstone.getRegionEpoch(), target.getRegionEpoch())
        || (tombstone.getRegionEpoch().getVersion() > 0 && localPeerId(tombstone) == peerId);
  }

  /** The ID of the region's peer on this store, or 0. */
  private long localPeerId(Region region) {
    long storeId = replica.store().storeId();
    return region.getPeersList().stream()
        .filter(member -> member.getStoreId() == storeId)
        .mapToLong(Peer::getId)
        .findAny()
        .orElse(0);
  }
}
