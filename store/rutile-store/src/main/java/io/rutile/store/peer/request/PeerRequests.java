package io.rutile.store.peer.request;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.flight.FlightEvents;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.raftcmdpb.ReadIndexRequest;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.core.ReadState;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.apply.PendingWrite;
import io.rutile.store.apply.WriteFlags;
import io.rutile.store.peer.api.LogAppend;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.ReadRequest;
import io.rutile.store.peer.api.RequestChecks;
import io.rutile.store.peer.api.WriteRequest;
import io.rutile.store.peer.leadership.Leadership;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.read.StoreRegionSnapshot;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionImage;
import io.rutile.store.transport.ReadIndexContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A peer's request component: checks reads and writes, queues them, and completes or fails them.
 * Owned by: store loop.
 */
public final class PeerRequests {
  /** A caller that waits until the leader of {@code term} has applied {@code index}. */
  private record AppliedWaiter(long index, long term, CompletableFuture<Void> done) {}

  private final Replica replica;
  private final Leadership leadership;
  private final WriteQueue writes;
  private final ReadQueue reads;

  private final List<AppliedWaiter> appliedWaiters = new ArrayList<>();

  /**
   * Writes that arrived during a split or merge. Apply would reject them without telling the client
   * of the new regions, so they are checked again afterwards.
   */
  private List<WriteRequest> deferredWrites = List.of();

  public PeerRequests(Replica replica, Leadership leadership) {
    this.replica = replica;
    this.leadership = leadership;
    this.writes = new WriteQueue(replica);
    this.reads = new ReadQueue(replica);
  }

  public void write(WriteRequest request) {
    RegionErrorException error = validate(request);
    if (error != null) {
      request.fail(error);
    } else if (replica.adminProposals().isVersionChanging()) {
      if (deferredWrites.isEmpty()) {
        deferredWrites = new ArrayList<>();
      }
      deferredWrites.add(request);
      replica.slot().markAwaited();
    } else {
      writes.add(request);
      replica.slot().markAwaited();
    }
  }

  private @Nullable RegionErrorException validate(WriteRequest request) {
    RaftNode node = replica.node();
    RegionImage image = replica.image();
    RegionErrorException error = replica.check(request.context());
    if (error == null) {
      boolean flashback = WriteFlags.isFlashback(request.flags());
      error =
          flashback && replica.adminProposals().isFlashbackChanging()
              ? RegionErrors.flashbackNotPrepared(image.id())
              : RequestChecks.checkFlashback(image, flashback);
    }
    if (error == null && replica.isRecovering()) {
      error = RegionErrors.recoveryInProgress(image.id());
    }
    if (error == null && !node.isLeader()) {
      error = notLeader();
    }
    if (error == null) {
      error = leadership.disks().checkDiskSpace(request.diskFull());
      if (error != null && leadership.disks().isLocalFull(request.diskFull())) {
        leadership.transfer().onDiskFull();
      }
    }
    if (error == null && replica.state() == PeerState.Merging) {
      error = RegionErrors.proposalInMergingMode(image.id());
    }
    if (error == null
        && request.context().deadlineNanos() != Long.MAX_VALUE
        && replica.host().iterationNanos() - request.context().deadlineNanos() >= 0) {
      error = RegionErrors.deadlineExceeded();
    }
    return error;
  }

  public void read(ReadRequest request) {
    RegionErrorException error = validate(request);
    if (error != null) {
      request.fail(error);
      return;
    }
    if (isSafe(request.guard()) || (leadership.isLeading() && hasValidLease())) {
      serve(request);
      return;
    }
    replica.store().metrics().reads().recordReadIndex();
    reads.add(request);
    replica.slot().markAwaited();
  }

  private boolean hasValidLease() {
    ReadView view = replica.handle().view();
    return view != null && view.hasLeaseAt(replica.store().clock().monotonicNanos());
  }

  private @Nullable RegionErrorException validate(ReadRequest request) {
    RaftNode node = replica.node();
    RegionImage image = replica.image();
    RegionErrorException error = replica.check(request.context());
    if (error != null) {
      return error;
    }
    if (replica.isRecovering() && !isSafe(request.guard())) {
      return RegionErrors.recoveryInProgress(image.id());
    }
    if (replica.state() == PeerState.Merging) {
      return RegionErrors.readIndexNotReady(image.id(), "can not read index due to merge");
    }
    return switch (request.guard()) {
      case ReadGuard.Leader leader -> node.isLeader() ? null : notLeader();
      case ReadGuard.Replica replica ->
          node.isLeader() || node.leaderId() != 0
              ? null
              : RegionErrors.readIndexNotReady(image.id(), "can not read index due to no leader");
      case ReadGuard.Stale stale ->
          isSafe(stale) || canServeAboveSafeTs(stale)
              ? null
              : RegionErrors.dataIsNotReady(
                  image.id(), image.self().getId(), replica.safeTs().get());
    };
  }

