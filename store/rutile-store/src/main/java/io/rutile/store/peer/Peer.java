package io.rutile.store.peer;

import io.rutile.base.text.Texts;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.core.RaftStatus;
import io.rutile.raft.core.ReadState;
import io.rutile.raft.core.Ready;
import io.rutile.raft.log.RaftInvariantException;
import io.rutile.region.RegionErrors;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.apply.ApplyResult;
import io.rutile.store.peer.admin.AdminCommands;
import io.rutile.store.peer.api.LogAppend;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.api.PeerSlot;
import io.rutile.store.peer.api.PeerStart;
import io.rutile.store.peer.api.PeriodicSchedule;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.peer.leadership.Failover;
import io.rutile.store.peer.leadership.Leadership;
import io.rutile.store.peer.log.PeerLog;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.peer.repair.Repair;
import io.rutile.store.peer.request.PeerRequests;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.settings.RaftstoreConfig;
import java.time.Duration;
import java.util.List;

/**
 * One replica of one region. It routes commands, messages and ticks to its five components (log,
 * leadership, requests, admin and repair), and drives its Raft node. See {@code
 * docs/internals/peer.md}. Owned by: the store loop of its region.
 *
 * <p>Most inputs only change state and mark the peer dirty. At the end of the loop iteration,
 * {@link #drive} proposes the queued requests and handles the node's Readys.
 *
 * <p>Each component may call only the components listed before it. This class forwards events in
 * the other direction, such as a role change or a restored snapshot.
 */
public final class Peer {
  private final PeerLog log;
  private final Leadership leadership;
  private final PeerRequests requests;
  private final AdminCommands admin;
  private final Repair repair;

  private final Replica replica;
  private final RaftNode node;
  private final PeerSlot slot;
  private final Hibernation hibernation;
  private final PeriodicSchedule periods;
  private RaftstoreConfig config;
  private boolean tickRequested;
  private boolean destroyed;

  public Peer(StoreContext store, PeerHost host, PeerSlot slot, PeerStart start) {
    this.log = new PeerLog(store, host, slot, start);
    this.replica = log.replica();
    this.leadership = new Leadership(log, start.mayBeBoundByLease(store));
    this.requests = new PeerRequests(replica, leadership);
    this.admin = new AdminCommands(log, leadership, requests, start.state());
    this.repair = new Repair(log, leadership, admin);
    this.node = replica.node();
    this.slot = slot;
    this.hibernation = new Hibernation(replica, leadership, requests, admin.confChanges());
    this.periods = new PeriodicSchedule(replica.regionId(), host.iterationNanos());
    this.config = store.config();
  }

  /** Starts the ticks, and makes the peer known to its apply worker and to readers. */
  public void start(PeerStart start) {
    requestTick();
    log.start(start);
    leadership.publishView();
  }

  /** Whether no lease relies on this peer once its store's liveness promises have expired. */
  public boolean isBoundOnlyByStoreLiveness() {
    return leadership.failover().isBoundOnlyByStoreLiveness();
  }

  /**
   * Shortens the time for which this restarted peer withholds its vote. Called after {@link
   * #start}, if {@link #isBoundOnlyByStoreLiveness} was true when the store stopped.
   */
  public void shortenRestartEmbargo(PeerStart start, Duration promise) {
    boolean wasLastLeader = start.raftState().getHardState().getVote() == peerId();
    leadership.failover().shortenRestartEmbargo(promise, wasLastLeader);
  }

  public RegionImage image() {
    return replica.image();
  }

  public RegionHandle handle() {
    return replica.handle();
  }

  public long regionId() {
    return replica.regionId();
  }

  public long peerId() {
    return replica.peerId();
  }

  public long applyLag() {
    return replica.applyLag();
  }

  public boolean isLeader() {
    return leadership.isLeading();
  }

  public boolean isOnlyVoter() {
    return node.elections().isOnlyVoter();
  }

  public boolean isDestroyed() {
    return destroyed;
  }

