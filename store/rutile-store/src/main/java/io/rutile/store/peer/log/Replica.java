package io.rutile.store.peer.log;

import io.rutile.base.error.CorruptionException;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.raft.core.RaftConfig;
import io.rutile.raft.core.RaftNode;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.api.PeerSlot;
import io.rutile.store.peer.api.PeerStart;
import io.rutile.store.peer.api.RequestChecks;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.SafeTs;
import io.rutile.store.settings.ElectionConfig;
import io.rutile.store.settings.RaftstoreConfig;
import java.time.Duration;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A peer's Raft node, together with the state that follows from its log: region metadata, apply
 * progress and snapshot status. Only this package changes that state; the peer's other components
 * read it, and call the node directly. Owned by: store loop.
 */
public final class Replica {
  /** Full-size appends in flight to a follower: enough for any link, at a bounded memory cost. */
  private static final long MAX_INFLIGHT_FULL_APPENDS = 32;

  /** How many entries of the maximum size may be uncommitted before writes are rejected. */
  private static final long MAX_UNCOMMITTED_FULL_ENTRIES = 8;

  private final StoreContext store;
  private final PeerHost host;
  private final PeerSlot slot;
  private final RegionHandle handle;
  private final long regionId;
  private final long peerId;
  private final PeerStorage storage;
  private final RaftNode node;
  private final SafeTs safeTs;
  private final PeerMessenger messenger;
  private final AdminProposals adminProposals;
  private final SnapshotSender snapshots;
  private final EntryFetcher fetcher;
  private RegionImage image;
  private PeerState state;
  private long appliedIndex;
  private long appliedTerm;
  private long applyingIndex;
  private long leaderCommit;
  private boolean installing;
  private boolean restoring;
  private boolean dataMissing;
  private long lastSentSnapshotIndex;

  Replica(StoreContext store, PeerHost host, PeerSlot slot, PeerStart start) {
    this.store = store;
    this.host = host;
    this.slot = slot;
    this.handle = start.handle();
    this.regionId = handle.regionId();
    this.peerId = handle.peerId();
    this.safeTs = new SafeTs(handle::appliedIndex);
    this.image = start.image();
    this.state = start.state().getState();
    this.messenger = new PeerMessenger(this);
    this.adminProposals = new AdminProposals(this);
    this.snapshots = new SnapshotSender(this);
    this.fetcher = new EntryFetcher(this);
    checkLogCoversApplied(start.applyState());
    this.storage = new PeerStorage(store, start, snapshots, fetcher);
    this.appliedIndex = start.applyState().getAppliedIndex();
    this.applyingIndex = appliedIndex;
    this.appliedTerm = appliedIndex == 0 ? 0 : storage.term(appliedIndex);
    this.node = new RaftNode(raftConfig(start), storage);
  }

  /**
   * Checks that the log reaches the applied index. If the peer had applied unpersisted entries as
   * leader, startup has already reset its log. Any other log that ends earlier has lost entries,
   * and perhaps votes, so the peer must not run.
   */
  private void checkLogCoversApplied(RaftApplyState applyState) {
    long applied = applyState.getAppliedIndex();
    long last =
        Math.max(store.raftLog().lastIndex(image.id()), applyState.getTruncatedState().getIndex());
    if (applied > last) {
      throw new CorruptionException(
          "KV:Raftstore:Corruption",
          image
              + " has applied entry "
              + applied
              + ", but its Raft log ends at "
              + last
              + ": log entries are missing. Mount or restore the Raft log, or remove this store from the"
              + " cluster and restart it with an empty data directory");
    }
  }

  private RaftConfig raftConfig(PeerStart start) {
    ElectionConfig election = store.config().election();
    RaftstoreConfig.Log log = store.config().log();
    return RaftConfig.builder(
            peerId, new SplittableRandom(store.seed() ^ (peerId * 0x9E3779B97F4A7C15L)))
        .electionTicks(election.electionTicks())
        .minElectionTicks(election.minElectionTicks())
        .maxElectionTicks(election.maxElectionTicks())
        .heartbeatTicks(election.heartbeatTicks())
        .applied(appliedIndex)
        .maxSizePerMessage(log.maxSizePerMessageBytes())
        .maxInflightMessages(log.maxInflightMessages())
        .maxInflightBytes(MAX_INFLIGHT_FULL_APPENDS * log.maxSizePerMessageBytes())
        .maxUncommittedSize(MAX_UNCOMMITTED_FULL_ENTRIES * log.entryMaxBytes())
        .maxCommittedSizePerReady(ApplyWindow.bytes(log))
        .preVote(election.prevote())
        .checkQuorum(true)
        .priority(election.priority())
        .skipBroadcastCommit(true)
        .mayBeBoundByLease(start.mayBeBoundByLease(store))
        .build();
  }

  void reloadConfig() {
    RaftstoreConfig.Log log = store.config().log();
    long messageBytes = log.maxSizePerMessageBytes();
    node.replication()
        .setAppendLimits(
            messageBytes, log.maxInflightMessages(), MAX_INFLIGHT_FULL_APPENDS * messageBytes);
  }

  public StoreContext store() {
    return store;
  }

  public PeerHost host() {
    return host;
  }

  public PeerSlot slot() {
    return slot;
  }

  public PeerMessenger messenger() {
    return messenger;
  }

  public AdminProposals adminProposals() {
    return adminProposals;
  }

  SnapshotSender snapshots() {
    return snapshots;
  }

  EntryFetcher fetcher() {
    return fetcher;
  }

  public RegionHandle handle() {
    return handle;
  }

  public long regionId() {
    return regionId;
  }

