package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.CONTEXT;
import static io.rutile.verify.engine.KeySpace.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.clock.Randoms;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.config.ConfigRecords;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.coprocessor.request.Coprocessor;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionFilter;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.index.IndexOptions;
import io.rutile.engine.index.IndexedEngine;
import io.rutile.engine.memory.ErraticEngine;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.raft.core.LeaderLease;
import io.rutile.region.Applied;
import io.rutile.region.OldValue;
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
import io.rutile.txn.gc.GcWorker;
import io.rutile.txn.gc.LocalRegions;
import io.rutile.txn.gc.LocalRegions.LocalRegion;
import io.rutile.txn.gc.SafePoints;
import io.rutile.txn.gc.VersionFilter;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.raw.RawCollector;
import io.rutile.txn.raw.TtlFilter;
import io.rutile.txn.request.InlineLoop;
import io.rutile.txn.request.RequestScope;
import io.rutile.txn.storage.BatchSink;
import io.rutile.txn.storage.RawKv;
import io.rutile.txn.storage.StorageOptions;
import io.rutile.txn.storage.TxnKv;
import io.rutile.txn.storage.TxnStorage;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.verify.engine.StoreModel.Version;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A store without Raft: the transaction layer and GC over one region, on RocksDB and its indexes,
 * with every optimization randomly on or off. Only compactions run on other threads.
 */
final class StackUnderTest implements AutoCloseable {
  final KvEngine engine;
  final Coprocessor coprocessor;
  private final StoreModel model;
  private final ManualTimers timers;
  private final DeferredPool pool = new DeferredPool();
  private final LocalRaftKv raftKv = new LocalRaftKv();
  private final SingleEngineKv writes;
  private final TxnStorage storage;
  private final String options;
  private final boolean inline;
  private final boolean wantsOldValues;

  StackUnderTest(Path directory, APIVersion api, StoreModel model, SplittableRandom random) {
    this.model = model;
    timers = new ManualTimers(model.wallMillis);
    Map<String, String> rocks = rocksSettings(random);
    IndexOptions indexes =
        new IndexOptions(
                (32 << 10) << random.nextInt(5),
                1 + random.nextInt(8),
                2 << random.nextInt(8),
                8 << random.nextInt(8))
            .withEnabled(
                usuallyTrue(random), usuallyTrue(random), usuallyTrue(random), usuallyTrue(random));
    Map<String, String> gc =
        new TreeMap<>(
            Map.of(
                "gc.enable-compaction-filter", "" + usuallyTrue(random),
                "gc.batch-keys", random.nextBoolean() ? "3" : "512",
                "gc.auto-compaction.redundant-rows-threshold",
                    random.nextBoolean() ? "5" : "50000"));
    inline = usuallyTrue(random);
    wantsOldValues = random.nextBoolean();
    options = indexes + " " + rocks + " " + gc + " inline=" + inline;

    MetricRegistry metrics = new MetricRegistry();
    VersionFilter filter = new VersionFilter();
    Map<Cf, CompactionFilter> filters =
        api == APIVersion.V1TTL
            ? Map.of(Cf.WRITE, filter, Cf.DEFAULT, new TtlFilter(timers, metrics))
            : Map.of(Cf.WRITE, filter);
    long seed = random.nextLong();
    engine =
        IndexedEngine.wrap(
            new ErraticEngine(
                RocksKvEngine.open(directory, RocksConfig.small().with(rocks), filters, null),
                seed),
            indexes);
    writes = new SingleEngineKv(new ApplyLanes(engine, seed));
    storage =
        TxnStorage.start(
            new StorageOptions(
                StorageOptions.Settings.defaults(api, 1),
                raftKv,
                engine,
                count -> CompletableFuture.completedFuture(model.allocate(count)),
                DeadlockTransport.NONE,
                timers,
                timers,
                (name, threads, maxTasks) -> pool,
                metrics,
                MemoryQuota.unlimited()));
    coprocessor =
        new Coprocessor(
            storage, timers, Randoms.seeded(0), ConfigRecords.defaults(Coprocessor.Settings.class));
    startGc(api, filter, ConfigRecords.with(GcSettings.defaults(), gc));
  }

  private void startGc(APIVersion api, VersionFilter filter, GcSettings settings) {
    LocalRegions local =
        () -> List.of(new LocalRegion(1, Bytes.EMPTY, Bytes.EMPTY, engine.changeCount()));
    RawCollector.LeaderRegions ledRegions =
        () ->
            List.of(
                new RawCollector.LeaderRegion(
                    CONTEXT, Bytes.EMPTY, Bytes.EMPTY, engine.changeCount()));
    GcWorker worker =
        storage.startGc(
            ledRegions,
            local,
            () -> CompletableFuture.completedFuture(SafePoints.ofCluster(model.safePoint())),
            filter,
            settings,
            () -> false);
    storage.startTtlChecker(local, worker.runtime().compactions(), Duration.ofMinutes(1));
    if (api == APIVersion.V2) {
      SafePoints noBarriers = SafePoints.ofCluster(TimeStamp.MAX).exclusive();
      storage.startRawExpiry(
          worker,
          ledRegions,
          () -> CompletableFuture.completedFuture(noBarriers),
          () -> Duration.ofMinutes(1));
    }
  }

