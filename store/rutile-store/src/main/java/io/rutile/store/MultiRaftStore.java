package io.rutile.store;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.config.ConfigRecords;
import io.rutile.base.error.Async;
import io.rutile.engine.api.CachedRows;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.region.Applied;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.RowCacheReader;
import io.rutile.region.WriteBatchData;
import io.rutile.region.observe.RegionObserver;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.apply.EntryEncoder;
import io.rutile.store.apply.WriteFlags;
import io.rutile.store.disk.RegionChangeGate;
import io.rutile.store.disk.StoreHealth;
import io.rutile.store.heal.HashComparison;
import io.rutile.store.heal.Quarantine;
import io.rutile.store.heal.Scrubber;
import io.rutile.store.liveness.StoreLiveness;
import io.rutile.store.loop.StoreAgents;
import io.rutile.store.peer.api.AppendAdmission;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.ReadRequest;
import io.rutile.store.peer.api.RequestChecks;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.peer.api.WriteRequest;
import io.rutile.store.read.ReadProgress;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionBuckets;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.RegionSpread;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.snapshot.SnapshotSink;
import io.rutile.store.snapshot.SnapshotThrottle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The implementation of {@link Store}. Turns calls into commands for the store loop (the raftstore
 * thread) that owns the region, and serves lease reads on the caller's thread. Thread-safe.
 */
final class MultiRaftStore implements Store {
  /** Extra mailbox capacity per region, for when all regions wake up or hold elections at once. */
  private static final long QUEUED_MESSAGES_PER_REGION = 4;

  private final StoreContext store;
  private final StoreAgents agents;

  /** The admission control for incoming appends, one for each store loop. */
  private final List<AppendAdmission> admissions;

  private final long clusterId;
  private final ReadProgress readProgress;
  private final LocalReads localReads;

  MultiRaftStore(
      StoreContext store, StoreAgents agents, long clusterId, @Nullable CachedRows rowCache) {
    this.store = store;
    this.agents = agents;
    this.admissions = agents.loops().stream().map(_ -> new AppendAdmission(store.clock())).toList();
    this.clusterId = clusterId;
    this.localReads = new LocalReads(store, rowCache);
    this.readProgress = new ReadProgress(store.directory());
  }

  @Override
  public long storeId() {
    return store.storeId();
  }

  @Override
  public long clusterId() {
    return clusterId;
  }

  @Override
  public CompletionStage<RegionSnapshot> snapshot(RegionContext context, ReadGuard guard) {
    RegionErrorException wrongStore = RequestChecks.checkStore(context.proto(), store.storeId());
    if (wrongStore != null) {
      return CompletableFuture.failedFuture(wrongStore);
    }
    RegionHandle handle = store.directory().handle(context.regionId());
    if (handle == null) {
      return CompletableFuture.failedFuture(RegionErrors.regionNotFound(context.regionId()));
    }
    long startNanos = now();
    RegionSnapshot local = localReads.snapshot(handle, context, guard, startNanos);
    boolean stale = guard instanceof ReadGuard.Stale;
    if (stale) {
      store.metrics().reads().recordStaleRead(local != null);
    }
    if (local != null) {
      return CompletableFuture.completedFuture(local);
    }
    ReadView view = handle.view();
    store.metrics().reads().recordRejected(LocalReads.rejectReason(view, context, stale));
    boolean isFollowerRead =
        !stale && view != null && !view.leader() && context.proto().getReplicaRead();
    if (isFollowerRead) {
      store.metrics().reads().recordFollowerReadReceived();
    }
    CompletableFuture<RegionSnapshot> done = new CompletableFuture<>();
    Mailbox<StoreCommand> loop = agents.loop(handle);
    if (rejectIfUnavailable(loop, done)) {
      return done;
    }
    Async.whenComplete(
        done,
        (snapshot, failure) -> {
          store.metrics().recordLoopRead(now() - startNanos, failure);
          if (isFollowerRead && failure == null) {
            store.metrics().reads().recordFollowerReadServed();
          }
        });
    loop.offer(new PeerCommand.Read(context.regionId(), new ReadRequest(context, guard, done)));
    return done;
  }

  @Override
  public @Nullable RowCacheReader rowCacheReader(RegionContext context) {
    return localReads.rowCacheReader(context);
  }