  /** Whether an accepted snapshot has yet to become durable in the engine or the log. */
  public boolean isRestoring() {
    return replica.isRestoring();
  }

  public boolean isFrozen() {
    return slot.isFrozen();
  }

  public void freeze(boolean frozen) {
    slot.freeze(frozen);
  }

  // Commands and messages.

  public void onCommand(PeerCommand command) {
    pollProgress();
    switch (command) {
      case PeerCommand.Write write -> requests.write(write.request());
      case PeerCommand.Read read -> requests.read(read.request());
      case PeerCommand.AwaitApplied request -> requests.awaitApplied(request);
      case PeerCommand.EntriesFetched fetched -> log.onFetched(fetched, this::drive);
      case PeerCommand.ForLog forLog -> log.handle(forLog);
      case PeerCommand.ForLeadership forLeadership -> leadership.handle(forLeadership);
      case PeerCommand.ForAdmin forAdmin -> admin.handle(forAdmin);
      case PeerCommand.ForRepair forRepair -> repair.handle(forRepair);
      case PeerCommand.Evacuate _ -> {
        if (node.isLeader()) {
          leadership.transfer().evacuate();
        } else {
          requests.completeStalledRequests();
        }
      }
    }
  }

  /** Handles a message that {@code MessageFilter} has let through. */
  public void onMessage(RaftMessage envelope) {
    if (slot.isFrozen()) {
      return;
    }
    pollProgress();
    leadership.disks().onMessage(envelope);
    replica.messenger().recordSender(envelope);
    if (envelope.hasExtraMsg()) {
      onExtraMessage(envelope);
      return;
    }
    Message message = envelope.getMessage();
    if (message.getMsgType() == MessageType.MsgReadIndex && isLeader()) {
      message = requests.onReadIndex(message);
      if (message == null) {
        return;
      }
    }
    if (message.getMsgType() == MessageType.MsgTransferLeader) {
      leadership.onTransferMessage(message);
    } else if (log.isOverBacklog(message)) {
      replica.store().metrics().loops().recordDroppedMessage("log_backlog");
    } else {
      step(envelope, message);
    }
  }

  private void step(RaftMessage envelope, Message message) {
    MessageType type = message.getMsgType();
    try {
      leadership.failover().step(envelope, message);
    } catch (RaftInvariantException e) {
      // A heartbeat carries no commit index above what the follower has acknowledged.
      throw type == MessageType.MsgHeartbeat && message.getCommit() > node.lastIndex()
          ? new OutdatedDataException(replica.store().storeId(), regionId(), e)
          : e;
    }
    if (envelope.getHibernate() && (isLeader() || leadership.failover().supportsLeader())) {
      hibernation.onFlagged(message);
    } else if (type == MessageType.MsgHeartbeatResponse) {
      hibernation.onAwake(message.getFrom());
    }
    log.awaitLog();
    if (type == MessageType.MsgAppend || type == MessageType.MsgHeartbeat) {
      repair.onLeaderMessage(message.getFrom());
      leadership.watchdog().onMessageFrom(message.getFrom());
      log.onLeaderCommit(message.getCommit());
    } else {
      leadership.heartbeat().onMessageFrom(message.getFrom());
      admin.confChanges().advance();
    }
    if (type != MessageType.MsgAppendResponse || node.hasReady()) {
      slot.markDirty();
    }
  }

  /** Handles a message that is not part of Raft. Any may be lost, and unknown types are ignored. */
  private void onExtraMessage(RaftMessage envelope) {
    ExtraMessage extra = envelope.getExtraMsg();
    long from = envelope.getFromPeer().getId();
    switch (extra.getType()) {
      case MsgWantRollbackMerge ->
          admin
              .merge()
              .onWantRollback(envelope.getFromPeer(), extra.getIndex(), !extra.getWaitData());
      case MsgHibernateRequest -> hibernation.onRequest(from, extra.getIndex());
      case MsgHibernateResponse -> hibernation.onResponse(from, extra.getIndex());
      case MsgRegionWakeUp -> replica.wake();
      case MsgSnapGenPrecheckResponse ->
          log.onSnapshotPrecheck(from, extra.getSnapGenPrecheckPassed());
      case MsgCheckStalePeerResponse -> {
        leadership.watchdog().onMessageFrom(from);
        repair.onExtraMessage(envelope);
      }
      default -> repair.onExtraMessage(envelope);
    }
  }

