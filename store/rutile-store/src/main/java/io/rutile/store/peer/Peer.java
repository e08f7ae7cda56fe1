package io.rutile.store.peer;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.pdpb.TransferLeader;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RaftTruncatedState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.raft.core.RaftNode;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.apply.ApplyCommand;
import io.rutile.store.apply.ApplyResult;
import io.rutile.store.pd.RegionReporter;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.snapshot.SnapshotInstaller;
import java.util.List;

/**
 * One peer of one region on this store: drives its Raft node and lets each concern do its part.
 * Owned by: the store loop of its region.
 *
 * <p>Input comes by {@link #on}, {@link #onMessage} and the like, which only change state and mark
 * the peer dirty. At the end of the loop's turn {@link #drive} proposes what has gathered and
 * carries out what the node wants done: messages that promise nothing go out at once, entries and
 * votes go to the log writer, messages that promise something wait for its report, committed
 * entries go to the apply worker.
 *
 * <p>Its parts share a {@link Replica}, the region with its Raft node and log. Besides that each
 * takes the parts that it needs when it is made, so the constructor shows who uses whom. Where a
 * circle would arise, the earlier part is given one method of the later one.
 */
public final class Peer {
  private final PeerHost host;
  private final Replica replica;
  private final RaftNode node;

  // Who leads, and who is told of it.
  private final Leadership leadership;
  private final ReaderView view;
  private final RegionReports reports;
  private final RoleChange roleChange;
  private final MaxTsSync maxTs;
  private final LeaderOffers offers;
  private final LeaderHandover handover;

  // What clients want.
  private final WriteQueue writes;
  private final ReadQueue reads;
  private final PeerRequests requests;

  // Raft's messages, log and snapshots.
  private final PeerLinks links;
  private final PeerDisks disks;
  private final PeerSnapshots snapshots;
  private final EntryFetcher fetcher;
  private final ReadyHandler readies;
  private final PeerMessages messages;
  private final GroupCommit groupCommit;

  // Changes of the region.
  private final AdminQueue admin = new AdminQueue();
  private final AppliedWaits appliedWaits;
  private final Membership membership;
  private final Splits splits;
  private final PeerMerge merge;
  private final MergeTarget mergeTarget;
  private final Flashbacks flashbacks;
  private final PeerOrders orders;
  private final AdminOutcomes outcomes;

  // What keeps it sound.
  private final LogGc logGc;
  private final PeerTimers timers;
  private final LifeCheck lifeCheck;
  private final LeaderWatch leaderWatch;
  private final Failover failover;
  private final Hibernation hibernation;
  private final Consistency consistency;
  private final ForcedLeadership forced;
  private final Maintenance maintenance;

  private boolean dirty;
  private boolean destroyed;