  @Override
  public @Nullable LeaderRegion findLeaderRegion(byte[] encodedKey) {
    RegionImage image = store.directory().containing(encodedKey);
    RegionHandle handle = image == null ? null : store.directory().handle(image.id());
    ReadView view = handle == null ? null : handle.view();
    if (image == null || view == null || !view.leader()) {
      return null;
    }
    Context context =
        Context.newBuilder()
            .setRegionId(image.id())
            .setRegionEpoch(image.epoch())
            .setPeer(image.self())
            .build();
    return new LeaderRegion(context, new KeyRange(image.start(), image.end()));
  }

  @Override
  public Throwable onReadFailure(long regionId, Throwable failure) {
    if (!store.quarantine().onReadFailure(regionId, failure)) {
      return failure;
    }
    boolean isOnlyReplica =
        region(regionId).filter(status -> status.region().getPeersCount() == 1).isPresent();
    return isOnlyReplica
        ? failure
        : RegionErrors.corruptReplica(regionId, String.valueOf(failure.getMessage()));
  }

  @Override
  public Scrubber scrubber() {
    return agents.scrubber();
  }

  @Override
  public Quarantine quarantine() {
    return store.quarantine();
  }

  @Override
  public boolean needsOldValues(long regionId) {
    for (RegionObserver observer : store.observers()) {
      if (observer.needsOldValues(regionId)) {
        return true;
      }
    }
    return false;
  }

  private long now() {
    return store.clock().monotonicNanos();
  }

  @Override
  public CompletionStage<Applied> propose(
      RegionContext context, WriteBatchData data, Runnable onProposed) {
    RegionErrorException wrongStore = RequestChecks.checkStore(context.proto(), store.storeId());
    if (wrongStore != null) {
      return CompletableFuture.failedFuture(wrongStore);
    }
    RegionHandle handle = store.directory().handle(context.regionId());
    if (handle == null) {
      return CompletableFuture.failedFuture(RegionErrors.regionNotFound(context.regionId()));
    }
    ReadView view = handle.view();
    RegionErrorException outOfRangeError =
        view == null ? null : outOfRangeError(view, context, data.modifies());
    if (outOfRangeError != null) {
      return CompletableFuture.failedFuture(outOfRangeError);
    }
    CompletableFuture<Applied> done = new CompletableFuture<>();
    Mailbox<StoreCommand> loop = agents.loop(handle);
    if (rejectIfUnavailable(loop, done)) {
      return done;
    }
    long arrivedNanos = now();
    byte[] requests = EntryEncoder.requests(data.modifies());
    if (requests.length > store.config().log().entryMaxBytes()) {
      return CompletableFuture.failedFuture(
          RegionErrors.raftEntryTooLarge(context.regionId(), requests.length));
    }
    Async.whenComplete(
        done,
        (applied, failure) ->
            store.metrics().recordWrite(now() - arrivedNanos, data.requests(), failure));
    loop.offer(
        new PeerCommand.Write(
            context.regionId(),
            new WriteRequest(
                context,
                data.diskFull(),
                WriteFlags.of(data.flags()),
                requests,
                data.requests(),
                data.oldValues(),
                false,
                arrivedNanos,
                onProposed,
                done)));
    return done;
  }

  @Override
  public CompletionStage<Applied> ingest(RegionContext context, List<SSTMeta> files) {
    CompletableFuture<Applied> done = new CompletableFuture<>();
    RegionErrorException wrongStore = RequestChecks.checkStore(context.proto(), store.storeId());
    RegionErrorException error =
        wrongStore == null ? store.regionChangeGate().errorIfSuspended() : wrongStore;
    RegionHandle handle = store.directory().handle(context.regionId());
    if (error != null) {
      done.completeExceptionally(error);
    } else if (handle == null) {
      done.completeExceptionally(RegionErrors.regionNotFound(context.regionId()));
    } else if (!rejectIfUnavailable(agents.loop(handle), done)) {
      WriteRequest request =
          new WriteRequest(
              context,
              WriteBatchData.DiskFull.NOT_ALLOWED,
              0,
              EntryEncoder.ingest(files),
              1,
              List.of(),
              true,
              now(),
              () -> {},
              done);
      agents.loop(handle).offer(new PeerCommand.Write(context.regionId(), request));
    }
    return done;
  }

  /**
   * Returns KeyNotInRegion if a key is outside the region. Returns null otherwise, or if the
   * request's epoch version differs.
   */
  private static @Nullable RegionErrorException outOfRangeError(
      ReadView view, RegionContext context, List<Modify> modifies) {
    RegionImage image = view.image();
    if (context.proto().getRegionEpoch().getVersion() != image.version()) {
      return null;
    }
    for (Modify modify : modifies) {
      byte[] key =
          switch (modify) {
            case Modify.Put put -> put.key();
            case Modify.Delete delete -> delete.key();
            case Modify.DeleteRange range ->
                image.containsEnd(range.end()) ? range.start() : range.end();
          };
      if (!image.contains(key)) {
        return RegionErrors.keyNotInRegion(key, image.id(), image.start(), image.end());
      }
    }
    return null;
  }

