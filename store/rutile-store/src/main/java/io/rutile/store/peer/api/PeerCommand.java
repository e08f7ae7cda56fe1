package io.rutile.store.peer.api;

import io.rutile.base.error.RutileException;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.SplitID;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.store.apply.RegionHash;
import io.rutile.store.region.SplitScan;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What a store loop is told for one peer of its. Each variant says whether it may be lost on the
 * way. When there is no such peer, {@link #refuse} tells whoever waits for an answer.
 */
public sealed interface PeerCommand extends StoreCommand {
  long regionId();

  /** There is nobody to do it. Completes what somebody waits for; the others have nothing to do. */
  default void refuse(RegionErrorException reason) {}

  /** Handled by the peer's log part. */
  sealed interface ForLog extends PeerCommand {}

  /** Handled by its leadership part. */
  sealed interface ForLeadership extends PeerCommand {}

  /** Handled by its admin part. */
  sealed interface ForAdmin extends PeerCommand {}

  /** Handled by its repair part. */
  sealed interface ForRepair extends PeerCommand {}

  /** Refused at the door when the loop is behind; never lost after. */
  record Write(long regionId, WriteRequest request) implements PeerCommand {
    @Override
    public void refuse(RegionErrorException reason) {
      request.fail(reason);
    }
  }

  /** Refused at the door when the loop is behind; never lost after. */
  record Read(long regionId, ReadRequest request) implements PeerCommand {
    @Override
    public void refuse(RegionErrorException reason) {
      request.fail(reason);
    }
  }

  /** An order of the placement driver. May be lost: it orders again. */
  record OperatorStep(RegionHeartbeatResponse order) implements ForAdmin {
    @Override
    public long regionId() {
      return order.getRegionId();
    }
  }

  /** max_ts is up to the oracle as it was asked for in that {@code round}. Never lost. */
  record MaxTsSynced(long regionId, long round) implements ForLeadership {}

  /** Somebody asks for a split at given keys. */
  record Split(
      long regionId, RegionEpoch epoch, List<byte[]> keys, CompletableFuture<List<Region>> done)
      implements ForAdmin {
    @Override
    public void refuse(RegionErrorException reason) {
      done.completeExceptionally(reason);
    }
  }

  /**
   * Somebody begins a flashback of the region, or ends it.
   *
   * @param startTs 0 to end it
   */
  record Flashback(long regionId, RegionContext context, long startTs, CompletableFuture<Void> done)
      implements ForAdmin {
    @Override
    public void refuse(RegionErrorException reason) {
      done.completeExceptionally(reason);
    }
  }

  /** Ids for a split have come. */
  record SplitIds(
      long regionId,
      RegionEpoch epoch,
      List<byte[]> keys,
      List<SplitID> ids,
      CompletableFuture<List<Region>> done)
      implements ForAdmin {
    @Override
    public void refuse(RegionErrorException reason) {
      done.completeExceptionally(reason);
    }
  }

  /** Somebody waits until the leader has applied all that is proposed by now. */
  record AwaitApplied(long regionId, RegionEpoch epoch, CompletableFuture<Void> done)
      implements PeerCommand {
    @Override
    public void refuse(RegionErrorException reason) {
      done.completeExceptionally(reason);
    }
  }

  /** Somebody asks the leader whether the region's range or members are about to change. */
  record QueryEpochChange(long regionId, CompletableFuture<Boolean> done) implements ForAdmin {
    @Override
    public void refuse(RegionErrorException reason) {
      done.completeExceptionally(reason);
    }
  }

  /**
   * Result of looking at a region's size. May be lost: it is looked at again.
   *
   * @param found its size, where it should be split, and where its buckets begin; null if it cannot
   *     be read
   */
  record SizeChecked(long regionId, RegionEpoch epoch, SplitScan.@Nullable Result found)
      implements ForAdmin {}

  /**
   * A page of the log was read for a follower that needs entries from {@code low}. Never lost.
   *
   * @param firstRead where the page starts: at the preceding entry, if the log had it
   */
  record EntriesFetched(
      long regionId,
      long term,
      long low,
      long firstRead,
      List<Entry> entries,
      @Nullable RutileException failure)
      implements PeerCommand {
    @Override
    public long entryBytes() {
      return StoreCommand.bytesOf(entries);
    }
  }

  /** A snapshot was built; null when the region could not be copied. Never lost. */
  record SnapshotBuilt(long regionId, @Nullable Snapshot snapshot) implements ForLog {}

  /** A snapshot has reached its peer, or not. Never lost. */
  record SnapshotSent(long regionId, long toPeerId, boolean ok) implements ForLog {}

  /** A received snapshot is in the engine. Never lost. */
  record SnapshotInstalled(long regionId, long peerId) implements ForLog {}

  /**
   * A neighbour on this store has stopped and wants to be taken in by this region, if its epoch is
   * still {@code epoch}. May be lost: the neighbour says it again.
   */
  record CommitMerge(long regionId, RegionEpoch epoch, AdminRequest command) implements ForAdmin {}

  /** Asks the region's leader to transfer leadership to this peer. May be lost. */
  record RequestLeadership(long regionId) implements ForLeadership {}

  /** The region that was to take this one in is not there any more. Never lost. */
  record Unfreeze(long regionId) implements ForAdmin {}

  /**
   * A snapshot of {@code over} has keys of this region. Never lost.
   *
   * @param answer hears the region's state once its peer is gone from memory and nothing of it is
   *     under way, or null when the region stays
   */
  record YieldRange(long regionId, Region over, Consumer<@Nullable RegionLocalState> answer)
      implements ForAdmin {
    @Override
    public void refuse(RegionErrorException reason) {
      answer.accept(null);
    }
  }

  /**
   * The placement driver's answer to where the region is now, or, if it is not any more, which
   * regions have its keys; none when some have no region. May be lost.
   */
  record RegionLookedUp(long regionId, List<Region> regions) implements ForRepair {}

  /**
   * The region's oldest entries keep the store's log from freeing files. May be lost: it is said
   * again.
   */
  record ForceLogGc(long regionId) implements ForAdmin {}

  /** The peer's range keeps a newer region from voting here. May be lost: the vote comes again. */
  record BlocksVote(long regionId) implements ForRepair {}

  /**
   * Somebody wants the region's replicas compared.
   *
   * @param scrub refuses where a difference would stop a store
   * @param done when every replica has been told to
   */
  record CheckConsistency(long regionId, boolean scrub, CompletableFuture<Void> done)
      implements ForRepair {
    @Override
    public void refuse(RegionErrorException reason) {
      done.completeExceptionally(reason);
    }
  }

  /**
   * Has the replicas hashed, now that it is known who may hold one.
   *
   * @param mixed whether there are stores of others than Rutile
   */
  record ComputeHash(long regionId, boolean mixed, CompletableFuture<Void> done)
      implements ForRepair {
    @Override
    public void refuse(RegionErrorException reason) {
      done.completeExceptionally(reason);
    }
  }

  /** Hash of the peer's data after the entry at {@code index}. May be lost: it is one check. */
  record HashComputed(long regionId, long peerId, long index, RegionHash hash)
      implements ForRepair {}

  /**
   * The peers on {@code failedStores} are lost for ever: this one is to lead without them.
   *
   * @param done runs when it does, or when it cannot
   */
  record ForceLeader(long regionId, Set<Long> failedStores, Runnable done) implements ForRepair {
    @Override
    public void refuse(RegionErrorException reason) {
      done.run();
    }
  }

  /**
   * A forced leader is to make learners of the lost voters, and to lead in the ordinary way then.
   *
   * @param done runs when that is over, however it ends
   */
  record DemoteFailed(long regionId, List<Peer> failedVoters, Runnable done) implements ForRepair {
    @Override
    public void refuse(RegionErrorException reason) {
      done.run();
    }
  }

  /** Data that the log names is lost here. Never lost itself. */
  record DataMissing(long regionId) implements ForRepair {}

  /** The peer here has no part in what the region becomes: it goes, and leaves a remnant. */
  record Tombstone(long regionId, Runnable done) implements ForRepair {
    @Override
    public void refuse(RegionErrorException reason) {
      done.run();
    }
  }

  /**
   * The store stops: somebody else is to lead the region.
   *
   * @param noSuccessor runs when there is nobody who could
   */
  record DrainLeader(long regionId, Runnable noSuccessor) implements ForLeadership {
    @Override
    public void refuse(RegionErrorException reason) {
      noSuccessor.run();
    }
  }

  /** The store or this replica is not fit to lead. May be lost: it is repeated. */
  record Evacuate(long regionId) implements PeerCommand {}

  /** The locks that a leader transfer to this successor waited for are replicated. */
  record LocksReplicated(long regionId, long successorId) implements ForLeadership {}

  /** The data disk has taken the write that an offer of leadership asked for. Never lost. */
  record DataProbed(long regionId) implements ForLeadership {}

  /** The region was taken in by another one, which has its data now. Never lost. */
  record Absorbed(long regionId) implements ForAdmin {}

  /** The apply worker has worked off the backlog that the peer was waiting behind. Never lost. */
  record ApplyDrained(long regionId) implements ForLog {}
}