  public long peerId() {
    return peerId;
  }

  public PeerStorage storage() {
    return storage;
  }

  public RaftNode node() {
    return node;
  }

  public SafeTs safeTs() {
    return safeTs;
  }

  public RegionImage image() {
    return image;
  }

  public PeerState state() {
    return state;
  }

  public long appliedIndex() {
    return appliedIndex;
  }

  /** Term of the entry at {@link #appliedIndex()}. */
  public long appliedTerm() {
    return appliedTerm;
  }

  void setApplied(long index) {
    appliedIndex = index;
  }

  void setApplied(long index, long term) {
    appliedIndex = index;
    appliedTerm = term;
  }

  /** The last index that was handed to the apply worker. */
  public long applyingIndex() {
    return applyingIndex;
  }

  void setApplying(long index) {
    applyingIndex = index;
  }

  /** Records the leader's commit index, which may be beyond this peer's log. */
  void onLeaderCommit(long index) {
    leaderCommit = Math.max(leaderCommit, index);
  }

  /** Committed entries that this peer knows of and has not applied. */
  public long applyLag() {
    return Math.max(leaderCommit, node.commitIndex()) - handle.appliedIndex();
  }

  /** Whether a snapshot is being installed in the engine. */
  public boolean isInstalling() {
    return installing;
  }

  void onInstalling() {
    installing = true;
    restoring = true;
    state = PeerState.Applying;
  }

  void onInstalled() {
    installing = false;
  }

  /**
   * True from the start of a snapshot installation until the log is durable too and the peer
   * restarts.
   */
  public boolean isRestoring() {
    return restoring;
  }

  /** Whether the peer cannot apply its log until a snapshot replaces its data. */
  public boolean isDataMissing() {
    return dataMissing;
  }

  void onDataMissing() {
    dataMissing = true;
  }

  public boolean isFrozen() {
    return slot.isFrozen();
  }

  /**
   * Whether the peer is in unsafe recovery's force leader state, and so serves only stale reads.
   */
  public boolean isRecovering() {
    return node.elections().hasLostVoters();
  }

  /** The last entry of any snapshot that this peer has sent. */
  public long lastSentSnapshotIndex() {
    return lastSentSnapshotIndex;
  }

  void onSnapshotSent(long index) {
    lastSentSnapshotIndex = Math.max(lastSentSnapshotIndex, index);
  }

  /** Converts a period to ticks; the result is at least one. */
  public long ticksOf(Duration period) {
    long tick = Math.max(1, store.config().election().baseTick().toMillis());
    return Math.max(1, period.toMillis() / tick);
  }

  /** Checks a request's peer ID, term and epoch. Returns null if they match. */
  public @Nullable RegionErrorException check(RegionContext context) {
    return RequestChecks.checkRegion(store, context.proto(), context.term(), image, node.term());
  }

  public RegionErrorException notLeader() {
    return RequestChecks.notLeader(image, node.leaderId());
  }

  public void markDirty() {
    slot.markDirty();
  }

  /** Wakes a hibernated peer. */
  public void wake() {
    node.wake();
    markDirty();
  }

  /**
   * Adopts the region metadata of an applied admin command. Returns whether readers must see it.
   */
  boolean onApplied(AdminOutcome outcome) {
    switch (outcome) {
      case AdminOutcome.Rejected rejected -> {
        return rejected.error() != null;
      }
      case AdminOutcome.LogCompacted compacted -> {
        storage.truncate(compacted.truncatedIndex(), compacted.truncatedTerm());
        host.compactLog(regionId, compacted.truncatedIndex() + 1);
        return false;
      }
      case AdminOutcome.HashRequested _,
          AdminOutcome.HashReceived _,
          AdminOutcome.TransferLeaderApplied _ -> {
        return false;
      }
      case AdminOutcome.PeersChanged changed -> {
        if (changed.error() == null) {
          changeImage(changed.image());
        }
      }
      case AdminOutcome.Split split -> changeImage(split.image());
      case AdminOutcome.FlashbackChanged flashback -> changeImage(flashback.image());
      case AdminOutcome.MergePrepared prepared -> {
        changeImage(prepared.image());
        state = PeerState.Merging;
      }
      case AdminOutcome.MergeRolledBack rolledBack -> {
        changeImage(rolledBack.image());
        state = PeerState.Normal;
      }
      case AdminOutcome.Merged merged -> onMerged(merged.image(), merged.source());
    }
    return true;
  }

  private void changeImage(RegionImage changed) {
    RegionImage previous = image;
    image = changed;
    store.directory().putRange(previous, changed);
    notifyObservers();
  }

  /** Extends the region over a merge source, whose safe ts may be lower. */
  private void onMerged(RegionImage merged, Region source) {
    RegionHandle sourceHandle = store.directory().handle(source.getId());
    ReadView view = sourceHandle == null ? null : sourceHandle.view();
    safeTs.lower(view == null ? 0 : view.safeTs().get());
    RegionImage previous = image;
    image = merged;
    store.directory().putMerged(previous, merged, source);
    notifyObservers();
  }

  /** Restarts from a snapshot that ends with this entry. */
  void restart(RegionImage restored, long index, long term) {
    RegionImage previous = image.initialized() ? image : null;
    image = restored;
    state = PeerState.Normal;
    setApplied(index, term);
    setApplying(index);
    handle.publishApplied(index, index);
    store.directory().putRange(previous, restored);
    store.directory().releaseRange(regionId);
    restoring = false;
    dataMissing = false;
    notifyObservers();
  }

  private void notifyObservers() {
    store.observers().forEach(observer -> observer.onRegionChange(image.region()));
  }
}