  // The Ready cycle.

  /**
   * Proposes the queued requests, handles the node's Readys, and completes the requests that have
   * been applied.
   */
  public void drive() {
    slot.clearDirty();
    if (destroyed || slot.isFrozen()) {
      return;
    }
    pollProgress();
    leadership.lease().refresh();
    if (leadership.lease().isSuspended()) {
      requests.rejectQueued();
      leadership.notifySuspended();
    }
    if (slot.isAwaited()) {
      requests.submit();
    }
    while (!destroyed && node.hasReady()) {
      handleReady(node.ready());
      if (slot.isAwaited()) {
        requests.submitWrites();
      }
    }
    leadership.lease().onProgress();
    if (leadership.viewHasOldLeader()) {
      leadership.publishView();
    }
    if (slot.isAwaited()) {
      requests.completeApplied();
      hibernation.afterDrive();
      admin.merge().advance();
      slot.setAwaited(requests.isWaiting() || admin.merge().isWaitingForApply());
    }
    log.subscribe(slot.isAwaited());
    requestTick();
  }

  private void handleReady(Ready ready) {
    replica.store().metrics().loops().recordReady(ready);
    if (ready.heartbeatRound() > 0) {
      leadership.lease().onRoundSent(ready.heartbeatRound());
    }
    if (ready.softState() != null || leadership.isNewlyElected()) {
      onRoleChanged();
    }
    for (Message message : ready.messages()) {
      RaftMessage.Builder envelope = replica.messenger().address(message);
      if (envelope != null && !leadership.lease().shouldDrop(message)) {
        leadership.lease().stamp(envelope);
        log.send(envelope.setHibernate(hibernation.shouldSetFlag(message)).build());
      }
    }
    log.persist(ready);
    List<Entry> committed = ready.committedEntries();
    if (!committed.isEmpty()) {
      log.apply(committed, requests.onCommitted(committed));
    }
    for (ReadState read : ready.readStates()) {
      requests.onReadState(read);
    }
  }

  private void onRoleChanged() {
    if (leadership.isDeposed()) {
      boolean wasCovered = leadership.lease().isCovered();
      leadership.becomeFollower();
      requests.onStepDown();
      leadership.notifyObservers();
      if (wasCovered && node.leaderId() == 0) {
        // The former followers withhold their votes until this peer campaigns.
        slot.requestFailover();
      }
    }
    if (leadership.isNewlyElected()) {
      leadership.becomeLeader();
    }
    leadership.publishView();
    requests.onLeaderChanged();
  }

  /**
   * Picks up the progress of the log writer and the apply worker. Most of that progress needs no
   * reaction, so they notify a peer only if it is waiting, and otherwise the peer polls whenever it
   * has other work.
   */
  private void pollProgress() {
    for (LogAppend durable = log.pollDurable(); durable != null; durable = log.pollDurable()) {
      Snapshot snapshot = durable.snapshot();
      if (snapshot != null) {
        log.restore(snapshot);
        admin.merge().onRestored();
        requests.abandonWrites();
        leadership.publishView();
        leadership.drMode().refresh();
      }
      requests.onPersisted(durable);
      log.onPersisted(durable);
    }
    if (log.pollApplied()) {
      requests.onApplied();
    }
  }

  /** Called when an append that the peer waits for is durable. */
  public void onPersisted() {
    pollProgress();
    if (node.hasReady()) {
      slot.markDirty();
    }
  }