  public Peer(StoreContext store, PeerHost host, PeerStart start) {
    this.host = host;
    PeerStorage storage = start.openStorage(store, new BackgroundReads());
    this.replica = new Replica(store, host, this, start, storage);
    this.node = replica.node();
    this.leadership = new Leadership(replica);
    this.view = new ReaderView(replica, leadership, admin);
    RegionReporter reporter =
        new RegionReporter(
            store.pd()::regionHeartbeat,
            replica.handle(),
            store.config().election().baseTick(),
            () -> store.config().peers().maxPeerDown(),
            storeId -> store.liveness().view().downFor(storeId, host.turnNanos()));
    this.reports = new RegionReports(replica, leadership, reporter);
    this.maxTs = new MaxTsSync(replica, leadership);
    this.roleChange =
        new RoleChange(replica, leadership, view, maxTs, reports, this::refuseAsFollower);
    this.writes = new WriteQueue(store);
    this.reads =
        new ReadQueue(
            replica.peerId(),
            store.config().election().readIndexRetryTicks(),
            store.clock().wallMillis() << 20,
            store.hooks()::blocked);
    this.links = new PeerLinks(replica, leadership.support(), this::flagsHibernation);
    this.groupCommit = new GroupCommit(replica, reporter, reports);
    this.snapshots = new PeerSnapshots(replica, links, this::restart);
    this.fetcher = new EntryFetcher(replica);
    this.readies =
        new ReadyHandler(
            this, replica, leadership, links, snapshots, reads, writes, roleChange::onRole);
    this.disks = new PeerDisks(replica, this::handOver);
    this.offers = new LeaderOffers(replica, links, readies);
    this.handover = new LeaderHandover(replica, admin, disks, links);
    this.membership = new Membership(replica, admin, links, groupCommit, reports, disks);
    this.appliedWaits = new AppliedWaits(replica, writes);
    AdminProposer proposer = new AdminProposer(replica, admin, writes, view);
    BucketKeeper buckets = new BucketKeeper(replica, leadership);
    this.splits = new Splits(replica, leadership, proposer, reporter, reports, buckets);
    this.merge =
        new PeerMerge(replica, start.state(), admin, proposer, links, reports, this::askWhatBecame);
    this.mergeTarget = new MergeTarget(replica, proposer, maxTs, splits, reports);
    this.flashbacks = new Flashbacks(replica, proposer);
    this.orders = new PeerOrders(replica, membership, handover, merge, splits);
    this.logGc = new LogGc(replica, admin, proposer, readies, disks);
    PeriodicWork periodic = new PeriodicWork(replica, reports, logGc, snapshots, buckets, splits);
    this.leaderWatch = new LeaderWatch(replica, links, merge);
    this.failover = new Failover(replica, leadership, writes, start.mayOweLease(store));
    this.hibernation = new Hibernation(replica, leadership.support(), links, reads, this::isQuiet);
    this.lifeCheck = new LifeCheck(replica, links, failover);
    HashVotes votes = new HashVotes(replica, links);
    this.messages =
        new PeerMessages(replica, merge, leaderWatch, hibernation, lifeCheck, snapshots, votes);
    this.requests =
        new PeerRequests(replica, leadership, admin, writes, reads, disks, this::onTakenForLeader);
    this.consistency = new Consistency(replica, proposer, votes);
    this.outcomes =
        new AdminOutcomes(
            replica, logGc, consistency, offers, membership, splits, merge, mergeTarget);
    this.forced = new ForcedLeadership(replica, admin, membership);
    this.maintenance =
        new Maintenance(
            replica,
            handover,
            consistency,
            forced,
            new LoadSplitter(replica, leadership, splits),
            new Resupply(replica, handover, merge));
    this.timers =
        new PeerTimers(
            replica,
            new PeerTimers.Parts(
                leadership,
                readies,
                merge,
                hibernation,
                lifeCheck,
                failover,
                leaderWatch,
                maintenance,
                groupCommit,
                reads,
                periodic,
                maxTs));
    timers.arm();
    replica.handle().publishApplied(replica.appliedIndex(), replica.appliedIndex());
    if (replica.image().initialized()) {
      register(start.state(), start.applyState().getTruncatedState());
      view.publish();
    }
  }

  // What earlier parts are given of later ones.

  private final class BackgroundReads implements PeerStorage.Background {
    @Override
    public Snapshot snapshot(long requestIndex, long truncatedIndex, long to) {
      return snapshots.provide(requestIndex, truncatedIndex, to);
    }

    @Override
    public void fetch(long low, long high, long maxBytes) {
      fetcher.fetch(low, high, maxBytes);
    }
  }

  private void handOver(TransferLeader order) {
    handover.onTransferLeader(order);
  }

  private void onTakenForLeader() {
    failover.onTakenForLeader();
    lifeCheck.onTakenForLeader();
  }

  private boolean flagsHibernation(Message message) {
    return hibernation.flags(message);
  }

  private void askWhatBecame() {
    leaderWatch.askAll();
  }

