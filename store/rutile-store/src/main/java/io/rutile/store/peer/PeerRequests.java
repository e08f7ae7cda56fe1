package io.rutile.store.peer;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.TimeStamp;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.raftcmdpb.ReadIndexRequest;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.RaftNode;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.apply.WriteFlags;
import io.rutile.store.read.StoreRegionSnapshot;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionImage;
import io.rutile.store.transport.ReadIndexContext;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What clients ask of a peer: the checks, and reads that need the group's word. Owned by: store
 * loop.
 */
final class PeerRequests {
  private final Replica replica;
  private final Leadership leadership;
  private final AdminQueue admin;
  private final WriteQueue writes;
  private final ReadQueue reads;
  private final PeerDisks disks;
  private final Runnable takenForLeader;

  /**
   * @param takenForLeader is told when a client asks here what only the leader answers
   */
  PeerRequests(
      Replica replica,
      Leadership leadership,
      AdminQueue admin,
      WriteQueue writes,
      ReadQueue reads,
      PeerDisks disks,
      Runnable takenForLeader) {
    this.leadership = leadership;
    this.admin = admin;
    this.writes = writes;
    this.reads = reads;
    this.disks = disks;
    this.takenForLeader = takenForLeader;
    this.replica = replica;
  }

  void write(WriteRequest request) {
    RegionErrorException error = refusal(request);
    if (error != null) {
      request.fail(error);
    } else if (admin.versionChanging()) {
      admin.holdBack(request);
      replica.await();
    } else {
      writes.add(request);
      replica.await();
    }
  }

  /** Writes that a range change held back are looked at again. */
  void release() {
    for (WriteRequest request : admin.takeReleased()) {
      write(request);
    }
  }

  private @Nullable RegionErrorException refusal(WriteRequest request) {
    RaftNode node = replica.node();
    RegionImage image = replica.image();
    RegionErrorException error =
        RequestChecks.region(
            replica.store(),
            request.context().proto(),
            request.context().term(),
            image,
            node.term());
    if (error == null) {
      boolean flashback = WriteFlags.isFlashback(request.flags());
      error = RequestChecks.flashback(image, flashback);
    }
    if (error == null && replica.isRecovering()) {
      error = RegionErrors.recoveryInProgress(image.id());
    }
    if (error == null && !node.isLeader()) {
      error = notLeader();
    }
    if (error == null) {
      error = disks.refusal(request.diskFull());
    }
    if (error == null && replica.state() == PeerState.Merging) {
      error = RegionErrors.proposalInMergingMode(image.id());
    }
    if (error == null
        && request.context().deadlineNanos() != Long.MAX_VALUE
        && replica.host().turnNanos() - request.context().deadlineNanos() >= 0) {
      error = RegionErrors.deadlineExceeded();
    }
    return error;
  }

  void read(ReadRequest request) {
    RegionErrorException error = refusal(request);
    if (error != null) {
      request.fail(error);
      return;
    }
    if (isSafe(request.guard()) || (leadership.leading() && leased())) {
      serve(request);
      return;
    }
    replica.store().metrics().reads().readIndex();
    reads.add(request);
    replica.await();
  }

  private boolean leased() {
    ReadView view = replica.handle().view();
    return view != null && view.leasedAt(replica.store().clock().monotonicNanos());
  }

  private @Nullable RegionErrorException refusal(ReadRequest request) {
    RaftNode node = replica.node();
    RegionImage image = replica.image();
    RegionErrorException error =
        RequestChecks.region(
            replica.store(),
            request.context().proto(),
            request.context().term(),
            image,
            node.term());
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
          isSafe(stale) || isServedEarly(stale)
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
   * A stale read above the safe timestamp is an ordinary one where the leader is: clients count on
   * it, and do not ask again in another way. Others refuse it; either way the timestamp is to move.
   */
  private boolean isServedEarly(ReadGuard.Stale stale) {
    replica.store().hooks().onEarlyRead();
    RegionImage image = replica.image();
    return replica.node().isLeader()
        && !replica.isInstalling()
        && replica
            .store()
            .hooks()
            .admitsEarlyRead(image.id(), stale.readTs(), new KeyRange(image.start(), image.end()));
  }

  /** Frees the clients that wait for the stalled disk of a peer that does not lead. */
  void releaseStalled() {
    RaftNode node = replica.node();
    if (node.leaderId() != 0) {
      writes.acknowledgeCommitted(node);
      reads.failAll(RequestChecks.notLeader(replica.image(), node.leaderId()));
    }
  }

  private RegionErrorException notLeader() {
    takenForLeader.run();
    return RequestChecks.notLeader(replica.image(), replica.node().leaderId());
  }

  /** The index that the read asked the group for is applied: hands out the snapshot. */
  void serve(ReadRequest request) {
    RegionErrorException error =
        RequestChecks.region(
            replica.store(),
            request.context().proto(),
            request.context().term(),
            replica.image(),
            replica.node().term());
    ReadView view = replica.handle().view();
    if (error != null) {
      request.fail(error);
    } else if (view == null) {
      request.fail(RegionErrors.regionNotFound(replica.regionId()));
    } else {
      long version = replica.handle().appliedIndex();
      EngineSnapshot data = replica.store().engine().snapshot();
      request.done().complete(new StoreRegionSnapshot(data, replica.handle(), view, version));
    }
  }

  /**
   * A follower asks for a read index: from now on nobody may commit at or below the timestamps of
   * its reads; and where a lock in this leader's memory is in the way of one, the question goes on
   * with the lock. A leader that was forced answers nobody.
   *
   * @return the message to go on with, null when the question goes no further
   */
  @Nullable Message onReadIndex(Message message) {
    if (replica.isRecovering()) {
      return null;
    }
    if (message.getEntriesCount() == 0) {
      return message;
    }
    Entry entry = message.getEntries(0);
    ReadIndexContext context = ReadIndexContext.parse(entry.getData());
    ByteString judged = context == null ? null : context.judged(this::memoryLock);
    return judged == null
        ? message
        : message.toBuilder().setEntries(0, entry.toBuilder().setData(judged)).build();
  }

  private Optional<LockInfo> memoryLock(ReadIndexRequest read) {
    // A read of the newest version is no reason for any commit to come later.
    if (!TimeStamp.isMax(read.getStartTs())) {
      replica.store().hooks().raiseMaxTs(read.getStartTs());
    }
    return replica
        .store()
        .hooks()
        .memoryLock(replica.regionId(), read.getStartTs(), ReadIndexContext.ranges(read));
  }
}
