package io.rutile.store.loop;

import io.rutile.base.clock.Ticker;
import io.rutile.base.error.CorruptionException;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.region.RegionErrors;
import io.rutile.store.agent.Agent;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.apply.ApplyCommand;
import io.rutile.store.apply.ApplyResult;
import io.rutile.store.peer.Peer;
import io.rutile.store.peer.admin.Splits;
import io.rutile.store.peer.api.LogAppend;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.api.PeerSlot;
import io.rutile.store.peer.api.PeerStart;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.region.RegionImage;
import io.rutile.store.snapshot.SnapshotFiles;
import io.rutile.store.snapshot.SnapshotRegistry;
import io.rutile.store.snapshot.SnapshotSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.agrona.collections.Long2ObjectHashMap;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;

/**
 * The event loop that owns and drives a share of the store's peers, like one of TiKV's raftstore
 * threads.
 *
 * <p>Each iteration handles commands, runs the ticks that are due, and processes the Readys of
 * every dirty peer (one that has had input). It then sends the messages, hands all new entries to
 * the {@link LoopLog}, and passes committed entries to the apply workers. So one fsync normally
 * serves all regions of an iteration. With a log writer, only votes and acknowledgments wait for
 * the disk.
 *
 * <p>Owned by: the thread that is running it. Other threads use {@link #mailbox()}.
 */
public final class StoreLoop implements Agent, PeerHost {
  private final int index;
  private final StoreContext store;
  private final LoopLinks links;
  private final Mailbox<StoreCommand> mailbox =
      new Mailbox<>(StoreCommand::entryBytes, StoreCommand::messageCount);
  private final Long2ObjectHashMap<Peer> peers = new Long2ObjectHashMap<>(8, 0.65f, false);
  private final LongHashSet removing = new LongHashSet();
  private final Map<Long, StoreCommand.CreatePeer> createAfterRemoval = new HashMap<>();
  private final PendingMergeSources mergeSources;
  private final MessageFilter filter;
  private final SnapshotOverlaps overlaps = new SnapshotOverlaps();
  private final Ticker ticker;
  private List<Peer> dirty = new ArrayList<>();
  private List<Peer> driving = new ArrayList<>();
  private final Outbound outbound;
  private final LoopLog log;
  private final ShutdownDrain shutdownDrain;
  private final PeerScheduler scheduler;
  private @Nullable Peer current;
  private volatile List<Long> boundOnlyByStoreLiveness = List.of();
  private boolean manyPeersDirty;
  private long iterationNanos;

  public StoreLoop(int index, StoreContext store, LoopLinks links) {
    this.index = index;
    this.store = store;
    this.links = links;
    this.filter = new MessageFilter(store, this);
    this.mergeSources = new PendingMergeSources(store, this, peers);
    this.outbound = new Outbound(index, links.transport(), store.metrics().messages());
    this.log = new LoopLog(this, store, links);
    this.scheduler = new PeerScheduler(store, peers.values(), this::visit);
    this.shutdownDrain = new ShutdownDrain(scheduler);
    this.ticker = new Ticker(store.clock(), store.config().election().baseTick());
    this.iterationNanos = store.clock().monotonicNanos();
  }

  @Override
  public String name() {
    return "store-loop-" + index;
  }

  @Override
  public Mailbox<StoreCommand> mailbox() {
    return mailbox;
  }

  @Override
  public long nextRunNanos() {
    return dirty.isEmpty() && !log.hasWritten()
        ? Math.min(ticker.nextNanos(), scheduler.nextNanos())
        : iterationNanos;
  }

  /** Loads an existing peer. Other threads may call this only before the first iteration. */
  Peer load(PeerStart start) {
    Peer peer = newPeer(start);
    peers.put(peer.regionId(), peer);
    if (peer.isOnlyVoter()) {
      peer.campaign();
    }
    return peer;
  }

  private Peer newPeer(PeerStart start) {
    Peer peer = new Slot(start).peer;
    peer.start(start);
    return peer;
  }

