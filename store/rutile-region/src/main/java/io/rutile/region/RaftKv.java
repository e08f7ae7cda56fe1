package io.rutile.region;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.proto.kvrpcpb.Context;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which the transaction layer reads and writes this store's regions.
 * Raftstore implements it, as does a single engine in unit tests. It validates a request's region
 * context: store, peer, epoch, term, leadership, flashback, disk space and key range. Thread-safe
 * and non-blocking.
 *
 * <p>Unless the store has failed, reads and writes fail only with {@link RegionErrorException}. The
 * exception is a replica read that is blocked by a memory lock on the leader, which fails as it
 * would for a stored lock.
 */
public interface RaftKv {
  /**
   * Takes a consistent snapshot of the region that satisfies {@code guard}. If the leader's lease
   * is valid, the returned stage is already complete. The caller closes the snapshot.
   */
  CompletionStage<RegionSnapshot> snapshot(RegionContext context, ReadGuard guard);

  /**
   * A reader of the row cache, for linearizable reads on the leader without a snapshot. Null if the
   * region cannot serve such a read immediately; {@link #snapshot} reports why.
   */
  default @Nullable RowCacheReader rowCacheReader(RegionContext context) {
    return null;
  }

  /**
   * A region that this store leads.
   *
   * @param context a request context with the region's ID and epoch and this store's peer
   */
  record LeaderRegion(Context context, KeyRange keys) {}

  /** Finds the region that contains a key. Returns null unless this store leads it. */
  default @Nullable LeaderRegion findLeaderRegion(byte[] encodedKey) {
    return null;
  }

  /**
   * Maps a failure in reading a region snapshot to the error for the client. Corruption becomes a
   * region error if another replica can serve the request.
   */
  default Throwable onReadFailure(long regionId, Throwable failure) {
    return failure;
  }

  /** Whether an observer needs the old values of keys that are written in this region. */
  default boolean needsOldValues(long regionId) {
    return false;
  }

  /**
   * Replicates and applies {@code data} atomically. The stage completes after the write is applied
   * on this store, or once it is committed if this store's disk has stalled and another store has
   * taken over. A failure with {@code undetermined_result} means that it may still be applied.
   *
   * <p>Such a failure comes only after this store has stopped serving the region in the proposal's
   * term, and it does not serve the region again until the write is applied or overwritten in the
   * log. Callers rely on this, since they release the write's latches and memory locks on failure.
   *
   * @param onProposed runs once the write is in the leader's log, where it may still be lost; must
   *     be short. Not run if the write is rejected
   */
  CompletionStage<Applied> propose(RegionContext context, WriteBatchData data, Runnable onProposed);

  default CompletionStage<Applied> propose(RegionContext context, WriteBatchData data) {
    return propose(context, data, () -> {});
  }

  /**
   * Starts or finishes a flashback of the region. In between, ordinary writes, and ordinary
   * transactional reads at or above {@code startTs}, fail with flashback_in_progress, and the
   * region keeps its range and peers. The state survives restarts and leader changes. Idempotent.
   *
   * @param startTs the flashback's start_ts, or 0 to finish it
   */
  default CompletionStage<Void> setFlashback(RegionContext context, long startTs) {
    return CompletableFuture.failedFuture(
        RegionErrors.message(
            ErrorCodes.RAFTSTORE_UNKNOWN,
            ErrorCategory.CALLER,
            "this region does not support flashback"));
  }
}
