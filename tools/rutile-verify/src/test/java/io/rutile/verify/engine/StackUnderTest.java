package io.rutile.verify.engine;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.config.ConfigRecords;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.index.IndexOptions;
import io.rutile.engine.index.IndexedEngine;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.raft.core.LeaderLease;
import io.rutile.region.Applied;
import io.rutile.region.RaftKv;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.RowCacheReader;
import io.rutile.region.WriteBatchData;
import io.rutile.store.read.StoreRegionSnapshot;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.SafeTs;
import io.rutile.txn.deadlock.DeadlockTransport;
import io.rutile.txn.gc.GcSettings;
import io.rutile.txn.gc.LocalRegions.LocalRegion;
import io.rutile.txn.gc.SafePoints;
import io.rutile.txn.gc.VersionFilter;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.request.RequestScope;
import io.rutile.txn.storage.RawKv;
import io.rutile.txn.storage.StorageOptions;
import io.rutile.txn.storage.TxnKv;
import io.rutile.txn.storage.TxnStorage;
import io.rutile.txn.testing.SingleEngineKv;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A store without Raft: the transaction layer and GC over one region, on RocksDB and its indexes,
 * with every optimization randomly on or off. Only compactions run on other threads.
 */
final class StackUnderTest implements AutoCloseable {
  final KvEngine engine;
  private final ManualTimers timers = new ManualTimers(StoreModel.START_MILLIS);
  private final DeferredPool pool = new DeferredPool();

  private final SingleEngineKv writes;
  private final TxnStorage storage;
  private final String options;
  private final boolean inline;

  StackUnderTest(Path directory, StoreModel model, SplittableRandom random) {
    Map<String, String> rocks = rocksSettings(random);
    IndexOptions indexes =
        new IndexOptions(
                32 << 10, 1 + random.nextInt(8), 2 << random.nextInt(6), 8 << random.nextInt(8))
            .only(mostly(random), mostly(random), mostly(random), mostly(random));
    Map<String, String> gc =
        Map.of(
            "gc.enable-compaction-filter", "" + mostly(random),
            "gc.batch-keys", random.nextBoolean() ? "3" : "512",
            "gc.auto-compaction.redundant-rows-threshold", random.nextBoolean() ? "5" : "50000");
    inline = mostly(random);
    options = indexes + " " + rocks + " " + gc + " inline=" + inline;

    VersionFilter filter = new VersionFilter();
    engine =
        IndexedEngine.over(
            RocksKvEngine.open(directory, RocksConfig.small().with(rocks), filter), indexes);

    writes = new SingleEngineKv(engine);
    storage =
        TxnStorage.start(
            new StorageOptions(
                StorageOptions.Settings.defaults(APIVersion.V1, 1),
                new Gate(),
                engine,
                count -> CompletableFuture.completedFuture(model.now()),
                DeadlockTransport.NONE,
                timers,
                timers,
                (name, threads, maxTasks) -> pool,
                new MetricRegistry(),
                MemoryQuota.unlimited()));
    storage.startGc(
        List::of,
        () -> List.of(new LocalRegion(1, Bytes.EMPTY, Bytes.EMPTY, engine.changes())),
        () -> CompletableFuture.completedFuture(SafePoints.ofCluster(model.safePoint())),
        filter,
        ConfigRecords.with(GcSettings.defaults(), gc),
        () -> false);
  }

  private static Map<String, String> rocksSettings(SplittableRandom random) {
    Map<String, String> settings = new HashMap<>();
    settings.put("rocksdb.enable-block-reader", "" + mostly(random));
    settings.put("rocksdb.point-deletes-max", random.nextInt(4) == 0 ? "4096" : "4");
    for (String cf : List.of("rocksdb.defaultcf.", "rocksdb.writecf.", "rocksdb.lockcf.")) {
      settings.put(cf + "block-size", "1KB");
      settings.put(cf + "write-buffer-size", random.nextBoolean() ? "64KB" : "1MB");
      settings.put(cf + "bloom-filter-bits-per-key", mostly(random) ? "10" : "0");
      settings.put(cf + "level0-file-num-compaction-trigger", random.nextBoolean() ? "2" : "8");
    }
    return settings;
  }

  private static boolean mostly(SplittableRandom random) {
    return random.nextInt(4) > 0;
  }

  /** Runs code that sends requests, as an event loop does if inline requests are on. */
  void asClient(Runnable requests) {
    if (inline) {
      RequestScope.run(
          () -> false, () -> false, task -> pool.resume(Priority.NORMAL, task), requests);
    } else {
      requests.run();
    }
  }

  TxnKv txn() {
    return storage.txn();
  }

  RawKv raw() {
    return storage.raw();
  }

  /** Runs what is queued, GC included, and returns the response. */
  <R> R await(CompletionStage<R> stage) {
    pool.drain();
    CompletableFuture<R> response = stage.toCompletableFuture();
    if (!response.isDone()) {
      throw new AssertionError("the request got no response");
    }
    return response.join();
  }

  /** Lets GC fetch the safe point and run a round. */
  void collect() {
    pool.drain();
    timers.advanceNanos(GcSettings.defaults().pollInterval().toNanos());
    pool.drain();
  }

  /** Stops pinning the last shared snapshot, as a store's timer does. */
  void releaseSnapshot() {
    engine.maintain();
  }

  @Override
  public String toString() {
    return options;
  }

  @Override
  public void close() {
    pool.drain();
    storage.close();

    engine.close();
  }

  /** Reads through a store's own snapshots, and applies writes at once. */
  private final class Gate implements RaftKv {
    private final RegionHandle handle = new RegionHandle(SingleEngineKv.REGION_ID, 1, 0);

    @Override
    public CompletionStage<RegionSnapshot> snapshot(RegionContext context, ReadGuard guard) {
      Peer self = Peer.newBuilder().setId(1).setStoreId(1).build();
      Region region = Region.newBuilder().setId(handle.regionId()).addPeers(self).build();
      long term = writes.term();
      ReadView view =
          new ReadView(
              new RegionImage(region, self),
              true,
              false,
              term,
              1,
              term,
              true,
              0,
              new LeaderLease(0, 0),
              new SafeTs(handle::appliedIndex));
      return CompletableFuture.completedFuture(
          new StoreRegionSnapshot(engine.snapshot(), handle, view, engine.changes()));
    }

    @Override
    public @Nullable RowCacheReader rowCacheReader(RegionContext context) {
      return writes.rowCacheReader(context);
    }

    @Override
    public CompletionStage<Applied> propose(
        RegionContext context, WriteBatchData data, Runnable onProposed) {
      return writes.propose(context, data, onProposed);
    }
  }
}