  /** With tiny levels, a history's data spreads over all of them. */
  private static Map<String, String> rocksSettings(SplittableRandom random) {
    Map<String, String> settings = new TreeMap<>();
    settings.put("rocksdb.enable-block-reader", "" + usuallyTrue(random));
    settings.put("rocksdb.point-deletes-max", random.nextInt(4) == 0 ? "4096" : "4");
    settings.put("rocksdb.titan.enabled", "" + !usuallyTrue(random));
    settings.put("rocksdb.defaultcf.titan.min-blob-size", "300B");
    boolean tinyLevels = random.nextBoolean();
    for (String cf : List.of("rocksdb.defaultcf.", "rocksdb.writecf.", "rocksdb.lockcf.")) {
      settings.put(cf + "block-size", "1KB");
      settings.put(cf + "write-buffer-size", random.nextBoolean() ? "64KB" : "1MB");
      settings.put(cf + "bloom-filter-bits-per-key", usuallyTrue(random) ? "10" : "0");
      settings.put(cf + "level0-file-num-compaction-trigger", random.nextBoolean() ? "2" : "8");
      if (tinyLevels) {
        settings.put(cf + "max-bytes-for-level-base", "2KB");
        settings.put(cf + "max-bytes-for-level-multiplier", "2");
        settings.put(cf + "target-file-size-base", "4KB");
      }
    }
    return settings;
  }

  private static boolean usuallyTrue(SplittableRandom random) {
    return random.nextInt(4) > 0;
  }

  /**
   * Runs code that sends requests. If inline requests are enabled, it runs as it would on an event
   * loop.
   */
  void asClient(Runnable requests) {
    if (inline) {
      RequestScope.run(
          () -> false,
          () -> false,
          new InlineLoop(task -> pool.resume(Priority.NORMAL, task), Runnable::run),
          requests);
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

  /** Runs the queued tasks, including GC, and returns the response. */
  <R> R await(CompletionStage<R> stage) {
    pool.drain();
    CompletableFuture<R> response = stage.toCompletableFuture();
    if (!response.isDone()) {
      throw new AssertionError("the request got no response");
    }
    return response.join();
  }

  /** Submits requests as one frame, and returns the responses in request order. */
  <Q, R> List<R> awaitFrame(List<Q> requests, BiConsumer<List<Q>, BatchSink<R>> call) {
    TreeMap<Integer, R> responses = new TreeMap<>();
    call.accept(
        requests,
        (indexes, batchResponses) -> {
          for (int i = 0; i < indexes.length; i++) {
            assertThat(responses.put(indexes[i], batchResponses.get(i)))
                .as("an earlier response")
                .isNull();
          }
        });
    pool.drain();
    assertThat(responses.size()).as("responses to a frame").isEqualTo(requests.size());
    return List.copyOf(responses.values());
  }

  /** A snapshot of the region, as backups and CDC read it. */
  RegionSnapshot regionSnapshot() {
    return await(raftKv.snapshot(RegionContext.of(CONTEXT), ReadGuard.LEADER));
  }

  /** Lets GC fetch the safe point and run a round. */
  void runGc() {
    advance(GcSettings.defaults().pollInterval());
  }

  void advance(Duration time) {
    pool.drain();
    timers.advanceNanos(time.toNanos());
    model.wallMillis = timers.wallMillis();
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

  /**
   * A RaftKv that reads through the store's real snapshot classes, and applies writes immediately.
   */
  private final class LocalRaftKv implements RaftKv {
    private final RegionHandle handle = new RegionHandle(SingleEngineKv.REGION_ID, 1, 0);
    private long flashbackStartTs;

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
              flashbackStartTs,
              new LeaderLease(0, 0),
              new SafeTs(handle::appliedIndex),
              () -> false);
      return CompletableFuture.completedFuture(
          new StoreRegionSnapshot(engine.snapshot(), handle, view, engine.changeCount()));
    }

    @Override
    public @Nullable RowCacheReader rowCacheReader(RegionContext context) {
      return writes.rowCacheReader(context);
    }

    @Override
    public CompletionStage<Applied> propose(
        RegionContext context, WriteBatchData data, Runnable onProposed) {
      data.oldValues().forEach(this::checkOldValue);
      return writes.propose(context, data, onProposed);
    }

    @Override
    public boolean needsOldValues(long regionId) {
      return wantsOldValues;
    }

    /** Checks the old-value hint that a prewrite passes to CDC. */
    private void checkOldValue(OldValue hint) {
      String key = text(KeyCodec.decode(hint.key()));
      Map.Entry<Long, Version> last = model.versions(key).lastEntry();
      boolean isCorrect =
          switch (hint) {
            case OldValue.Known known ->
                text(known.value()).equals(Objects.requireNonNullElse(model.value(key), ""));
            case OldValue.Long stored -> stored.startTs() == last.getValue().startTs();
            case OldValue.Version version -> version.commitTs() == last.getKey();
            case OldValue.Unknown _ -> true;
          };
      assertThat(isCorrect).as("old value %s of %s, which has %s", hint, key, last).isTrue();
    }

    @Override
    public CompletionStage<Void> setFlashback(RegionContext context, long startTs) {
      flashbackStartTs = startTs;
      return CompletableFuture.completedFuture(null);
    }
  }
}