  /** Runs one iteration, and adds the current peer's state to any unexpected exception. */
  @Override
  public boolean runOnce() {
    current = null;
    try {
      return runIteration();
    } catch (CorruptionException e) {
      throw e; // The message already identifies the corrupt data.
    } catch (RuntimeException e) {
      Peer failedPeer = current;
      throw failedPeer == null
          ? e
          : new IllegalStateException(failedPeer + ": " + e.getMessage(), e);
    }
  }

  private boolean runIteration() {
    iterationNanos = store.clock().monotonicNanos();
    List<LogAppend> written = log.takeWritten();
    onPersisted(written);
    int handled = written.size();
    int limit = store.config().pools().messagesPerTick();
    StoreCommand command = mailbox.poll();
    while (command != null) {
      handle(command);
      handled += Math.max(1, command.messageCount());
      command = handled < limit ? mailbox.poll() : null;
    }
    boolean ticked = ticker.tryTick();
    if (ticked) {
      tick();
    }
    boolean visited = scheduler.run(iterationNanos, handled >= limit);
    boolean worked = handled > 0 || ticked || visited || !dirty.isEmpty();
    manyPeersDirty = dirty.size() >= store.config().pools().crowd();
    if (!dirty.isEmpty()) {
      store.metrics().loops().recordPeersProcessed(dirty.size());
    }
    long startNanos = store.clock().monotonicNanos();
    drive();
    if (worked) {
      long endNanos = store.clock().monotonicNanos();
      store.metrics().recordReadyDuration(endNanos - startNanos);
      store.metrics().recordStoreIteration(endNanos - iterationNanos);
    }
    return worked;
  }

  private void visit(Peer peer, Consumer<Peer> action) {
    if (!peer.isDestroyed()) {
      current = peer;
      action.accept(peer);
    }
  }

  private void tick() {
    current = null;
    scheduler.tick();
    mergeSources.retry();
    shutdownDrain.tick();
    links.onTick().accept(index);
  }

  private void drive() {
    while (!dirty.isEmpty()) {
      List<Peer> round = dirty;
      dirty = driving;
      driving = round;
      for (Peer peer : round) {
        current = peer;
        peer.drive();
      }
      round.clear();
    }
    current = null;
    outbound.flush();
    log.flush();
    shutdownDrain.checkDone();
  }

  private void handle(StoreCommand command) {
    switch (command) {
      case PeerCommand forPeer -> {
        Peer peer = peers.get(forPeer.regionId());
        current = peer;
        if (peer == null) {
          forPeer.fail(RegionErrors.regionNotFound(forPeer.regionId()));
        } else {
          peer.onCommand(forPeer);
        }
      }
      case StoreCommand.Messages frame -> frame.messages().forEach(this::onMessage);
      case StoreCommand.Persisted persisted -> {
        log.onPersisted();
        onPersisted(persisted.appends());
      }
      case StoreCommand.Applied applied -> onApplied(applied.results());
      case StoreCommand.CreatePeer creation -> createPeer(creation.region(), creation.campaign());
      case StoreCommand.ForAllPeers event -> scheduler.handle(event);
      case StoreCommand.CatchUp catchUp -> mergeSources.add(catchUp);
      case StoreCommand.RangeYielded yielded -> {
        SnapshotOverlaps.PendingSnapshot pending = overlaps.onResponse(yielded);
        if (pending != null) {
          onOverlapsResolved(pending);
        }
      }
      case StoreCommand.ReloadPeer reload -> reload(reload);
      case StoreCommand.ReportPeers query ->
          RecoveryPlanExecutor.reportPeers(peers.values(), query);
      case StoreCommand.CreateRegion request -> {
        long id = request.region().getId();
        boolean isIdFree = !peers.containsKey(id) && !removing.contains(id);
        RecoveredRegions.create(store, request, isIdFree, mailbox);
      }
      case StoreCommand.DrainLeaders request ->
          shutdownDrain.begin(request.spread(), request.done());
      case StoreCommand.Removed removed -> onRemoved(removed.regionId());
    }
  }

  private void onRemoved(long regionId) {
    removing.remove(regionId);
    store.directory().endUnload(regionId);
    StoreCommand.CreatePeer creation = createAfterRemoval.remove(regionId);
    if (creation != null) {
      handle(creation);
    }
  }