  private boolean isSafe(ReadGuard guard) {
    return guard instanceof ReadGuard.Stale stale
        && !replica.isInstalling()
        && Long.compareUnsigned(stale.readTs(), replica.safeTs().get()) <= 0;
  }

  /**
   * Whether the leader can serve a stale read above the safe ts as an ordinary read. Clients rely
   * on that, and do not fall back to another kind of read. Followers reject such a read. In both
   * cases, this also requests that the safe ts be advanced.
   */
  private boolean canServeAboveSafeTs(ReadGuard.Stale stale) {
    replica.store().hooks().onReadAboveSafeTs();
    RegionImage image = replica.image();
    return replica.node().isLeader()
        && !replica.isInstalling()
        && replica
            .store()
            .hooks()
            .allowsReadAboveSafeTs(
                image.id(), stale.readTs(), new KeyRange(image.start(), image.end()));
  }

  /**
   * Completes the requests that are blocked on this follower's stalled disk: committed writes
   * succeed, and reads fail with NotLeader.
   */
  public void completeStalledRequests() {
    if (replica.node().leaderId() != 0) {
      writes.acknowledgeCommitted();
      reads.failAll(replica.notLeader());
    }
  }

  private RegionErrorException notLeader() {
    leadership.onMisdirectedRequest();
    return replica.notLeader();
  }

  /**
   * Serves a read from an engine snapshot, once its lease, safe ts or read index is checked. A
   * command may propose a write that is based on a leader's snapshot, under that snapshot's term.
   * So the peer must lead in that term, and the snapshot must hold the entries of all earlier ones.
   */
  private void serve(ReadRequest request) {
    RegionErrorException error = replica.check(request.context());
    ReadView view = replica.handle().view();
    if (error != null) {
      request.fail(error);
    } else if (view == null) {
      request.fail(RegionErrors.regionNotFound(replica.regionId()));
    } else if (request.guard() instanceof ReadGuard.Leader && !view.isEstablishedLeader()) {
      request.fail(replica.notLeader());
    } else {
      long version = replica.handle().appliedIndex();
      EngineSnapshot data = replica.store().engine().snapshot();
      request.done().complete(new StoreRegionSnapshot(data, replica.handle(), view, version));
    }
  }

  /**
   * Prepares a follower's ReadIndex request on the leader: raises max_ts to the timestamps of its
   * reads, and attaches any in-memory lock that blocks one of them. A force leader drops such
   * requests.
   *
   * @return the message to step, or null to drop it
   */
  public @Nullable Message onReadIndex(Message message) {
    if (replica.isRecovering()) {
      return null;
    }
    if (message.getEntriesCount() == 0) {
      return message;
    }
    Entry entry = message.getEntries(0);
    ReadIndexContext context = ReadIndexContext.parse(entry.getData());
    ByteString locked = context == null ? null : context.checkLocks(this::memoryLock);
    return locked == null
        ? message
        : message.toBuilder().setEntries(0, entry.toBuilder().setData(locked)).build();
  }

  private Optional<LockInfo> memoryLock(ReadIndexRequest read) {
    // A read at the maximum timestamp must not push commit timestamps.
    if (!TimeStamp.isMax(read.getStartTs())) {
      replica.store().hooks().raiseMaxTs(read.getStartTs());
    }
    return replica
        .store()
        .hooks()
        .memoryLock(replica.regionId(), read.getStartTs(), ReadIndexContext.ranges(read));
  }

  /** Completes the request once the leader has applied everything proposed so far. */
  public void awaitApplied(PeerCommand.AwaitApplied request) {
    RaftNode node = replica.node();
    if (!node.isLeader()) {
      request.fail(replica.notLeader());
    } else if (!request.epoch().equals(replica.image().epoch())) {
      long requestedVersion = request.epoch().getVersion();
      request.fail(RequestChecks.epochNotMatch(replica.store(), requestedVersion, replica.image()));
    } else {
      writes.propose();
      appliedWaiters.add(new AppliedWaiter(node.lastIndex(), node.term(), request.done()));
      replica.slot().markAwaited();
    }
  }

  /** Passes the writes and reads of this loop iteration to the Raft node. */
  public void submit() {
    if (!deferredWrites.isEmpty() && !replica.adminProposals().isVersionChanging()) {
      List<WriteRequest> released = deferredWrites;
      deferredWrites = List.of();
      released.forEach(this::write);
    }
    writes.proposeIfDue();
    reads.sendReadIndex();
  }