  private void register(RegionLocalState state, RaftTruncatedState truncated) {
    host.apply(
        new ApplyCommand.Register(
            replica.handle(),
            replica.image(),
            state,
            replica.appliedIndex(),
            replica.appliedTerm(),
            truncated));
  }

  // What the loop sees.

  public RegionImage image() {
    return replica.image();
  }

  public RegionHandle handle() {
    return replica.handle();
  }

  public Failover failover() {
    return failover;
  }

  public PeerTimers timers() {
    return timers;
  }

  public boolean isDestroyed() {
    return destroyed;
  }

  public long regionId() {
    return replica.regionId();
  }

  public long peerId() {
    return replica.peerId();
  }

  public long appliedIndex() {
    return replica.appliedIndex();
  }

  public boolean isLeader() {
    return leadership.leading();
  }

  public long applyLag() {
    return replica.applyLag();
  }

  public boolean isFrozen() {
    return replica.isFrozen();
  }

  public void freeze(boolean on) {
    replica.freeze(on);
  }

  /** The region that takes this one in needs it complete up to its end. */
  public void catchUp(StoreCommand.CatchUp request) {
    readies.settle();
    merge.onCatchUp(request);
    replica.await();
  }

  /** The snapshot that comes next takes over the data of these regions, which are gone. */
  public void takeOver(List<RegionLocalState> gone) {
    snapshots.takeOver(gone);
  }

  /** Another store says that the region was merged into {@code target}. */
  public void onMergedElsewhere(Region target) {
    merge.onMergedElsewhere(target);
    timers.arm();
  }

  /** Returns whether the peer was not marked before. */
  public boolean markDirty() {
    boolean fresh = !dirty;
    dirty = true;
    return fresh;
  }

  /** Does what a command asks; whoever waits for an answer gets it later. */
  public void on(PeerCommand command) {
    readies.settle();
    switch (command) {
      case PeerCommand.Write write -> requests.write(write.request());
      case PeerCommand.Read read -> requests.read(read.request());
      case PeerCommand.Order order -> orders.on(order.order());
      case PeerCommand.ForceLogCut cut -> logGc.force();
      case PeerCommand.MaxTsSynced synced -> {
        leadership.onMaxTsSynced(synced.round());
        view.publish();
      }
      case PeerCommand.Split split -> splits.onSplit(split);
      case PeerCommand.AwaitApplied request -> appliedWaits.add(request);
      case PeerCommand.AskChanging request -> merge.tellChanging(request);
      case PeerCommand.Flashback flashback -> flashbacks.on(flashback);
      case PeerCommand.SplitIds ids -> splits.onSplitIds(ids);
      case PeerCommand.SizeChecked checked -> splits.onSizeChecked(checked);
      case PeerCommand.EntriesFetched fetched -> fetcher.onFetched(fetched, this::drive);
      case PeerCommand.SnapshotBuilt built -> snapshots.onBuilt(built.snapshot());
      case PeerCommand.SnapshotSent sent -> snapshots.onSent(sent);
      case PeerCommand.SnapshotInstalled installed -> snapshots.onInstalled(installed);
      case PeerCommand.CommitMerge commit -> mergeTarget.propose(commit);
      case PeerCommand.RequestLeadership _ -> offers.request();
      case PeerCommand.Thaw thaw -> merge.onAbandoned();
      case PeerCommand.GiveWay request -> merge.onGiveWay(request);
      case PeerCommand.Located located -> leaderWatch.onLocated(located.regions());
      case PeerCommand.BlocksVote _ -> leaderWatch.onBlocksVote();
      case PeerCommand.Absorbed absorbed -> host.retire(this);
      case PeerCommand.DataProbed _ -> offers.onDataProbed();
      case PeerCommand.LocksReplicated locks -> handover.transferWithLocks(locks.successorId());
      case PeerCommand.ApplyDrained _ -> readies.onApplyDrained();
      case PeerCommand.Evacuate _ -> evacuate();
      case PeerCommand.Maintenance task -> maintenance.on(task);
    }
  }