  private void onMessage(RaftMessage message) {
    RaftMessage precheckResponse = SnapshotAdmission.handlePrecheck(message, store);
    if (precheckResponse != null) {
      send(precheckResponse);
      return;
    }
    long regionId = message.getRegionId();
    Peer peer = peers.get(regionId);
    current = peer;
    MessageFilter.Action action =
        removing.contains(regionId) ? MessageFilter.Action.DROP : filter.classify(peer, message);
    if (action != MessageFilter.Action.STEP
        && action != MessageFilter.Action.OVERLAPS
        && message.getMessage().getMsgType() == MessageType.MsgSnapshot) {
      dropSnapshot(message);
    }
    switch (action) {
      case STEP -> step(peer, message);
      case CREATE -> step(createUninitialized(message), message);
      case OVERLAPS -> {
        if (peer != null) {
          resolveOverlaps(peer, message);
        }
      }
      case MERGED -> {
        if (peer != null) {
          peer.onMergedElsewhere(message.getMergeTarget());
        }
      }
      case DESTROY -> {
        if (peer != null) {
          destroy(peer, message.getRegionEpoch().getVersion() == peer.image().version());
        }
      }
      case SENDER_STALE -> filter.repliesToStaleSender(peer, message).forEach(this::send);
      case DROP ->
          store
              .metrics()
              .loops()
              .recordDroppedMessage(peer == null ? "region_nonexistent" : "stale_msg");
    }
  }

  private void step(@Nullable Peer peer, RaftMessage message) {
    if (peer == null) {
      return;
    }
    current = peer;
    peer.onMessage(message);
    if (message.getMessage().getMsgType() == MessageType.MsgSnapshot) {
      peer.drive();
      if (!peer.isRestoring()) {
        peer.setReplacedRegions(List.of());
        store.directory().releaseRange(peer.regionId());
        dropSnapshot(message);
      }
    }
  }

  /** Pauses the peer until the regions that its snapshot overlaps have given up their ranges. */
  private void resolveOverlaps(Peer peer, RaftMessage message) {
    if (overlaps.isWaiting(peer.regionId())) {
      dropSnapshot(message);
      return;
    }
    Region region = SnapshotFiles.dataOf(message.getMessage().getSnapshot()).getRegion();
    List<RegionImage> others = filter.overlapping(peer.regionId(), region);
    // If the overlapping regions were removed meanwhile, the resent snapshot will be accepted.
    if (others.isEmpty()
        || !store.directory().claimRange(new RegionImage(region, peer.image().self()), others)) {
      dropSnapshot(message);
      return;
    }
    peer.freeze(true);
    overlaps.begin(
        peer, message, others, request -> links.loopOf(request.regionId()).offer(request), mailbox);
  }

  private void onOverlapsResolved(SnapshotOverlaps.PendingSnapshot pending) {
    RaftMessage message = pending.message;
    Peer peer = pending.peer;
    Region region = SnapshotFiles.dataOf(message.getMessage().getSnapshot()).getRegion();
    boolean alive = peer.equals(peers.get(peer.regionId()));
    peer.freeze(false);
    if (alive && pending.allYielded() && store.directory().isVacant(peer.image().with(region))) {
      peer.setReplacedRegions(pending.yieldedRegions);
      step(peer, message);
    } else {
      if (alive) {
        store.directory().releaseRange(peer.regionId());
      }
      dropSnapshot(message);
    }
    if (!peer.isRestoring()) {
      for (RegionLocalState yielded : pending.yieldedRegions) {
        long id = yielded.getRegion().getId();
        StoreCommand reload = new StoreCommand.ReloadPeer(id, yielded.getMergeState().getTarget());
        // The reloaded peer reads its log, so wait until the stopped peer's appends are durable.
        links.logWriter().offer(new LogCommand.Barrier(() -> post(id, reload)));
      }
    }
  }

