package io.rutile.txn.scheduler;

import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.Applied;
import io.rutile.region.RaftKv;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.groups.TaskPriority;
import io.rutile.txn.latch.LatchRequest;
import io.rutile.txn.request.Dispatcher;
import io.rutile.txn.request.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Proposes a write to a whole range under the latches of the keys that are locked in it.
 *
 * <p>Any reader may resolve a leftover lock. Without the latch, it could read the lock before a
 * range deletion and commit it afterwards, which would bring the row back, or leave a commit record
 * without its value. Locks that are acquired after the scan are not covered, since writers must
 * stay out of a range that is being deleted. Thread-safe.
 */
public final class RangeWriter {
  /** Bounds the memory for the keys. The locks beyond it get no latch, as in TiKV. */
  private static final long MAX_KEY_BYTES = 16 << 20;

  private static final int KEY_OVERHEAD_BYTES = 32;
  private static final ReadOptions SCAN = ReadOptions.DEFAULT.withFillCache(false);

  private final TxnScheduler scheduler;
  private final RaftKv raftKv;

  public RangeWriter(TxnScheduler scheduler) {
    this.scheduler = scheduler;
    this.raftKv = scheduler.deps().raftKv();
  }

  /** Proposes {@code data}, which changes the encoded keys of {@code range}. */
  public CompletionStage<Applied> write(Context context, KeyRange range, WriteBatchData data) {
    Dispatcher dispatcher = scheduler.deps().dispatcher();
    RequestContext request = dispatcher.accept(context, TaskPriority.SYSTEM);
    RegionContext region = request.region();
    return raftKv
        .snapshot(region, ReadGuard.LEADER)
        .thenComposeAsync(
            snapshot -> {
              try (snapshot) {
                return propose(region.withTerm(snapshot.term()), lockedKeys(snapshot, range), data);
              } catch (RuntimeException e) {
                return CompletableFuture.failedFuture(raftKv.onReadFailure(region.regionId(), e));
              }
            },
            task -> dispatcher.resume(request, task));
  }

  private static List<byte[]> lockedKeys(RegionSnapshot snapshot, KeyRange range) {
    List<byte[]> keys = new ArrayList<>();
    long bytes = 0;
    try (EngineIterator locks = snapshot.iterator(Cf.LOCK, range.start(), range.end(), SCAN)) {
      for (locks.seekToFirst(); locks.valid() && bytes < MAX_KEY_BYTES; locks.next()) {
        keys.add(locks.key());
        bytes += keys.getLast().length + KEY_OVERHEAD_BYTES;
      }
    }
    return keys;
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