  private void evacuate() {
    if (node.isLeader()) {
      handover.evacuate();
    } else {
      requests.releaseStalled();
    }
  }

  /** A message that {@code MessageFilter} has let through. */
  public void onMessage(RaftMessage message) {
    if (replica.isFrozen()) {
      return;
    }
    readies.settle();
    disks.onMessage(message);
    links.learn(message);
    if (message.hasExtraMsg()) {
      messages.on(message);
      return;
    }
    Message inner = message.getMessage();
    if (inner.getMsgType() == MessageType.MsgReadIndex && isLeader()) {
      inner = requests.onReadIndex(inner);
      if (inner == null) {
        return;
      }
    }
    if (inner.getMsgType() == MessageType.MsgTransferLeader) {
      if (isLeader()) {
        handover.onAccepted(inner);
      } else {
        offers.onOffer(inner);
      }
      return;
    }
    if (readies.overflows(inner)) {
      replica.store().metrics().loops().dropped("log_backlog");
      return;
    }
    failover.step(message, inner);
    if (message.getHibernate() && (isLeader() || failover.supportsLeader())) {
      hibernation.onFlagged(inner);
    } else if (inner.getMsgType() == MessageType.MsgHeartbeatResponse) {
      hibernation.onAwake(inner.getFrom());
    }
    readies.awaitLog();
    MessageType type = inner.getMsgType();
    if (type == MessageType.MsgAppend || type == MessageType.MsgHeartbeat) {
      leaderWatch.onHeard(inner.getFrom());
      lifeCheck.onHeard(inner.getFrom());
      replica.onLeaderCommit(inner.getCommit());
    } else if (replica.isListening()) {
      replica.setListening(reports.onHeard(inner.getFrom()));
      membership.advance();
    }
    if (type != MessageType.MsgAppendResponse || node.hasReady()) {
      host.markDirty(this);
    }
  }

  public void onUnreachable(long storeId) {
    io.rutile.proto.metapb.Peer peer = replica.image().peerOnStore(storeId);
    if (peer != null) {
      lifeCheck.onUnreachable(peer.getId());
      node.reportUnreachable(peer.getId());
    }
  }

  public void awaken() {
    replica.wake();
  }

  /** The placement driver wants commits replicated otherwise. */
  public void onReplicationChanged() {
    groupCommit.follow();
  }

  /** The placement driver may have forgotten what it was told. */
  public void reportAgain() {
    reports.report();
  }

  /** What a recovery has to know of the peer. */
  public PeerReport describe() {
    readies.settle();
    return PeerDescription.of(replica, forced.leads(), admin.epochChanging());
  }

  /** A recovery is over: a leader without a quorum gives up. */
  public void resignForced() {
    forced.resign();
  }

  /** The first campaign after a start, for a region without other voters. */
  public void campaign() {
    node.campaign();
    host.markDirty(this);
  }

  public boolean isLoneVoter() {
    return node.elections().isOnlyVoter();
  }

  /** Proposes what has gathered in this turn and does what the node wants done. */
  public void drive() {
    dirty = false;
    if (destroyed || replica.isFrozen()) {
      return;
    }
    readies.settle();
    leadership.refreshSupport();
    if (replica.isAwaited()) {
      requests.release();
      writes.release(node, replica.image(), host, appliedIndex());
      reads.ask(node, host.turnNanos());
    }
    while (!destroyed && node.hasReady()) {
      readies.handle(node.ready());
      if (replica.isAwaited()) {
        writes.release(node, replica.image(), host, appliedIndex());
      }
    }
    if (leadership.leading()) {
      leadership.onProgress(node, host.turnNanos());
    }
    if (view.hasOldLeader()) {
      view.publish();
    }
    if (replica.isAwaited()) {
      reads.release(appliedIndex(), requests::serve);
      appliedWaits.release();
      hibernation.afterDrive();
      merge.advance();
      replica.setAwaited(
          writes.hasWaiting()
              || !reads.isEmpty()
              || !appliedWaits.isEmpty()
              || admin.holdsBack()
              || merge.awaitsApplied());
    }
    readies.follow(replica.isAwaited());
    timers.arm();
  }