  private void reload(StoreCommand.ReloadPeer reload) {
    long regionId = reload.regionId();
    RegionLocalState state = Objects.requireNonNull(links.peerLoader().readLive(regionId));
    if (LocalRecords.isBeingRemoved(state, store.storeId())) {
      store
          .workers()
          .background(() -> {
            PeerRemoval.writeTombstone(store.engine(), state.getRegion());
            dropLog(regionId);
          });
      return;
    }
    load(links.peerLoader().loadExisting(state, index));
    onRemoved(regionId);
    peers.get(regionId).onMergedElsewhere(reload.mergedInto());
  }

  private void dropSnapshot(RaftMessage message) {
    String key = SnapshotRegistry.keyOf(message.getRegionId(), message.getMessage().getSnapshot());
    store.workers().background(() -> store.snapshotRegistry().discard(key));
  }

  private @Nullable Peer createUninitialized(RaftMessage message) {
    PeerStart start = links.peerLoader().createUninitialized(message, index);
    if (start == null) {
      return null;
    }
    Peer peer = newPeer(start);
    peers.put(peer.regionId(), peer);
    return peer;
  }

  private void onPersisted(List<LogAppend> written) {
    for (LogAppend append : written) {
      for (RaftMessage message : append.onDurable()) {
        outbound.add(message);
      }
      if (append.isAwaited()) {
        // Not null, because a destroyed peer cancels its notifications.
        Peer owner = peers.get(append.regionId());
        current = owner;
        owner.onPersisted();
      }
    }
  }

  private void onApplied(List<ApplyResult> results) {
    for (ApplyResult result : results) {
      Peer peer = find(result.regionId(), result.peerId());
      if (peer != null) {
        current = peer;
        peer.onApplied(result);
      } else {
        Splits.onOrphanedResult(store, this, result);
      }
    }
  }

  private @Nullable Peer find(long regionId, long peerId) {
    Peer peer = peers.get(regionId);
    return peer != null && peer.peerId() == peerId ? peer : null;
  }

  private void createPeer(Region region, boolean campaign) {
    if (removing.contains(region.getId())) { // An earlier peer's log has not been deleted yet.
      createAfterRemoval.put(region.getId(), new StoreCommand.CreatePeer(region, campaign));
      return;
    }
    Peer uninitialized = peers.remove(region.getId());
    if (uninitialized != null) {
      uninitialized.destroy();
    }
    PeerStart start = links.peerLoader().loadAfterSplit(region, index);
    Peer peer = newPeer(start);
    if (uninitialized != null && uninitialized.peerId() == peer.peerId()) {
      peer.inheritEmbargo(uninitialized);
    }
    peers.put(region.getId(), peer);
    store.directory().putRange(null, peer.image());
    store.directory().releaseRange(region.getId());
    store.directory().releaseClaim(region.getId());
    store.observers().forEach(observer -> observer.onRegionChange(region));
    if (campaign || peer.isOnlyVoter()) {
      peer.campaign();
    }
    mergeSources.retry();
    RaftMessage vote = filter.takeEarlyVote(region.getId());
    if (vote != null && !campaign) {
      onMessage(vote);
    }
  }

  @Override
  public long iterationNanos() {
    return iterationNanos;
  }

  @Override
  public void send(RaftMessage message) {
    outbound.add(message);
  }

  @Override
  public void append(LogAppend append) {
    log.add(append);
  }

  @Override
  public long queuedBytes() {
    return mailbox.bytes();
  }

  @Override
  public boolean isApplyBacklogged(long regionId, boolean hasWaited) {
    long share = store.config().log().entryCacheBytes() / links.applies().size();
    return links.applyOf(regionId).bytes() > (hasWaited ? share : share / 2);
  }

  @Override
  public void apply(ApplyCommand command) {
    links.applyOf(command.regionId()).offerWithoutWakeup(command);
  }

  @Override
  public void compactLog(long regionId, long firstKeptIndex) {
    links.compactLog().accept(new LogCommand.Compact(regionId, firstKeptIndex));
  }

  @Override
  public void post(long regionId, StoreCommand command) {
    links.loopOf(regionId).offer(command);
  }

  @Override
  public boolean hasManyDirtyPeers() {
    return manyPeersDirty;
  }

