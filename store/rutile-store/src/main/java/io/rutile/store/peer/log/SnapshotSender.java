package io.rutile.store.peer.log;

import io.rutile.engine.api.EngineException;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.ExtraMessageType;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.raft.core.PeerProgress;
import io.rutile.raft.log.SnapshotTemporarilyUnavailableException;
import io.rutile.raft.tracker.ProgressState;
import io.rutile.store.liveness.LivenessView;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.snapshot.SnapshotBuilder;
import io.rutile.store.snapshot.SnapshotFiles;
import io.rutile.store.snapshot.SnapshotRegistry;
import io.rutile.store.snapshot.SnapshotSource;
import io.rutile.store.snapshot.SnapshotThrottle;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds and sends a leader's snapshots. Owned by: store loop.
 *
 * <p>When the Raft node first asks for a snapshot, a precheck message reserves capacity on the
 * receiving store. The snapshot is then built on a worker, kept until the node asks again, and sent
 * once. A store that ignores several prechecks may not support them, and gets its snapshot anyway.
 */
final class SnapshotSender {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);

  private static final long PRECHECK_RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_UNANSWERED_PRECHECKS = 3;
  private static final long RECENT_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** The minimum number of voters that tolerates one failure. */
  private static final int REDUNDANT_VOTERS = 3;

  private final Replica replica;
  private long precheckPeerId;
  private long precheckNanos;
  private int unanswered;
  private boolean building;

  private long builtFor;
  private long builtIndex;

  /** Whether the log was truncated past a recent snapshot, so that another one is needed. */
  private boolean lastSnapshotTooOld;

  private @Nullable Snapshot built;
  private long builtNanos;

  SnapshotSender(Replica replica) {
    this.replica = replica;
  }

  /** Implements {@code RaftStorage.snapshot}. Throws until a recent enough snapshot is built. */
  Snapshot snapshot(long requestIndex, long truncatedIndex, long to) {
    Snapshot builtSnapshot = built;
    if (builtSnapshot != null) {
      long index = builtSnapshot.getMetadata().getIndex();
      built = null;
      if (index >= requestIndex && index >= truncatedIndex) {
        return builtSnapshot;
      }
      dropBuilt(builtSnapshot);
    }
    if (building) {
      throttle().renewSlot(replica.regionId());
      unthrottleIfUrgent();
    } else {
      lastSnapshotTooOld =
          to == builtFor
              && truncatedIndex > builtIndex
              && replica.host().iterationNanos() - builtNanos < RECENT_NANOS;
      sendPrecheck(to);
    }
    throw new SnapshotTemporarilyUnavailableException(
        "a snapshot of region " + replica.regionId() + " is being generated");
  }

  private SnapshotThrottle throttle() {
    return replica.store().snapshotRegistry().throttle();
  }

  /**
   * Lifts the throttle for an urgent snapshot. At a low rate, a busy region's log could be
   * truncated past every snapshot before it arrives.
   */
  private void unthrottleIfUrgent() {
    if (lastSnapshotTooOld || lacksRedundancy()) {
      throttle().onUrgentSnapshot();
    }
  }

  /**
   * Whether the region has too few healthy voters, so that its snapshot restores redundancy instead
   * of just moving a replica. PD detects further cases, and reports them to the store.
   */
  private boolean lacksRedundancy() {
    List<PeerProgress> voters =
        replica.node().status().progress().stream().filter(peer -> !peer.learner()).toList();
    return voters.size() < REDUNDANT_VOTERS || !voters.stream().allMatch(this::isReplicating);
  }

  private boolean isReplicating(PeerProgress voter) {
    return voter.id() == replica.peerId()
        || (voter.state() == ProgressState.REPLICATE
            && voter.silentTicks() < replica.store().config().election().electionTicks()
            && !isStoreDown(voter.id()));
  }

  /**
   * Whether the peer's store is down. Uses store liveness, because a region that has just woken up
   * has not counted its peers' silent ticks.
   */
  private boolean isStoreDown(long peerId) {
    Peer peer = replica.messenger().find(peerId);
    return peer != null
        && replica.store().liveness().view().state(peer.getStoreId()) == LivenessView.State.DOWN;
  }

  private void sendPrecheck(long to) {
    long now = replica.host().iterationNanos();
    if (precheckPeerId == to && now - precheckNanos < PRECHECK_RETRY_NANOS) {
      return;
    }
    if (!throttle().tryAcquireSlot(replica.regionId())
        && !lastSnapshotTooOld
        && !lacksRedundancy()) {
      return;
    }
    Peer receiver = replica.messenger().find(to);
    unanswered = precheckPeerId == to ? unanswered + 1 : 0;
    precheckPeerId = to;
    precheckNanos = now;
    if (receiver == null || unanswered >= MAX_UNANSWERED_PRECHECKS) {
      build();
    } else {
      replica
          .messenger()
          .sendExtra(
              receiver,
              ExtraMessage.newBuilder()
                  .setType(ExtraMessageType.MsgSnapGenPrecheckRequest)
                  .build());
    }
  }

  void onPrecheck(long from, boolean passed) {
    if (from != precheckPeerId) {
      return;
    }
    unanswered = 0;
    if (!passed) {
      throttle().releaseSlot(replica.regionId());
    } else if (!building && built == null && replica.node().isLeader()) {
      build();
    }
  }

  private void build() {
    builtFor = precheckPeerId;
    precheckPeerId = 0;
    building = true;
    unthrottleIfUrgent();
    StoreContext store = replica.store();
    long regionId = replica.regionId();
    long requestedNanos = store.clock().monotonicNanos();
    store
        .workers()
        .build(() -> {
          Snapshot snapshot = generate(store, regionId, requestedNanos);
          replica.host().post(regionId, new PeerCommand.SnapshotBuilt(regionId, snapshot));
        });
  }

  /** Runs on a worker. Returns null if the region cannot be copied now. */
  private static @Nullable Snapshot generate(
      StoreContext store, long regionId, long requestedNanos) {
    long startNanos = store.clock().monotonicNanos();
    store.metrics().snapshots().recordGenerationWait(startNanos - requestedNanos);
    Snapshot generated = writeFiles(store, regionId);
    if (generated != null) {
      long bytes = SnapshotFiles.dataOf(generated).getFileSize();
      store
          .metrics()
          .snapshots()
          .recordGenerated(store.clock().monotonicNanos() - startNanos, bytes);
    } else {
      store.metrics().snapshots().recordGenerationFailure();
    }
    return generated;
  }

  private static @Nullable Snapshot writeFiles(StoreContext store, long regionId) {
    SnapshotThrottle throttle = store.snapshotRegistry().throttle();
    try {
      return SnapshotBuilder.build(
          store.engine(),
          bytes -> throttle.throttle(bytes, store.config().snapshots().ioMaxBytesPerSecond()),
          store.snapshotRegistry().directory(),
          regionId,
          PeerStorage::confStateOf);
    } catch (EngineException e) {
      if (!store.quarantine().onReadFailure(regionId, e)) {
        throw e;
      }
      return null;
    } catch (SnapshotFiles.SnapshotException e) {
      LOG.atWarn()
          .addKeyValue("region_id", regionId)
          .setCause(e)
          .log("failed to generate snapshot");
      return null;
    }
  }

  void onBuilt(@Nullable Snapshot snapshot) {
    building = false;
    throttle().releaseSlot(replica.regionId());
    dropUnsent();
    built = snapshot;
    builtIndex = snapshot == null ? Long.MAX_VALUE : snapshot.getMetadata().getIndex();
    builtNanos = replica.host().iterationNanos();
    if (snapshot != null && replica.node().isLeader()) {
      replica.node().ping(); // The response makes the node request the snapshot again.
      replica.markDirty();
    }
  }

  /** Drops a built snapshot that was never sent, because its receiver or the leadership is gone. */
  void dropExpired() {
    long age = replica.host().iterationNanos() - builtNanos;
    boolean stale = age >= replica.store().config().snapshots().gcTimeout().toNanos();
    if (stale || !replica.node().isLeader()) {
      dropUnsent();
    }
  }

  void dropUnsent() {
    if (built != null) {
      dropBuilt(built);
      built = null;
    }
  }

  private void dropBuilt(Snapshot snapshot) {
    String key = SnapshotRegistry.keyOf(replica.regionId(), snapshot);
    replica
        .store()
        .workers()
        .background(() ->
            SnapshotFiles.delete(
                replica.store().snapshotRegistry().directory(), SnapshotFiles.Kind.OUTGOING, key));
  }

  /** Sends the snapshot that the message carries, in a stream of its own. */
  void send(RaftMessage envelope) {
    Message message = envelope.getMessage();
    SnapshotRegistry registry = replica.store().snapshotRegistry();
    long to = message.getTo();
    if (!registry.beginSend()) {
      dropBuilt(message.getSnapshot());
      replica.node().reportSnapshot(to, false);
      return;
    }
    replica.onSnapshotSent(message.getSnapshot().getMetadata().getIndex());
    String key = SnapshotRegistry.keyOf(replica.regionId(), message.getSnapshot());
    SnapshotSource source =
        new SnapshotSource(
            replica.store().engine(),
            registry.directory(),
            key,
            SnapshotFiles.dataOf(message.getSnapshot()),
            throttle()::onSent);
    long regionId = replica.regionId();
    PeerHost host = replica.host();
    StoreContext store = replica.store();
    long startNanos = store.clock().monotonicNanos();
    host.sendSnapshot(
        envelope,
        source,
        ok -> {
          registry.endSend();
          store.metrics().snapshots().recordSent(store.clock().monotonicNanos() - startNanos);
          host.post(regionId, new PeerCommand.SnapshotSent(regionId, to, ok));
        });
  }

  void onSent(PeerCommand.SnapshotSent sent) {
    if (replica.node().isLeader()) {
      replica.node().reportSnapshot(sent.toPeerId(), sent.ok());
      replica.markDirty();
    }
  }
}