  /** Called with an apply result that the peer waits for, or that needs its attention. */
  public void onApplied(ApplyResult result) {
    if (destroyed) {
      return;
    }
    boolean appliedCurrentTerm =
        replica.appliedTerm() != node.term() && result.appliedTerm() == node.term();
    log.onResult(result);
    boolean changed = false;
    for (AdminOutcome outcome : result.outcomes()) {
      RegionImage before = replica.image();
      changed |= log.onOutcome(outcome);
      if (outcome instanceof AdminOutcome.HashReceived hash) {
        repair.onVerifyHash(hash);
      }
      admin.onApplied(outcome, before);
    }
    if (destroyed) {
      return;
    }
    log.advanceApplied(replica.appliedIndex());
    requests.onApplied();
    if (appliedCurrentTerm || changed || leadership.viewHasOldRange()) {
      leadership.publishView();
    }
    if (slot.isAwaited() || node.hasReady()) {
      slot.markDirty();
    }
  }

  // Ticks.

  /**
   * Requests one tick, unless the peer hibernates with nothing pending. Called after anything that
   * may wake the peer.
   */
  private void requestTick() {
    if (!tickRequested
        && (!node.isQuiesced()
            || replica.appliedIndex() < node.commitIndex()
            || admin.merge().needsTicks()
            || leadership.watchdog().isWaiting()
            || admin.loadSplitter().isSampling())) {
      tickRequested = true;
      slot.requestTick();
    }
  }

  public void tick() {
    pollProgress();
    admin.merge().tick();
    if (!slot.isFrozen()) {
      leadership.watchdog().tick();
      if (node.isQuiesced()) {
        tickHibernated();
      } else {
        tickAwake();
      }
    }
    tickRequested = false;
    requestTick();
  }

  /** Runs the periodic work of a hibernated peer, which gets no ticks. */
  public void patrol() {
    requestTick();
    if (!tickRequested && !slot.isFrozen()) {
      tickHibernated();
      requestTick();
    }
  }

  private void tickAwake() {
    beginTick();
    hibernation.tick();
    leadership.failover().beforeRaftTick();
    node.tick();
    repair.tick();
    admin.loadSplitter().tick();
    leadership.drMode().tick();
    requests.tick();
    sendHeartbeatIfDue();
    admin.tick(periods);
    log.tick(periods);
    leadership.retryMaxTs();
    if (node.isLeader() || node.hasReady() || slot.isAwaited()) {
      slot.markDirty();
    }
  }

  private void tickHibernated() {
    beginTick();
    sendHeartbeatIfDue();
    log.tickHibernated();
    admin.tickHibernated(periods);
    if (node.isLeader() || admin.loadSplitter().isSampling()) {
      admin.loadSplitter().tick();
      hibernation.wakeIfBusy();
    } else {
      leadership.watchdog().checkLeader(periods.isDue(config.peers().staleCheck()));
    }
  }

  /** Picks up the current time, and changes to the settings and to the region's members. */
  private void beginTick() {
    periods.advanceTo(replica.host().iterationNanos());
    handle().publishHibernating(node.isQuiesced() && replica.appliedIndex() >= node.commitIndex());
    leadership.failover().tick();
    if (config != replica.store().config()) {
      config = replica.store().config();
      log.reloadConfig();
      leadership.lease().reloadConfig();
    }
  }

  private void sendHeartbeatIfDue() {
    if (node.isLeader() && periods.isDue(config.heartbeat().region())) {
      leadership.heartbeat().report();
    }
  }

  // Store-wide events.

  /**
   * Starts an election now. Used for a sole voter, a new split region whose parent this store led,
   * and a region that unsafe recovery has created.
   */
  public void campaign() {
    node.campaign();
    slot.markDirty();
  }

  /**
   * Reacts to a change of store liveness, or to the loss of leadership, that happened at {@code
   * changedNanos}. Returns the time at which to call {@link #attemptFailover}.
   */
  public long scheduleFailover(long changedNanos) {
    return leadership.failover().schedule(changedNanos, requests.hasWritesInFlight());
  }

