package io.rutile.txn.testing;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.CachedRows;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.Applied;
import io.rutile.region.Modify;
import io.rutile.region.RaftKv;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.RowCacheReader;
import io.rutile.region.WriteBatchData;
import io.rutile.region.WriteTimeline;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RaftKv} for one region on one engine, without replication: the proposing thread applies
 * the write. If the engine has no row cache, rows stay cached until the next write. Requests use
 * {@link #REGION_ID} or no region ID. Proposals can be held, to test what is visible before they
 * are applied.
 */
public final class SingleEngineKv implements RaftKv {
  public static final long REGION_ID = 1;

  private record RowKey(Cf cf, String key) {}

  private record CacheEntry(long index, CachedRow row) {}

  private record HeldProposal(WriteBatchData data, CompletableFuture<Applied> reply) {}

  private final KvEngine engine;
  private final long regionId;
  private final byte[] start;
  private final byte[] end;
  private final List<HeldProposal> held = new ArrayList<>();
  private boolean holding;
  private @Nullable RuntimeException nextFailure;
  private volatile long term = 6;
  private volatile long index = 5;
  private volatile boolean maxTsSynced = true;
  private volatile long flashbackStartTs;
  private volatile boolean almostFull;
  private volatile boolean leased = true;
  private volatile @Nullable Error nextReadError;
  private final Map<RowKey, CacheEntry> rows = new ConcurrentHashMap<>();
  private final AtomicInteger hits = new AtomicInteger();

  public SingleEngineKv(KvEngine engine) {
    this(engine, Bytes.EMPTY, Bytes.EMPTY);
  }

  /** A region of the encoded keys [start, end). */
  public SingleEngineKv(KvEngine engine, byte[] start, byte[] end) {
    this(engine, REGION_ID, start, end);
  }

  /** One of several regions on an engine. */
  public SingleEngineKv(KvEngine engine, long regionId, byte[] start, byte[] end) {
    this.engine = engine;
    this.regionId = regionId;
    this.start = start;
    this.end = end;
  }

  /** Holds all further proposals until {@link #releaseProposals()}. */
  public synchronized void holdProposals() {
    holding = true;
  }

  public synchronized int heldProposals() {
    return held.size();
  }

  /** Drops the held proposals, as a leader change may. */
  public void loseProposals() {
    List<HeldProposal> dropped;
    synchronized (this) {
      holding = false;
      dropped = List.copyOf(held);
      held.clear();
    }
    dropped.forEach(write -> write.reply().completeExceptionally(RegionErrors.staleCommand()));
  }

  public void releaseProposals() {
    List<HeldProposal> released;
    synchronized (this) {
      holding = false;
      released = List.copyOf(held);
      held.clear();
    }
    released.forEach(write -> apply(write.data(), write.reply()));
  }

  public void setAlmostFull(boolean full) {
    almostFull = full;
  }

  /** The next proposal fails with {@code failure} and is not applied. */
  public synchronized void failNextProposal(RuntimeException failure) {
    nextFailure = failure;
  }

  /**
   * Makes every read of the next snapshot throw {@code error}, to simulate an unexpected JVM error.
   */
  public void breakNextSnapshot(Error error) {
    nextReadError = error;
  }

  /**
   * Starts a new term. Commands that took their snapshot in the old term fail when they propose.
   */
  public synchronized void nextTerm() {
    term++;
  }

  public long term() {
    return term;
  }

  public void setMaxTsSynced(boolean synced) {
    maxTsSynced = synced;
  }

  @Override
  public CompletionStage<RegionSnapshot> snapshot(RegionContext context, ReadGuard guard) {
    long region = context.regionId();
    if (region != 0 && region != regionId) {
      return CompletableFuture.failedFuture(RegionErrors.regionNotFound(region));
    }
    // Read the index first: the snapshot may be newer than its index, but never older.
    long snapshotIndex = index;
    EngineSnapshot snapshot = engineSnapshot();
    return CompletableFuture.completedFuture(
        new EngineRegionSnapshot(
            snapshot,
            regionId,
            start,
            end,
            term,
            snapshotIndex,
            maxTsSynced,
            flashbackStartTs,
            engine.cachedRows() != null
                ? snapshot::offerToRowCache
                : (cf, key, row) ->
                    rows.put(new RowKey(cf, Bytes.hex(key)), new CacheEntry(snapshotIndex, row))));
  }

  private EngineSnapshot engineSnapshot() {
    Error error = nextReadError;
    if (error == null) {
      return engine.snapshot();
    }
    nextReadError = null;
    Class<?>[] type = {EngineSnapshot.class};
    return (EngineSnapshot)
        Proxy.newProxyInstance(
            EngineSnapshot.class.getClassLoader(),
            type,
            (proxy, method, arguments) -> {
              if (method.getName().equals("close")) {
                return null;
              }
              throw error;
            });
  }

  @Override
  public @Nullable LeaderRegion findLeaderRegion(byte[] encodedKey) {
    return Bytes.inRange(encodedKey, start, end)
        ? new LeaderRegion(
            Context.newBuilder().setRegionId(regionId).build(), new KeyRange(start, end))
        : null;
  }

  @Override
  public @Nullable RowCacheReader rowCacheReader(RegionContext context) {
    if (context.regionId() != regionId) {
      return null;
    }
    return new RowCacheReader() {
      @Override
      public @Nullable CachedRow find(Cf cf, byte[] encodedKey) {
        CachedRow row = cached(cf, encodedKey);
        if (row != null) {
          hits.incrementAndGet();
        }
        return row;
      }

      @Override
      public boolean validate() {
        return leased;
      }
    };
  }

  private @Nullable CachedRow cached(Cf cf, byte[] encodedKey) {
    CachedRows cache = engine.cachedRows();
    if (cache != null) {
      return Bytes.inRange(encodedKey, start, end) ? cache.find(cf, encodedKey) : null;
    }
    CacheEntry entry = rows.get(new RowKey(cf, Bytes.hex(encodedKey)));
    return entry == null || entry.index() != index ? null : entry.row();
  }

  @Override
  public CompletionStage<Void> setFlashback(RegionContext context, long startTs) {
    flashbackStartTs = startTs;
    return CompletableFuture.completedFuture(null);
  }

  /** The number of row cache hits. */
  public int hits() {
    return hits.get();
  }

  /** Sets whether the leader lease is valid, which row cache reads require. */
  public void setLeased(boolean valid) {
    leased = valid;
  }

  @Override
  public CompletionStage<Applied> propose(
      RegionContext context, WriteBatchData data, Runnable onProposed) {
    long region = context.regionId();
    if (region != 0 && region != regionId) {
      return CompletableFuture.failedFuture(RegionErrors.regionNotFound(region));
    }
    if (context.term() != 0 && context.term() != term) {
      return CompletableFuture.failedFuture(RegionErrors.staleCommand());
    }
    if (almostFull && data.diskFull() == WriteBatchData.DiskFull.NOT_ALLOWED) {
      return CompletableFuture.failedFuture(RegionErrors.diskFull(List.of(1L), "almost full"));
    }
    CompletableFuture<Applied> reply = new CompletableFuture<>();
    synchronized (this) {
      if (nextFailure != null) {
        reply.completeExceptionally(nextFailure);
        nextFailure = null;
        return reply;
      }
      onProposed.run();
      if (holding) {
        held.add(new HeldProposal(data, reply));
        return reply;
      }
    }
    apply(data, reply);
    return reply;
  }

  private void apply(WriteBatchData data, CompletableFuture<Applied> reply) {
    Applied applied;
    try {
      applied = apply(data);
    } catch (RuntimeException e) {
      reply.completeExceptionally(e);
      return;
    }
    reply.complete(applied);
  }

  /** Applies a write without checking the term. */
  public Applied apply(WriteBatchData data) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (Modify modify : data.modifies()) {
        add(batch, modify);
      }
      synchronized (this) {
        // Increment before and after the write, so that a row cached meanwhile is never served.
        index++;
        engine.write(batch, false);
        index++;
        return new Applied(term, index, new WriteTimeline(0));
      }
    }
  }

  private void add(WriteBatch batch, Modify modify) {
    switch (modify) {
      case Modify.Put put -> {
        requireInside(put.key());
        batch.put(put.cf(), KeyCodec.dataKey(put.key()), put.value());
      }
      case Modify.Delete delete -> {
        requireInside(delete.key());
        batch.delete(delete.cf(), KeyCodec.dataKey(delete.key()));
      }
      case Modify.DeleteRange range -> {
        requireInside(range.start());
        requireEndInside(range.end());
        if (!range.notifyOnly()) {
          batch.deleteRange(
              range.cf(), KeyCodec.dataKey(range.start()), KeyCodec.dataEndKey(range.end()));
        }
      }
    }
  }

  /** Checks an exclusive end key; an empty one is unbounded. */
  private void requireEndInside(byte[] bound) {
    if (end.length > 0 && (bound.length == 0 || Bytes.compare(bound, end) > 0)) {
      throw RegionErrors.keyNotInRegion(bound, regionId, start, end);
    }
  }

  private void requireInside(byte[] key) {
    if (!Bytes.inRange(key, start, end)) {
      throw RegionErrors.keyNotInRegion(key, regionId, start, end);
    }
  }
}