  @Override
  public void sendSnapshot(RaftMessage head, SnapshotSource source, Consumer<Boolean> done) {
    links.transport().sendSnapshot(head, source, done);
  }

  private void destroy(Peer peer, boolean rangeIsCurrent) {
    if (!peer.deferRemoval()) {
      PeerRemoval.DataPolicy policy = PeerRemoval.dataPolicy(store, peer, rangeIsCurrent);
      unloadAndRemove(peer, PeerRemoval.prepare(store, peer.image(), policy));
    }
  }

  /**
   * Unloads the peer at once. {@code writeTombstone} runs in the background once the peer's
   * committed entries are applied, and then the peer's log is deleted.
   */
  private void unloadAndRemove(Peer peer, Runnable writeTombstone) {
    log.dropPending(peer.regionId());
    stop(peer, removalTask(peer, writeTombstone));
  }

  private Runnable removalTask(Peer peer, Runnable writeTombstone) {
    long regionId = peer.regionId();
    Runnable task =
        () -> {
          writeTombstone.run();
          dropLog(regionId);
        };
    return () -> store.workers().background(task);
  }

  @Override
  public void dropLog(long regionId) {
    links
        .logWriter()
        .offer(
            new LogCommand.Remove(
                regionId, () -> links.loopOf(regionId).offer(new StoreCommand.Removed(regionId))));
  }

  private void stop(Peer peer, Runnable done) {
    long regionId = peer.regionId();
    RegionImage image = peer.image();
    peer.destroy();
    peers.remove(regionId);
    removing.add(regionId);
    if (image.initialized()) {
      store.directory().removeRange(image);
    }
    store.directory().releaseRange(regionId);
    store.directory().remove(peer.handle());
    store.observers().forEach(observer -> observer.onRegionRemoved(image.region()));
    apply(new ApplyCommand.Remove(regionId, peer.peerId(), done));
  }

  /**
   * Returns this loop's peers that belong in the {@link StopRecord}; empty until the loop has
   * closed. Thread-safe.
   */
  List<Long> peersBoundOnlyByStoreLiveness() {
    return boundOnlyByStoreLiveness;
  }

  @Override
  public void close() {
    peers.values().forEach(Peer::shutDown);
    boundOnlyByStoreLiveness =
        peers.values().stream().filter(Peer::isBoundOnlyByStoreLiveness).map(Peer::peerId).toList();
    StoreCommand command = mailbox.poll();
    while (command != null) {
      if (command instanceof PeerCommand forPeer) {
        forPeer.fail(RegionErrors.closing());
      }
      command = mailbox.poll();
    }
  }

  private final class Slot extends PeerSlot {
    private final Peer peer;

    Slot(PeerStart start) {
      this.peer = new Peer(store, StoreLoop.this, this, start);
    }

    @Override
    protected void enqueue() {
      dirty.add(peer);
    }

    @Override
    public void requestTick() {
      scheduler.requestTick(peer);
    }

    @Override
    public void requestFailover() {
      scheduler.requestFailover(peer, iterationNanos);
    }

    @Override
    public void destroy() {
      StoreLoop.this.destroy(peer, !peer.image().isMember(peer.peerId()));
    }

    @Override
    public void destroyForRecovery() {
      if (!peer.deferRemoval()) {
        Runnable writeTombstone =
            PeerRemoval.prepare(store, peer.image(), PeerRemoval.DataPolicy.KEEP_WITH_LOG);
        // The removal reads the log, so it must wait for the writes in flight.
        LogCommand barrier = new LogCommand.Barrier(removalTask(peer, writeTombstone));
        log.dropPending(peer.regionId());
        stop(peer, () -> links.logWriter().offer(barrier));
      }
    }

    /**
     * The log is deleted only after the merge target's write, which took over the data, is synced.
     */
    @Override
    public void destroyMergedSource() {
      unloadAndRemove(peer, store.engine()::sync);
    }

    @Override
    public void yieldRange(Runnable done) {
      store.directory().beginUnload(peer.image());
      stop(peer, done);
    }
  }
}
