package io.rutile.store.apply;

import io.rutile.engine.api.Cf;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.BatchSplitRequest;
import io.rutile.proto.raftcmdpb.ChangePeerRequest;
import io.rutile.proto.raftcmdpb.CommitMergeRequest;
import io.rutile.proto.raftcmdpb.CompactLogRequest;
import io.rutile.proto.raftcmdpb.PrepareMergeRequest;
import io.rutile.proto.raftcmdpb.RaftRequestHeader;
import io.rutile.proto.raftcmdpb.RollbackMergeRequest;
import io.rutile.proto.raftserverpb.MergeState;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftTruncatedState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.region.Epochs;
import io.rutile.store.region.InitialStates;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.Remnants;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the admin commands of one region. A rejected command leaves the state unchanged, and is
 * rejected on every peer. Owned by: the region's apply worker.
 */
final class AdminExecutor {
  private static final Logger LOG = LoggerFactory.getLogger(AdminExecutor.class);

  private final AppliedRegion region;
  private final ApplyContext context;

  AdminExecutor(AppliedRegion region, ApplyContext context) {
    this.region = region;
    this.context = context;
  }

  AdminOutcome execute(Entry entry, RaftRequestHeader header, AdminRequest admin) {
    RegionErrorException error = checkCommand(header, admin.getCmdType());
    if (error != null) {
      return rejected(entry, error);
    }
    try {
      return switch (admin.getCmdType()) {
        case CompactLog -> compactLog(entry, admin.getCompactLog());
        case BatchSplit -> split(entry, admin.getSplits());
        case Split -> split(entry, toBatchSplit(admin));
        case PrepareFlashback -> flashback(entry, true, admin.getPrepareFlashback().getStartTs());
        case FinishFlashback -> flashback(entry, false, 0);
        case TransferLeader ->
            new AdminOutcome.TransferLeaderApplied(
                entry.getIndex(), entry.getTerm(), admin.getTransferLeader().getPeer().getId());
        case ComputeHash ->
            new AdminOutcome.HashRequested(
                entry.getIndex(), entry.getTerm(), admin.getComputeHash().getContext());
        case VerifyHash ->
            new AdminOutcome.HashReceived(
                entry.getIndex(),
                entry.getTerm(),
                admin.getVerifyHash().getIndex(),
                admin.getVerifyHash().getHash().toByteArray());
        case PrepareMerge -> prepareMerge(entry, admin.getPrepareMerge());
        case RollbackMerge -> rollbackMerge(entry, admin.getRollbackMerge());
        // Every peer rejects these commands, so replicas stay consistent.
        case UpdateGcPeer, InvalidAdmin -> rejected(entry, RegionErrors.staleCommand());
        case ChangePeer, ChangePeerV2, BatchSwitchWitness, CommitMerge, UNRECOGNIZED ->
            throw new UnknownEntryException("admin command type " + admin.getCmdTypeValue());
      };
    } catch (RegionErrorException e) {
      return rejected(entry, e);
    }
  }

  /**
   * Returns the error that rejects an admin command, or null. A merge source accepts only
   * RollbackMerge, and a region in flashback rejects commands that would split or move it.
   */
  @Nullable RegionErrorException checkCommand(RaftRequestHeader header, AdminCmdType type) {
    Region current = region.image().region();
    if (FlashbackRules.rejectsAdmin(current.getIsInFlashback(), type, header)) {
      return RegionErrors.flashbackInProgress(current.getId(), current.getFlashbackStartTs());
    }
    if (!Epochs.satisfies(Epochs.ruleOf(type), header.getRegionEpoch(), current.getRegionEpoch())) {
      return context.epochNotMatch(region.image());
    }
    return region.localState().getState() == PeerState.Merging && type != AdminCmdType.RollbackMerge
        ? RegionErrors.proposalInMergingMode(current.getId())
        : null;
  }

  AdminOutcome changePeers(
      Entry entry, RaftRequestHeader header, AdminRequest admin, ConfChangeV2 change) {
    for (ChangePeerRequest request : PeerChanges.of(admin)) {
      if (request.getPeer().getIsWitness()) {
        throw new UnknownEntryException("witness peers are not supported");
      }
    }
    RegionErrorException error = checkCommand(header, admin.getCmdType());
    if (error == null) {
      try {
        Region changed = PeerChanges.apply(region.image().region(), admin);
        region.changeRegion(region.image().with(changed), region.localState().getState());
      } catch (RegionErrorException e) {
        error = e;
      }
    }
    return new AdminOutcome.PeersChanged(
        entry.getIndex(), entry.getTerm(), change, region.image(), error);
  }

  private AdminOutcome compactLog(Entry entry, CompactLogRequest request) {
    long index = request.getCompactIndex();
    if (index <= region.truncated().getIndex() || index >= entry.getIndex()) {
      return rejected(entry, null);
    }
    region.truncate(
        RaftTruncatedState.newBuilder().setIndex(index).setTerm(request.getCompactTerm()).build());
    return new AdminOutcome.LogCompacted(
        entry.getIndex(), entry.getTerm(), index, request.getCompactTerm());
  }

  /**
   * Puts the region into the Merging state. The outcome must not depend on where this peer's log
   * starts, since a snapshot changes that on one replica only.
   */
  private AdminOutcome prepareMerge(Entry entry, PrepareMergeRequest request) {
    RegionImage before = region.image();
    RegionImage image = before.with(MergePlan.prepared(before.region()));
    MergeState state =
        MergeState.newBuilder()
            .setMinIndex(request.getMinIndex())
            .setTarget(request.getTarget())
            .setCommit(entry.getIndex())
            .build();
    region.changeState(
        region.localState().toBuilder()
            .setState(PeerState.Merging)
            .setRegion(image.region())
            .setMergeState(state)
            .build(),
        image);
    return new AdminOutcome.MergePrepared(entry.getIndex(), entry.getTerm(), image, state);
  }