  /** Campaigns if the region still needs it. Returns when to retry, or {@link Failover#NEVER}. */
  public long attemptFailover() {
    long next = leadership.failover().attempt();
    if (next == Failover.NEVER
        && requests.hasWritesInFlight()
        && leadership.failover().isCutOffFromLeader()) {
      // Failing a write releases its latches and memory locks, although it may still commit. So
      // this term must be over for readers first: only a new leader waits for the whole log.
      node.elections().stepDown();
      onRoleChanged();
      slot.markDirty();
      requests.abandonWrites();
    }
    return next;
  }

  public boolean hasHadLeader() {
    return leadership.failover().hasHadLeader();
  }

  public boolean isElecting() {
    return leadership.failover().isElecting();
  }

  /**
   * Whether this is a hibernated leader. Such a leader can handle a liveness change late, because
   * no client is waiting, and its lease ends with its store's liveness anyway.
   */
  public boolean isHibernatedLeader() {
    return isLeader() && node.isQuiesced();
  }

  public void onUnreachable(long storeId) {
    var member = replica.image().peerOnStore(storeId);
    if (member != null) {
      leadership.watchdog().onUnreachable(member.getId());
      node.reportUnreachable(member.getId());
    }
  }

  public void awaken() {
    replica.wake();
  }

  /** Applies a change of the DR auto-sync state. */
  public void onReplicationChanged() {
    leadership.drMode().refresh();
  }

  /** Sends a region heartbeat now, since PD may have lost the last one. */
  public void sendHeartbeat() {
    leadership.heartbeat().report();
  }

  /** Describes the peer to PD's unsafe recovery. */
  public PeerReport toPeerReport() {
    pollProgress();
    return repair.report();
  }

  public void exitForceLeader() {
    repair.exitForceLeader();
  }

  // Splits, merges and removal.

  /**
   * Takes over the obligation not to vote from the uninitialized peer that this peer replaces after
   * a split.
   */
  public void inheritEmbargo(Peer uninitialized) {
    leadership.failover().inheritEmbargo(uninitialized.leadership.failover());
  }

  /**
   * Applies this merge source's log through PrepareMerge and then stops the peer, as the target
   * requested.
   */
  public void catchUp(StoreCommand.CatchUp request) {
    pollProgress();
    admin.merge().onCatchUp(request);
    slot.markAwaited();
  }

  /** Called when another store reports that the region was merged into {@code target}. */
  public void onMergedElsewhere(Region target) {
    admin.merge().onMergedElsewhere(target);
    requestTick();
  }

  /** Tells the next snapshot which regions it replaces. Their peers are already unloaded. */
  public void setReplacedRegions(List<RegionLocalState> regions) {
    log.setReplacedRegions(regions);
  }

  /** Whether removal must wait, because the peer is being merged or is restoring a snapshot. */
  public boolean deferRemoval() {
    return admin.merge().isHandedOver() || log.deferRemoval();
  }

  /** Stops the peer and fails its pending requests. The store loop is responsible for its data. */
  public void destroy() {
    destroyed = true;
    handle().publish(null);
    if (isLeader()) {
      leadership.resign();
      leadership.notifyObservers();
    }
    requests.failAll(RegionErrors.regionNotFound(regionId()));
    log.close();
    admin.merge().close();
    repair.close();
    leadership.failover().close();
  }

  /** Fails all requests, since the store is closing. Proposed writes may still take effect. */
  public void shutDown() {
    handle().publish(null);
    requests.failAll(RegionErrors.closing());
    leadership.resign();
  }

  @Override
  public String toString() {
    RaftStatus status = node.status();
    return Texts.format(
        "%s, %s of term %d in state %s, last index %d, persisted %d, committed %d, applied %d",
        replica.image(),
        status.role(),
        status.term(),
        replica.state(),
        status.lastIndex(),
        status.persisted(),
        status.commit(),
        replica.appliedIndex());
  }
}