  /** Proposes the queued writes, unless they are worth batching for longer. */
  public void submitWrites() {
    writes.proposeIfDue();
  }

  /** Proposes the queued writes now, so that they precede an admin command in the log. */
  public void flushWrites() {
    writes.propose();
  }

  public void onPersisted(LogAppend append) {
    writes.onPersisted(append);
  }

  /**
   * Returns the pending writes up to the last committed entry, and extends the lease from the time
   * at which the newest was proposed.
   */
  public List<PendingWrite> onCommitted(List<Entry> committed) {
    List<PendingWrite> committedWrites = writes.takeUpTo(committed.getLast().getIndex());
    writes.failSuperseded(committed.getLast().getTerm());
    if (!committedWrites.isEmpty()) {
      PendingWrite newest = committedWrites.getLast();
      leadership.lease().onCommitted(newest.term(), newest.proposedNanos());
      long nanos = replica.store().clock().monotonicNanos() - newest.proposedNanos();
      boolean durable = newest.index() <= replica.node().replication().persistedIndex();
      replica.store().metrics().recordCommitLog(nanos, durable);
      FlightEvents.recordRaftCommit(replica.regionId(), nanos);
    }
    return committedWrites;
  }

  /** Handles a confirmed read index. On the leader, the confirmation also extends the lease. */
  public void onReadState(ReadState read) {
    long requestedNanos = reads.onResponse(read.requestContext(), read.index());
    if (requestedNanos != Long.MIN_VALUE && replica.node().isLeader()) {
      leadership.lease().onCommitted(replica.node().term(), requestedNanos);
    }
  }

  public void onApplied() {
    writes.onApplied(replica.appliedIndex());
  }

  /** Completes the requests that were waiting for the applied index. */
  public void completeApplied() {
    reads.serveApplied(replica.appliedIndex(), this::serve);
    RaftNode node = replica.node();
    for (AppliedWaiter waiter : List.copyOf(appliedWaiters)) {
      if (!node.isLeader() || node.term() != waiter.term()) { // Its entries may have been replaced.
        appliedWaiters.remove(waiter);
        waiter.done().completeExceptionally(RegionErrors.staleCommand());
      } else if (replica.appliedIndex() >= waiter.index()) {
        appliedWaiters.remove(waiter);
        waiter.done().complete(null);
      }
    }
  }

  public void tick() {
    reads.tick();
    reads.expire(replica.host().iterationNanos());
  }

  public boolean hasReads() {
    return !reads.isEmpty();
  }

  public boolean hasQueuedWrites() {
    return writes.hasWaiting();
  }

  public boolean hasWritesInFlight() {
    return writes.hasInFlight();
  }

  /** Whether any request needs the peer to be driven again. */
  public boolean isWaiting() {
    return writes.hasWaiting()
        || hasReads()
        || !appliedWaiters.isEmpty()
        || !deferredWrites.isEmpty();
  }

  /** Repeats the pending ReadIndex requests, which the old leader will not answer. */
  public void onLeaderChanged() {
    reads.retryAll();
  }

  /**
   * Fails the requests that only a leader can complete. Proposed writes stay, since they may still
   * commit.
   */
  public void onStepDown() {
    RegionErrorException error = replica.notLeader();
    failAdminCommands(error);
    reads.failAll(error);
  }

  /**
   * Fails the queued requests while the leader is suspended because store liveness has lost contact
   * with a quorum. The error names no leader, since no other is known.
   */
  public void rejectQueued() {
    if (isWaiting()) {
      RegionErrorException error = RegionErrors.notLeader(replica.regionId(), null);
      writes.failWaiting(error);
      failDeferredWrites(error);
      reads.failUnconfirmed(error);
      failAppliedWaiters(error);
    }
  }

  /** Fails the proposed writes as undetermined: they may commit, but this peer will not know. */
  public void abandonWrites() {
    writes.abandonInFlight();
  }

  public void failAll(RegionErrorException error) {
    writes.failWaiting(error);
    writes.abandonInFlight();
    reads.failAll(error);
    failAdminCommands(error);
    failAppliedWaiters(error);
  }

  private void failAppliedWaiters(RegionErrorException error) {
    appliedWaiters.forEach(waiter -> waiter.done().completeExceptionally(error));
    appliedWaiters.clear();
  }

  private void failAdminCommands(RegionErrorException error) {
    replica.adminProposals().failAll(error);
    failDeferredWrites(error);
  }

  private void failDeferredWrites(RegionErrorException error) {
    deferredWrites.forEach(request -> request.fail(error));
    deferredWrites = List.of();
  }
}