  private AdminOutcome rollbackMerge(Entry entry, RollbackMergeRequest request) {
    RegionLocalState state = region.localState();
    if (state.getState() != PeerState.Merging
        || state.getMergeState().getCommit() != request.getCommit()) {
      return rejected(entry, RegionErrors.staleCommand());
    }
    RegionImage before = region.image();
    RegionImage image = before.with(MergePlan.rolledBack(before.region()));
    region.changeState(
        state.toBuilder()
            .setState(PeerState.Normal)
            .setRegion(image.region())
            .clearMergeState()
            .build(),
        image);
    return new AdminOutcome.MergeRolledBack(entry.getIndex(), entry.getTerm(), image);
  }

  /**
   * Merges an adjacent region whose local peer has caught up and stopped. One write extends this
   * region's range and turns the source into a tombstone.
   */
  AdminOutcome commitMerge(Entry entry, CommitMergeRequest request, RegionLocalState source) {
    Region sourceRegion = source.getRegion();
    if (!sourceRegion.equals(request.getSource())
        || source.getMergeState().getCommit() != request.getCommit()) {
      throw new IllegalStateException(
          region.image()
              + " is merging source region "
              + request.getSource()
              + ", but the local source peer is "
              + source);
    }
    RegionImage before = region.image();
    RegionImage image = before.with(MergePlan.merged(before.region(), sourceRegion));
    region.changeRegion(image, PeerState.Normal);
    RegionLocalState tombstone =
        source.toBuilder()
            .setState(PeerState.Tombstone)
            .setMergeState(source.getMergeState().toBuilder().setTarget(before.region()))
            .build();
    context
        .batch()
        .put(Cf.RAFT, LocalKeys.regionState(sourceRegion.getId()), tombstone.toByteArray());
    context.batch().delete(Cf.RAFT, LocalKeys.applyState(sourceRegion.getId()));
    return new AdminOutcome.Merged(entry.getIndex(), entry.getTerm(), image, sourceRegion);
  }

  private AdminOutcome split(Entry entry, BatchSplitRequest request) {
    RegionImage before = region.image();
    SplitPlan plan = SplitPlan.of(before, request);
    region.changeRegion(before.with(plan.derived()), region.localState().getState());
    List<Region> created = new ArrayList<>();
    for (int i = 0; i < plan.regions().size(); i++) {
      Region splitRegion = plan.regions().get(i);
      if (i == plan.derivedIndex()) {
        continue;
      }
      if (tryCreatePeer(splitRegion, before)) {
        created.add(splitRegion);
      } else {
        abandonSplitRegion(splitRegion);
      }
    }
    return new AdminOutcome.Split(
        entry.getIndex(), entry.getTerm(), plan, region.image(), List.copyOf(created));
  }

  /** Creates the peer of a split region, unless this store has or had a newer peer of it. */
  private boolean tryCreatePeer(Region splitRegion, RegionImage parent) {
    Peer peer = peerOnStore(splitRegion, parent.self().getStoreId());
    if (peer == null
        || context.engine().get(Cf.RAFT, LocalKeys.regionState(splitRegion.getId())) != null
        || !context.directory().claimForSplit(new RegionImage(splitRegion, peer))) {
      return false;
    }
    context
        .batch()
        .put(
            Cf.RAFT,
            LocalKeys.regionState(splitRegion.getId()),
            InitialStates.regionState(splitRegion).toByteArray());
    context
        .batch()
        .put(
            Cf.RAFT,
            LocalKeys.applyState(splitRegion.getId()),
            InitialStates.applyState().toByteArray());
    return true;
  }

  /**
   * Records the data of a split-off region that gets no peer on this store as left over (see {@link
   * Remnants}). Either its peer was removed or replaced, or PD reused its ID, in which case no
   * snapshot will restore the data.
   */
  private void abandonSplitRegion(Region splitRegion) {
    LOG.atWarn()
        .addKeyValue("region_id", region.image().id())
        .addKeyValue("new_region_id", splitRegion.getId())
        .log("split region not created: its peer was removed, or its ID is in use on this store");
    Remnants.put(context.batch(), Remnants.of(splitRegion, 0, 0));
  }

  private AdminOutcome flashback(Entry entry, boolean inFlashback, long startTs) {
    Region changed =
        region.image().region().toBuilder()
            .setIsInFlashback(inFlashback)
            .setFlashbackStartTs(startTs)
            .build();
    region.changeRegion(region.image().with(changed), PeerState.Normal);
    return new AdminOutcome.FlashbackChanged(entry.getIndex(), entry.getTerm(), region.image());
  }

  private static BatchSplitRequest toBatchSplit(AdminRequest admin) {
    @SuppressWarnings("deprecation") // Old logs may contain the legacy single split.
    var split = admin.getSplit();
    @SuppressWarnings("deprecation")
    boolean rightDerive = split.getRightDerive();
    return BatchSplitRequest.newBuilder().addRequests(split).setRightDerive(rightDerive).build();
  }

  private static @Nullable Peer peerOnStore(Region region, long storeId) {
    for (Peer peer : region.getPeersList()) {
      if (peer.getStoreId() == storeId) {
        return peer;
      }
    }
    return null;
  }

  private static AdminOutcome rejected(Entry entry, @Nullable RegionErrorException error) {
    return new AdminOutcome.Rejected(entry.getIndex(), entry.getTerm(), error);
  }
}
