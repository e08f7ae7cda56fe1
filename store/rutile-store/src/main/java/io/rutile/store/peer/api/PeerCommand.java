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
import io.rutile.store.heal.HashComparison;
import io.rutile.store.region.SplitScan;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A command for one peer of a store loop. It is never lost, unless its variant says otherwise. */
public sealed interface PeerCommand extends StoreCommand {
  long regionId();

  /** Fails the command, because its peer does not exist or the store is closing. */
  default void fail(RegionErrorException reason) {}

  /** Handled by the peer's log component. */
  sealed interface ForLog extends PeerCommand {}

  /** Handled by the peer's leadership component. */
  sealed interface ForLeadership extends PeerCommand {}

  /** Handled by the peer's admin component. */
  sealed interface ForAdmin extends PeerCommand {}

  /** Handled by the peer's repair component. */
  sealed interface ForRepair extends PeerCommand {}

  /** A write. Rejected up front if the loop is backlogged, and never lost after that. */
  record Write(long regionId, WriteRequest request) implements PeerCommand {
    @Override
    public void fail(RegionErrorException reason) {
      request.fail(reason);
    }
  }

  /** A read. Rejected up front if the loop is backlogged, and never lost after that. */
  record Read(long regionId, ReadRequest request) implements PeerCommand {
    @Override
    public void fail(RegionErrorException reason) {
      request.fail(reason);
    }
  }

  /** A step of a PD operator. May be lost: PD repeats it. */
  record OperatorStep(RegionHeartbeatResponse step) implements ForAdmin {
    @Override
    public long regionId() {
      return step.getRegionId();
    }
  }

  /** max_ts has been raised to the timestamp from TSO request {@code round}. Never lost. */
  record MaxTsSynced(long regionId, long round) implements ForLeadership {}

  record Split(
      long regionId, RegionEpoch epoch, List<byte[]> keys, CompletableFuture<List<Region>> done)
      implements ForAdmin {
    @Override
    public void fail(RegionErrorException reason) {
      done.completeExceptionally(reason);
    }
  }

  /** Prepares a flashback, or finishes it if {@code startTs} is 0. */
  record Flashback(long regionId, RegionContext context, long startTs, CompletableFuture<Void> done)
      implements ForAdmin {
    @Override
    public void fail(RegionErrorException reason) {
      done.completeExceptionally(reason);
    }
  }

  /** PD has allocated the IDs for a split. */
  record SplitIds(
      long regionId,
      RegionEpoch epoch,
      List<byte[]> keys,
      List<SplitID> ids,
      CompletableFuture<List<Region>> done)
      implements ForAdmin {
    @Override
    public void fail(RegionErrorException reason) {
      done.completeExceptionally(reason);
    }
  }

  /** Completes once the leader has applied everything proposed so far. */
  record AwaitApplied(long regionId, RegionEpoch epoch, CompletableFuture<Void> done)
      implements PeerCommand {
    @Override
    public void fail(RegionErrorException reason) {
      done.completeExceptionally(reason);
    }
  }

  /** Asks the leader whether the region's range or members are about to change. */
  record QueryEpochChange(long regionId, CompletableFuture<Boolean> done) implements ForAdmin {
    @Override
    public void fail(RegionErrorException reason) {
      done.completeExceptionally(reason);
    }
  }

  /**
   * The result of a split check. May be lost: the check is repeated.
   *
   * @param result the size, split keys and bucket keys; null if the region cannot be read
   */
  record SizeChecked(long regionId, RegionEpoch epoch, SplitScan.@Nullable Result result)
      implements ForAdmin {}

  /**
   * A batch of log entries was read for a follower that needs entries from {@code low}. Never lost.
   *
   * @param firstRead the first index that was read: {@code low - 1} if the log had that entry,
   *     whose term the append needs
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

  /** Sending a snapshot has succeeded or failed. Never lost. */
  record SnapshotSent(long regionId, long toPeerId, boolean ok) implements ForLog {}

  /** A received snapshot is in the engine. Never lost. */
  record SnapshotInstalled(long regionId, long peerId) implements ForLog {}

  /**
   * Asks this region to absorb a prepared merge source on this store, if its epoch is still {@code
   * epoch}. May be lost: the source repeats it.
   */
  record CommitMerge(long regionId, RegionEpoch epoch, AdminRequest command) implements ForAdmin {}

  /** Asks the region's leader to transfer leadership to this peer. May be lost. */
  record RequestLeadership(long regionId) implements ForLeadership {}

