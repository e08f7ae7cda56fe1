package io.rutile.txn.storage;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.error.Async;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.RaftKv;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.command.ReadPreparation;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.ReadSpec;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Gives a coprocessor query snapshots of other regions on this store, as an index lookup needs.
 * Only regions that can be read immediately are opened, since the query holds a thread and a
 * snapshot while it waits, and its client can fetch the other rows itself. Thread-safe.
 */
public final class ExtraRegions {
  private final RaftKv raftKv;
  private final ConcurrencyManager concurrency;

  ExtraRegions(RaftKv raftKv, ConcurrencyManager concurrency) {
    this.raftKv = raftKv;
    this.concurrency = concurrency;
  }

  /**
   * The result of opening a region.
   *
   * @param snapshot the snapshot, which the caller closes; null if this store does not lead the
   *     region, has no valid lease, or a lock or flashback blocks the read
   * @param keys the key range to which this result applies, so that its other keys need not be
   *     tried one by one
   */
  public record OpenResult(@Nullable RegionSnapshot snapshot, KeyRange keys) {}

  /**
   * Opens the region that contains a key.
   *
   * @param context the query's context
   * @param keys all keys that may be read from the snapshot, since memory locks are checked once,
   *     before it is taken
   */
  public OpenResult open(Context context, ReadSpec spec, byte[] encodedKey, KeyRange keys) {
    if (context.getStaleRead() || context.getReplicaRead()) {
      return new OpenResult(null, keys);
    }
    RaftKv.LeaderRegion leaderRegion = raftKv.findLeaderRegion(encodedKey);
    if (leaderRegion == null) {
      return new OpenResult(null, new KeyRange(encodedKey, Bytes.next(encodedKey)));
    }
    try {
      ReadPreparation.prepareRanges(concurrency, context, spec, List.of(keys));
    } catch (TxnException e) {
      return new OpenResult(null, keys);
    }
    return new OpenResult(snapshot(context, spec, leaderRegion.context()), leaderRegion.keys());
  }

  private @Nullable RegionSnapshot snapshot(Context context, ReadSpec spec, Context region) {
    Context regionContext =
        context.toBuilder()
            .setRegionId(region.getRegionId())
            .setRegionEpoch(region.getRegionEpoch())
            .setPeer(region.getPeer())
            .clearTerm()
            .build();
    CompletableFuture<RegionSnapshot> pending =
        raftKv.snapshot(RegionContext.of(regionContext), ReadGuard.LEADER).toCompletableFuture();
    if (!pending.isDone()) {
      Async.thenAccept(pending, RegionSnapshot::close);
      return null;
    }
    try {
      return unlessInFlashback(pending.join(), spec.readTs());
    } catch (CompletionException e) {
      return null;
    }
  }

  private static @Nullable RegionSnapshot unlessInFlashback(RegionSnapshot snapshot, long readTs) {
    long flashback = snapshot.flashbackStartTs();
    if (flashback != 0 && Long.compareUnsigned(readTs, flashback) >= 0) {
      snapshot.close();
      return null;
    }
    return snapshot;
  }
}
