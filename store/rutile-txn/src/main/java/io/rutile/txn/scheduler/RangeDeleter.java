package io.rutile.txn.scheduler;

import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.Applied;
import io.rutile.region.Modify;
import io.rutile.region.RaftKv;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.region.WriteBatchData.DiskFull;
import io.rutile.txn.groups.TaskPriority;
import io.rutile.txn.latch.LatchRequest;
import io.rutile.txn.request.Dispatcher;
import io.rutile.txn.request.RequestContext;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * Deletes a range through Raft, under the latches of the keys that are locked in it.
 *
 * <p>Any reader may resolve a leftover lock. Without the latch, it could read the lock before a
 * range deletion and commit it afterwards, which would bring the row back, or leave a commit record
 * without its value. Locks that are acquired after the scan are not covered, since writers must
 * stay out of a range that is being deleted. Thread-safe.
 */
public final class RangeDeleter {
  /** A range with more locked keys than this is deleted in batches, to bound their memory. */
  private static final long BATCH_KEY_BYTES = 4 << 20;

  private static final int KEY_OVERHEAD_BYTES = 32;
  private static final ReadOptions SCAN = ReadOptions.DEFAULT.withFillCache(false);

  private final TxnScheduler scheduler;
  private final RaftKv raftKv;
  private final Dispatcher dispatcher;

  public RangeDeleter(TxnScheduler scheduler) {
    this.scheduler = scheduler;
    this.raftKv = scheduler.deps().raftKv();
    this.dispatcher = scheduler.deps().dispatcher();
  }

  /** Returns the write that deletes a range of encoded keys from all data CFs. */
  public static WriteBatchData deletion(KeyRange range, boolean notifyOnly) {
    List<Modify> modifies = new ArrayList<>();
    for (Cf cf : Cf.data()) {
      modifies.add(new Modify.DeleteRange(cf, range.start(), range.end(), notifyOnly));
    }
    return WriteBatchData.of(modifies).withDiskFull(DiskFull.ALMOST_FULL);
  }

  /** Deletes a range of encoded keys. After a failure, its first batches may be gone. */
  public CompletionStage<?> delete(Context context, KeyRange range) {
    return delete(dispatcher.accept(context, TaskPriority.SYSTEM), range);
  }

  private CompletionStage<?> delete(RequestContext request, KeyRange range) {
    return raftKv
        .snapshot(request.region(), ReadGuard.LEADER)
        .thenComposeAsync(
            snapshot -> {
              try (snapshot) {
                return deleteFirstBatch(request, snapshot, range);
              } catch (RuntimeException e) {
                throw new CompletionException(raftKv.onReadFailure(snapshot.regionId(), e));
              }
            },
            task -> dispatcher.resume(request, task))
        .thenCompose(end ->
            Arrays.equals(end, range.end())
                ? CompletableFuture.completedFuture(null)
                : delete(request, new KeyRange(end, range.end())));
  }

  /** Yields the end of the batch. */
  private CompletionStage<byte[]> deleteFirstBatch(
      RequestContext request, RegionSnapshot snapshot, KeyRange range) {
    List<byte[]> keys = new ArrayList<>();
    byte[] end;
    try (EngineIterator locks = snapshot.iterator(Cf.LOCK, range.start(), range.end(), SCAN)) {
      long bytes = 0;
      for (locks.seekToFirst(); locks.valid() && bytes < BATCH_KEY_BYTES; locks.next()) {
        keys.add(locks.key());
        bytes += keys.getLast().length + KEY_OVERHEAD_BYTES;
      }
      end = locks.valid() ? locks.key() : range.end();
    }
    WriteBatchData data = deletion(new KeyRange(range.start(), end), false);
    return propose(request.region().withTerm(snapshot.term()), keys, data).thenApply(_ -> end);
  }

  private CompletionStage<Applied> propose(
      RegionContext region, List<byte[]> keys, WriteBatchData data) {
    CompletableFuture<Void> latched = new CompletableFuture<>();
    LatchRequest latches = scheduler.latches().prepare(keys, () -> latched.complete(null));
    if (scheduler.latches().acquire(latches)) {
      latched.complete(null);
    }
    return latched
        .thenCompose(_ -> raftKv.propose(region, data))
        .whenComplete((_, _) -> scheduler.latches().release(latches));
  }
}