  /** The merge target that this source peer had stopped for is gone, so it resumes. Never lost. */
  record Unfreeze(long regionId) implements ForAdmin {}

  /**
   * Asks the peer to give up its range, because a snapshot of {@code snapshotRegion} overlaps it.
   * Never lost.
   *
   * @param callback receives the region's state once its peer is unloaded and has nothing in
   *     flight, or null if the peer keeps its range
   */
  record YieldRange(
      long regionId, Region snapshotRegion, Consumer<@Nullable RegionLocalState> callback)
      implements ForAdmin {
    @Override
    public void fail(RegionErrorException reason) {
      callback.accept(null);
    }
  }

  /**
   * PD's response to a stale peer check: the region or, if it no longer exists, the regions that
   * own its keys. Empty if those do not cover all its keys. May be lost.
   */
  record RegionLookedUp(long regionId, List<Region> regions) implements ForRepair {}

  /** The region's oldest entries keep the Raft log from freeing files. May be lost; it repeats. */
  record ForceLogGc(long regionId) implements ForAdmin {}

  /**
   * The peer's range prevents a newer region from voting on this store. May be lost: the vote
   * request is resent.
   */
  record BlocksVote(long regionId) implements ForRepair {}

  /**
   * Starts a consistency check.
   *
   * @param scrub whether this is a background check, which is rejected if a mismatch would stop a
   *     store
   * @param done completes once the leader has sent its hash
   */
  record CheckConsistency(long regionId, boolean scrub, CompletableFuture<HashComparison> done)
      implements ForRepair {
    @Override
    public void fail(RegionErrorException reason) {
      done.completeExceptionally(reason);
    }
  }

  /**
   * Proposes ComputeHash, now that the cluster's stores are known.
   *
   * @param hasTikvStores whether any of them runs TiKV
   */
  record ComputeHash(long regionId, boolean hasTikvStores, CompletableFuture<HashComparison> done)
      implements ForRepair {
    @Override
    public void fail(RegionErrorException reason) {
      done.completeExceptionally(reason);
    }
  }

  /** The hash of the peer's data as of {@code index}, or null if it could not be computed. */
  record HashComputed(long regionId, long peerId, long index, @Nullable RegionHash hash)
      implements ForRepair {}

  /**
   * Forces this peer to lead without the peers on {@code failedStores}.
   *
   * @param done runs once the peer leads, or the attempt has failed
   */
  record ForceLeader(long regionId, Set<Long> failedStores, Runnable done) implements ForRepair {
    @Override
    public void fail(RegionErrorException reason) {
      done.run();
    }
  }

  /**
   * Makes a force leader demote the failed voters, and then return to normal operation.
   *
   * @param done runs when that has succeeded or failed
   */
  record DemoteFailed(long regionId, List<Peer> failedVoters, Runnable done) implements ForRepair {
    @Override
    public void fail(RegionErrorException reason) {
      done.run();
    }
  }

  /** Data that the log refers to is lost on this store. Never lost. */
  record DataMissing(long regionId) implements ForRepair {}

  /** Destroys the peer, but keeps its data, including unapplied writes, for unsafe recovery. */
  record Tombstone(long regionId, Runnable done) implements ForRepair {
    @Override
    public void fail(RegionErrorException reason) {
      done.run();
    }
  }

  /**
   * Transfers leadership away for shutdown. {@code onNoTarget} runs if no other peer could lead.
   */
  record DrainLeader(long regionId, Runnable onNoTarget) implements ForLeadership {
    @Override
    public void fail(RegionErrorException reason) {
      onNoTarget.run();
    }
  }

  /**
   * Transfers leadership away, because the store or this replica is not fit to lead. May be lost:
   * it is repeated.
   */
  record Evacuate(long regionId) implements PeerCommand {}

  /**
   * The in-memory pessimistic locks have been replicated, so the leader transfer to this successor
   * can proceed.
   */
  record LocksReplicated(long regionId, long successorId) implements ForLeadership {}

  /**
   * The data disk has completed the test write that a follower makes before it accepts a leader
   * transfer. Never lost.
   */
  record DataProbed(long regionId) implements ForLeadership {}

  /** The merge target has absorbed this region and owns its data. Never lost. */
  record Absorbed(long regionId) implements ForAdmin {}

  /** The apply worker has drained the backlog that the peer was waiting for. Never lost. */
  record ApplyDrained(long regionId) implements ForLog {}
}
