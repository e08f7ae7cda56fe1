package io.rutile.region;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.proto.kvrpcpb.Context;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Access to the regions of this store, implemented by replication (and by a single engine in unit
 * tests). All checks of a request's region context (store, peer, epoch, term, leadership,
 * flashback, disk space, key range) happen behind it. Safe for use by any thread; nothing here
 * blocks.
 *
 * <p>Both stages fail with {@link RegionErrorException} and with nothing else, unless the store is
 * broken; but a read of a replica that meets a lock in the leader's memory fails with the lock, as
 * if it stood in the data.
 */
public interface RaftKv {
  /**
   * A consistent snapshot of the region that satisfies {@code guard}. With a valid lease the stage
   * is complete on return. The caller closes the snapshot.
   */
  CompletionStage<RegionSnapshot> snapshot(RegionContext context, ReadGuard guard);

  /**
   * Rows for linearizable reads on the leader that cost no snapshot. Null when the region cannot
   * serve such a read at once, whatever the reason: {@link #snapshot} tells.
   */
  default @Nullable RowCacheReader rowCacheReader(RegionContext context) {
    return null;
  }

  /**
   * A region that this store leads.
   *
   * @param context its id and epoch and this store's peer, as a request for it names them
   */
  record Leading(Context context, KeyRange keys) {}

  /** Finds a region by a key, for a read that began elsewhere; null unless this store leads it. */
  default @Nullable Leading leading(byte[] encodedKey) {
    return null;
  }

  /**
   * What a client is told of a request that failed while reading a snapshot of the region. Corrupt
   * data becomes a region error if another replica may serve the request.
   */
  default Throwable onReadFailure(long regionId, Throwable failure) {
    return failure;
  }

  /** Whether it is worth noting what keys of the region had before a write changes them. */
  default boolean wantsBefore(long regionId) {
    return false;
  }

  /**
   * Replicates and applies {@code data} atomically. The stage completes after the write is applied
   * on the leader; a failure with {@code undetermined_result} means that it may still be applied.
   *
   * <p>Such a failure comes only after this store has stopped serving the region in the term of the
   * proposal, and it does not serve it again before the write is applied or replaced in the log.
   * Callers count on that: the latches and memory locks which they hold for the write end with it.
   *
   * @param onProposed run once the write is in the leader's log, from where it may still get lost;
   *     must be short. Not run when the write is refused
   */
  CompletionStage<Applied> propose(RegionContext context, WriteBatchData data, Runnable onProposed);

  /** The same for callers that wait until the write is applied. */
  default CompletionStage<Applied> propose(RegionContext context, WriteBatchData data) {
    return propose(context, data, () -> {});
  }

  /**
   * Begins a flashback of the region, or ends it. While it goes on, ordinary writes and reads at or
   * above {@code startTs} are refused with flashback_in_progress, and the region keeps its range
   * and its peers. Survives restarts and changes of leader. Doing it twice does no harm.
   *
   * @param startTs of the flashback that begins; 0 when it ends
   */
  default CompletionStage<Void> setFlashback(RegionContext context, long startTs) {
    return CompletableFuture.failedFuture(
        RegionErrors.message(
            ErrorCodes.RAFTSTORE_UNKNOWN,
            ErrorCategory.CALLER,
            "this region does not support flashback"));
  }
}