  /** The log holds what the peer waits for. */
  public void onPersisted() {
    readies.settle();
    if (node.hasReady()) {
      host.markDirty(this);
    }
  }

  /** The apply worker has come this far, and there is something about it, or the peer waits. */
  public void onApplied(ApplyResult result) {
    if (destroyed) {
      return;
    }
    boolean ownTermReached =
        replica.appliedTerm() != node.term() && result.appliedTerm() == node.term();
    readies.onResult(result);
    boolean changed = false;
    for (var outcome : result.outcomes()) {
      changed |= outcomes.onApplied(outcome);
      admin.onApplied(outcome);
    }
    if (destroyed) {
      return;
    }
    readies.applied(appliedIndex());
    if (ownTermReached || changed || view.hasOldRange()) {
      view.publish();
    }
    if (replica.isAwaited() || node.hasReady()) {
      host.markDirty(this);
    }
  }

  /** A snapshot has replaced the region's data and the log begins after it: the peer goes on. */
  private void restart(RegionImage restored, long index, long term) {
    replica.restart(restored, index, term);
    merge.onRestored();
    writes.abandonInFlight(regionId());
    view.publish();
    groupCommit.follow();
    register(
        RegionLocalState.newBuilder()
            .setState(PeerState.Normal)
            .setRegion(restored.region())
            .build(),
        SnapshotInstaller.applyState(index, term).getTruncatedState());
  }

  /** What waits for this peer as leader is for another one now. */
  private void refuseAsFollower(RegionErrorException notLeader) {
    groupCommit.onStepDown();
    admin.onStepDown(notLeader);
    reads.failUnconfirmed(notLeader);
  }

  private boolean isQuiet() {
    return !groupCommit.catchesUp()
        && !replica.isRecovering()
        && !membership.isWaiting()
        && leadership.maxTsSynced()
        && !writes.hasWaiting()
        && !admin.hasInFlight();
  }

  /** Whether a received snapshot has yet to become durable in the engine or the log. */
  public boolean isRestoring() {
    return replica.isRestoring();
  }

  /** Whether the peer must stay for now, since it is being absorbed or is restoring a snapshot. */
  public boolean putOffRemoval() {
    return merge.isHandedOver() || snapshots.putOffRemoval();
  }

  /** Ends the peer's life in memory; nobody who waits is left waiting. */
  public void destroy() {
    destroyed = true;
    replica.handle().publish(null);
    roleChange.end();
    writes.failWaiting(RegionErrors.regionNotFound(regionId()));
    writes.abandonInFlight(regionId());
    reads.failAll(RegionErrors.regionNotFound(regionId()));
    admin.onStepDown(RegionErrors.regionNotFound(regionId()));
    appliedWaits.failAll(RegionErrors.regionNotFound(regionId()));
    readies.abandon();
    snapshots.close();
    merge.close();
    maintenance.close();
    failover.close();
    replica.storage().close();
  }

  @Override
  public String toString() {
    return PeerDescription.inWords(replica);
  }

  /** The store closes: all that waits fails, reads before writes, which may still take effect. */
  public void shutDown() {
    replica.handle().publish(null);
    writes.failWaiting(RegionErrors.closing());
    writes.abandonInFlight(regionId());
    reads.failAll(RegionErrors.closing());
    admin.onStepDown(RegionErrors.closing());
    appliedWaits.failAll(RegionErrors.closing());
    leadership.end();
  }
}