  private boolean rejectIfUnavailable(Mailbox<StoreCommand> loop, CompletableFuture<?> done) {
    if (agents.failure().isPresent() || agents.isClosed()) {
      done.completeExceptionally(RegionErrors.closing());
      return true;
    }
    if (loop.size() >= store.config().pools().notifyCapacity()) {
      store.metrics().recordChannelFull();
      done.completeExceptionally(RegionErrors.serverIsBusy("raftstore is busy"));
      return true;
    }
    return false;
  }

  @Override
  public CompletionStage<Void> setFlashback(RegionContext context, long startTs) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    RegionErrorException wrongStore = RequestChecks.checkStore(context.proto(), store.storeId());
    RegionHandle handle = store.directory().handle(context.regionId());
    if (wrongStore != null) {
      done.completeExceptionally(wrongStore);
    } else if (handle == null) {
      done.completeExceptionally(RegionErrors.regionNotFound(context.regionId()));
    } else if (!rejectIfUnavailable(agents.loop(handle), done)) {
      agents
          .loop(handle)
          .offer(new PeerCommand.Flashback(context.regionId(), context, startTs, done));
    }
    return done;
  }

  @Override
  public void onRaftMessages(List<RaftMessage> messages) {
    store.metrics().messages().recordReceived(messages.size());
    if (!messages.isEmpty()) {
      agents.onHeardFrom(messages.getFirst().getFromPeer().getStoreId());
    }
    Map<Mailbox<StoreCommand>, List<RaftMessage>> byLoop = new IdentityHashMap<>();
    for (RaftMessage message : messages) {
      if (message.getToPeer().getStoreId() != store.storeId()
          || message.getMessage().getMsgType() == MessageType.MsgSnapshot) {
        continue;
      }
      if (exceedsAppendBacklog(message)) {
        store.metrics().loops().recordDroppedMessage("mailbox_full");
      } else {
        byLoop
            .computeIfAbsent(agents.loopOf(message.getRegionId()), loop -> new ArrayList<>())
            .add(message);
      }
    }
    byLoop.forEach(this::deliver);
  }

  /**
   * Drops the messages if the loop's mailbox is full, because other stores keep sending to a stuck
   * loop. Raft retransmits them.
   */
  private void deliver(Mailbox<StoreCommand> loop, List<RaftMessage> messages) {
    long limit =
        store.config().pools().notifyCapacity()
            + QUEUED_MESSAGES_PER_REGION
                * store.directory().handles().size()
                / agents.loops().size();
    if (loop.messages() < limit) {
      loop.offer(new StoreCommand.Messages(messages));
    } else {
      messages.forEach(_ -> store.metrics().loops().recordDroppedMessage("mailbox_full"));
    }
  }

  /** Whether the message has entries for a loop that is too far behind. The leader resends them. */
  private boolean exceedsAppendBacklog(RaftMessage message) {
    Message inner = message.getMessage();
    long regionId = message.getRegionId();
    return inner.getMsgType() == MessageType.MsgAppend
        && inner.getEntriesCount() > 0
        && !admissions
            .get(RegionSpread.indexOf(regionId, admissions.size()))
            .admit(
                regionId,
                inner,
                agents.loopOf(regionId).bytes(),
                store.config().loopBacklogBytes() / 2);
  }

  @Override
  public SnapshotSink receiveSnapshot(RaftMessage head) {
    long toStoreId = head.getToPeer().getStoreId();
    if (toStoreId != store.storeId()) {
      throw RegionErrors.storeNotMatch(toStoreId, store.storeId());
    }
    return store
        .snapshotRegistry()
        .receive(
            head,
            message ->
                agents
                    .loopOf(message.getRegionId())
                    .offer(new StoreCommand.Messages(List.of(message))));
  }

  @Override
  public void onHeartbeat(Heartbeat heartbeat) {
    agents.onHeardFrom(heartbeat.getFromStoreId());
    store.liveness().onHeartbeat(heartbeat);
  }

  @Override
  public SnapshotThrottle snapshotThrottle() {
    return store.snapshotRegistry().throttle();
  }

  @Override
  public StoreLiveness liveness() {
    return store.liveness();
  }

  @Override
  public void onStoreUnreachable(long storeId) {
    agents.loops().forEach(loop -> loop.offer(new StoreCommand.Unreachable(storeId)));
  }

  @Override
  public CompletionStage<List<Region>> splitRegion(
      long regionId, RegionEpoch epoch, List<byte[]> splitKeys) {
    CompletableFuture<List<Region>> done = new CompletableFuture<>();
    offer(new PeerCommand.Split(regionId, epoch, splitKeys, done), done);
    return done;
  }

  @Override
  public RegionChangeGate regionChangeGate() {
    return store.regionChangeGate();
  }

  @Override
  public CompletionStage<Void> awaitApplied(Region region) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    long id = region.getId();
    offer(new PeerCommand.AwaitApplied(id, region.getRegionEpoch(), done), done);
    return done;
  }

  @Override
  public CompletionStage<Boolean> isEpochChanging(long regionId) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    offer(new PeerCommand.QueryEpochChange(regionId, done), done);
    return done;
  }

  @Override
  public CompletionStage<HashComparison> checkConsistency(long regionId) {
    CompletableFuture<HashComparison> done = new CompletableFuture<>();
    offer(new PeerCommand.CheckConsistency(regionId, false, done), done);
    return done;
  }

  private void offer(PeerCommand command, CompletableFuture<?> done) {
    RegionHandle handle = store.directory().handle(command.regionId());
    if (handle == null) {
      done.completeExceptionally(RegionErrors.regionNotFound(command.regionId()));
    } else if (!rejectIfUnavailable(agents.loop(handle), done)) {
      agents.loop(handle).offer(command);
    }
  }

  @Override
  public CompletionStage<Void> transferAllLeaders(Duration spread) {
    return agents.failure().isPresent() || agents.isClosed()
        ? CompletableFuture.completedFuture(null)
        : agents.transferAllLeaders(spread);
  }

  @Override
  public void configure(RaftstoreConfig changed) {
    RaftstoreConfig current = store.config();
    store
        .settings()
        .set(
            new RaftstoreConfig(
                ConfigRecords.with(
                    current.election(),
                    Map.of(
                        "raftstore.raft-store-max-leader-lease",
                        changed.election().maxLeaderLease())),
                changed.log(),
                changed.split(),
                changed.heartbeat(),
                changed.peers(),
                changed.snapshots(),
                ConfigRecords.with(
                    current.pools(),
                    Map.of("raftstore.messages-per-tick", changed.pools().messagesPerTick())),
                changed.scrub()));
    RaftstoreConfig.Snapshots snapshots = changed.snapshots();
    store
        .snapshotRegistry()
        .setLimits(snapshots.maxConcurrentReceive(), snapshots.maxConcurrentSend());
  }

  @Override
  public Optional<RegionStatus> region(long regionId) {
    RegionHandle handle = store.directory().handle(regionId);
    return handle == null ? Optional.empty() : status(handle);
  }

  @Override
  public List<Region> overlapping(byte[] start, byte[] end) {
    return store.directory().overlapping(start, end).stream().map(RegionImage::region).toList();
  }

  @Override
  public List<RegionStatus> regions() {
    return store.directory().images().stream()
        .map(image -> region(image.id()))
        .flatMap(Optional::stream)
        .toList();
  }

  @Override
  public List<Long> regionIds() {
    return store.directory().handles().stream().map(RegionHandle::regionId).toList();
  }

  @Override
  public List<Long> leaderlessRegions() {
    return store.directory().leaderless();
  }

  @Override
  public long highestId() {
    return store.directory().highestId();
  }

  private static Optional<RegionStatus> status(RegionHandle handle) {
    ReadView view = handle.view();
    if (view == null) {
      return Optional.empty();
    }
    RegionBuckets buckets = handle.buckets();
    return Optional.of(
        new RegionStatus(
            view.image().region(),
            view.image().self(),
            view.image().peer(view.leaderId()),
            view.term(),
            handle.appliedIndex(),
            handle.dataIndex(),
            handle.hibernating(),
            buckets == null ? List.of() : buckets.bounds()));
  }

  @Override
  public ReadProgress readProgress() {
    return readProgress;
  }

  @Override
  public int slowScore() {
    return store.health().slowScore();
  }

  @Override
  public StoreHealth health() {
    return store.health();
  }

  @Override
  public Optional<String> failure() {
    return agents.failure();
  }

  @Override
  public void close() {
    // Lift the throttle, because closing waits for the snapshot builders.
    snapshotThrottle().onUrgentSnapshot();
    agents.close();
  }
}
