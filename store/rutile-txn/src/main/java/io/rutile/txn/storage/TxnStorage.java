package io.rutile.txn.storage;

import com.google.protobuf.Message;
import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.Gauge;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.RegionErrors;
import io.rutile.region.WriteQuota;
import io.rutile.region.observe.TxnHooks;
import io.rutile.txn.command.ReadCommand;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.deadlock.DeadlockDetector;
import io.rutile.txn.gc.CompactionScheduler;
import io.rutile.txn.gc.GcJob;
import io.rutile.txn.gc.GcSettings;
import io.rutile.txn.gc.GcThreads;
import io.rutile.txn.gc.GcWorker;
import io.rutile.txn.gc.LocalRegions;
import io.rutile.txn.gc.RangeDestroyer;
import io.rutile.txn.gc.RetentionGuard;
import io.rutile.txn.gc.SafePoints;
import io.rutile.txn.gc.VersionFilter;
import io.rutile.txn.groups.ResourceGroups;
import io.rutile.txn.keymode.ApiVersionGate;
import io.rutile.txn.locktable.LockTables;
import io.rutile.txn.lockwait.LockManager;
import io.rutile.txn.pool.PoolMetrics;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import io.rutile.txn.pool.TaskSpec;
import io.rutile.txn.raw.CausalTimestamps;
import io.rutile.txn.raw.RawCollector;
import io.rutile.txn.raw.RawExpiry;
import io.rutile.txn.raw.RawService;
import io.rutile.txn.raw.RawVersionSweep;
import io.rutile.txn.raw.TtlChecker;
import io.rutile.txn.read.ReadExecutor;
import io.rutile.txn.read.ResponseBackpressure;
import io.rutile.txn.request.Dispatcher;
import io.rutile.txn.resolvedts.PipelinedTxns;
import io.rutile.txn.scheduler.EngineFlowControl;
import io.rutile.txn.scheduler.RangeDeleter;
import io.rutile.txn.scheduler.SchedulerMetrics;
import io.rutile.txn.scheduler.TxnScheduler;
import io.rutile.txn.scheduler.TxnStatusCache;
import io.rutile.txn.usage.TopSql;
import io.rutile.txn.usage.Trackers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Assembles one store's transaction layer: the pools, the scheduler, the concurrency manager, and
 * the {@link RawKv} and {@link TxnKv} facades.
 *
 * <p>Owns the threads {@code read-i}, {@code query-i}, {@code scheduler-i}, {@code gc-worker-0} and
 * {@code gc-task-i}. Close it before the RaftKv and the engine, because closing completes the
 * requests it has accepted.
 */
public final class TxnStorage implements AutoCloseable {
  private static final long ENGINE_POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final StorageOptions options;
  private final TaskPool readPool;
  private final TaskPool schedulerPool;
  private final ResourceGroups groups;
  private final ConcurrencyManager concurrency;
  private final EngineFlowControl flow;
  private final TxnScheduler scheduler;
  private final WriteQuota clientWrites;
  private final TaskPool gcWorker;
  private final TaskPool gcPool;
  private final RangeDestroyer destroyer;
  private final PipelinedTxns pipelined = new PipelinedTxns();
  private final DeadlockDetector detector;
  private final LockManager lockManager;
  private final RawKv raw;
  private final TxnKvFacade txn;
  private final ReadExecutor queries;
  private final ResponseBackpressure backpressure;
  private final TxnGate checks;
  private final RetentionGuard retention;
  private final SchedulerMetrics metrics;
  private final QueryMetrics queryMetrics;
  private final RawService rawService;
  private final TopSql topSql;
  private final LockTables lockTables;
  private final TxnRead.Services readServices;
  private volatile @Nullable GcWorker gc;
  private volatile @Nullable TtlChecker ttl;
  private volatile boolean closed;
  private volatile Timers.Timeout nextSync = () -> false;
  private volatile Timers.Timeout nextEnginePoll = () -> false;

  private TxnStorage(StorageOptions options) {
    this.options = options;
    StorageOptions.Settings settings = options.settings();
    metrics = new SchedulerMetrics(options.metrics());
    queryMetrics = new QueryMetrics(options.metrics());
    topSql = new TopSql(options.clock(), options.timers());
    Trackers trackers = new Trackers(options.clock(), options.engine(), topSql);
    readPool =
        options
            .pools()
            .createReadPool(
                settings.reads().threads(), settings.reads().maxTasksPerThread(), options.memory());
    schedulerPool =
        options
            .pools()
            .create(
                "scheduler",
                settings.writes().threads(),
                Integer.MAX_VALUE / settings.writes().threads());
    groups =
        new ResourceGroups(
            options.clock(),
            options.timers(),
            Runtime.getRuntime().availableProcessors(),
            options.metrics());
    concurrency = new ConcurrencyManager(0, options.clock(), settings.maxTs().maxDrift());
    detector =
        new DeadlockDetector(
            options.deadlocks(),
            options.clock(),
            settings.locks().waitTimeout(),
            options.metrics());
    lockManager =
        new LockManager(
            detector,
            options.timers(),
            options.clock(),
            options.metrics(),
            settings.locks().waitTimeout(),
            settings.locks().wakeUpDelay());
    flow =
        new EngineFlowControl(
            options.clock(), options.metrics(), EngineFlowControl.Settings.defaults());
    clientWrites = new WriteQuota(options.raftKv(), options.clock(), options.timers());
    lockTables = new LockTables(options.timers(), options.metrics());
    TxnStatusCache statuses = new TxnStatusCache(settings.writes().txnStatusCapacity());
    scheduler =
        new TxnScheduler(
            new TxnScheduler.Dependencies(
                clientWrites,
                dispatcher("scheduler", schedulerPool),
                options.clock(),
                options.timers(),
                flow,
                lockManager,
                lockTables,
                statuses,
                metrics,
                trackers,
                options.memory()),
            new TxnScheduler.Limits(
                settings.writes().latchSlots(),
                settings.writes().pendingWriteThreshold(),
                settings.writes().memoryQuota()));
    setLocks(settings.locks());
    queries = readExecutor("query", TaskSpec.Kind.QUERY);
    var executors = new ReadExecutors(readExecutor("read", TaskSpec.Kind.LOOKUP), queries);
    backpressure = new ResponseBackpressure(options.memory(), options.clock());
    ApiVersionGate apiVersion = new ApiVersionGate(settings.apiVersion());
    rawService =
        new RawService(
            clientWrites,
            scheduler,
            apiVersion,
            settings.writes().maxKeySize(),
            options.clock(),
            new CausalTimestamps(options.oracle()::allocate, options.clock(), options.timers()));
    raw = new RawKvFacade(options.raftKv(), executors, rawService, metrics);
    gcWorker = options.pools().create("gc-worker", 1, RangeDestroyer.MAX_QUEUED);
    gcPool = options.pools().create("gc-task", 1, 1);
    destroyer = new RangeDestroyer(options.engine(), gcWorker);
    retention = new RetentionGuard(options.engine(), options.clock());
    readServices = new TxnRead.Services(concurrency, lockTables, retention, trackers);
    checks = new TxnGate(apiVersion, settings.writes().maxKeySize());
    txn =
        new TxnKvFacade(
            new TxnKvFacade.Dependencies(
                options.raftKv(),
                executors,
                scheduler,
                readServices,
                statuses,
                pipelined,
                lockManager,
                checks,
                new RangeRequests(
                    options.raftKv(),
                    new RangeDeleter(scheduler),
                    destroyer,
                    checks,
                    options.clock()),
                new FlashbackRequests(options.raftKv(), checks, retention, options.clock()),
                options.clock(),
                metrics));
    registerGauges(options.metrics());
  }

  private ReadExecutor readExecutor(String name, TaskSpec.Kind kind) {
    return new ReadExecutor(options.raftKv(), dispatcher(name, readPool), kind, options.memory());
  }

  private Dispatcher dispatcher(String name, TaskPool pool) {
    return new Dispatcher(name, pool, groups, options.clock(), options.metrics());
  }

  /** Starts the layer's threads and the periodic refresh of the max_ts limit. */
  public static TxnStorage start(StorageOptions options) {
    TxnStorage storage = new TxnStorage(options);
    storage.concurrency.onTimestampAboveLimit(storage::sampleTso);
    storage.syncMaxTsLimit();
    return storage;
  }

  private void registerGauges(MetricRegistry registry) {
    registry
        .gauge(
            "tikv_concurrency_manager_max_ts", "Largest read timestamp seen by this store (max_ts)")
        .labels()
        .setSource(concurrency::maxTs);
    registry
        .gauge("tikv_scheduler_writing_bytes", "Size of the writes in flight, in bytes")
        .labels()
        .setSource(scheduler::pendingWriteBytes);
    for (String name : List.of("tikv_scheduler_contex_total", "tikv_scheduler_running_commands")) {
      registry
          .gauge(name, "Scheduler commands in flight")
          .labels()
          .setSource(scheduler::runningCommands);
    }
    Gauge memory =
        registry.gauge(
            "tikv_scheduler_memory_quota_size",
            "Memory quota of the scheduler and its usage, in bytes",
            "type");
    memory.labels("in_use").setSource(scheduler::memoryBytes);
    memory.labels("capacity").setSource(scheduler::memoryQuota);
    registry.registerReadings(new PoolMetrics(readPool, schedulerPool, List.of(gcWorker, gcPool)));
  }

  /**
   * Samples the TSO periodically. The latest sample bounds the timestamps that clients may send.
   */
  private void syncMaxTsLimit() {
    Async.whenComplete(
        sampleTso(),
        (done, failure) -> {
          if (!closed) {
            long interval = options.settings().maxTs().syncInterval().toNanos();
            nextSync = options.timers().after(interval, this::syncMaxTsLimit);
          }
        });
  }

  private CompletionStage<Void> sampleTso() {
    LongConsumer onSample = concurrency.beginTsoSample();
    return options.oracle().allocate(1).thenAccept(onSample::accept);
  }

  /**
   * Starts GC. Call at most once.
   *
   * @param leaderRegions the regions that this store leads
   * @param localRegions the regions that have a peer on this store
   * @param filter the compaction filter that the engine was opened with
   * @param restoring whether a restore is running, which pauses GC's scans for transactional
   *     garbage
   * @return the worker, for changing its settings; it is closed with this layer
   */
  public GcWorker startGc(
      RawCollector.LeaderRegions leaderRegions,
      LocalRegions localRegions,
      SafePoints.Source safePoints,
      VersionFilter filter,
      GcSettings settings,
      BooleanSupplier restoring) {
    GcWorker started =
        new GcWorker(
            new GcWorker.Dependencies(
                retention.wrap(safePoints),
                localRegions,
                options.engine(),
                filter,
                new GcThreads(gcPool, groups.quota().pacedExecutor(gcPool), gcWorker),
                groups.quota().pacedExecutor(gcWorker),
                options.clock(),
                options.timers(),
                options.metrics()),
            settings,
            restoring);
    gc = started;
    started.setRetentionGuard(retention);
    started.start(
        options.settings().apiVersion() == APIVersion.V2
            ? new RawCollector(
                started.runtime(),
                options.raftKv(),
                leaderRegions.withRawKeys(),
                new RawVersionSweep())
            : GcJob.NONE);
    return started;
  }

  /**
   * Starts removing expired API V2 raw keys, without waiting for a safe point. Call at most once.
   *
   * @param barriers see {@link RawExpiry.Limits}
   */
  public void startRawExpiry(
      GcWorker worker,
      RawCollector.LeaderRegions leaderRegions,
      SafePoints.Source barriers,
      Supplier<Duration> maxPause) {
    var limits =
        new RawExpiry.Limits(
            barriers, () -> options.oracle().allocate(1).thenApply(this::resolveRaw), maxPause);
    worker.addJob(
        new RawExpiry(worker.runtime(), options.raftKv(), leaderRegions.withRawKeys(), limits));
  }

  public RawKv raw() {
    return raw;
  }

  /** See {@link RawService#resolve}. */
  public long resolveRaw(long targetTs) {
    return rawService.resolve(targetTs);
  }

  public TxnKv txn() {
    return txn;
  }

  /**
   * Runs a read command from another module, such as a coprocessor query.
   *
   * @param timeout applies if the client sets none
   */
  public <R extends Message> CompletionStage<R> query(ReadCommand<R> command, Duration timeout) {
    metrics.recordRequest(command.tag());
    TxnRead<R> read =
        new TxnRead<>(command, readServices, checks.checkVersion(command.tag(), command.context()));
    QueryMetrics.Kind kind = queryMetrics.kind(command.tag());
    long arrivedNanos = read.tracker().arrivedNanos();
    kind.onArrived();
    CompletionStage<R> result =
        queries.execute(
            new QueryRead<>(
                read, QueryRead.statementOf(command), timeout, backpressure, queryMetrics, kind));
    Async.whenComplete(
        result,
        (response, failure) -> kind.onResponded(options.clock().monotonicNanos() - arrivedNanos));
    return result;
  }

  /** The quota for requests and responses in flight. */
  public MemoryQuota memory() {
    return options.memory();
  }

  /** Gives a query access to other regions on this store. */
  public ExtraRegions extraRegions() {
    return new ExtraRegions(options.raftKv(), concurrency);
  }

  /** Memory locks and max_ts, for the replication hooks and coprocessor reads. */
  public ConcurrencyManager concurrency() {
    return concurrency;
  }

  public RetentionGuard retention() {
    return retention;
  }

  /** The status of pipelined transactions, for resolved timestamps. */
  public PipelinedTxns pipelined() {
    return pipelined;
  }

  /** Sets the listener for encoded ranges that are destroyed on this store without replication. */
  public void onRangeDestroyed(BiConsumer<byte[], byte[]> listener) {
    destroyer.onDestroyed(listener);
  }

  /** The resource groups, which set request priorities. The caller keeps them up to date. */
  public ResourceGroups resourceGroups() {
    return groups;
  }

  /** Resource usage by statement. */
  public TopSql topSql() {
    return topSql;
  }

  public TaskPool readPool() {
    return readPool;
  }

  /** The deadlock detector, which also serves requests from other stores. */
  public DeadlockDetector deadlockDetector() {
    return detector;
  }

  /** The lock manager, for listing lock waits. */
  public LockManager lockManager() {
    return lockManager;
  }

  /**
   * Starts deleting expired raw keys if the API version is V1TTL. Call at most once.
   *
   * @return the checker, for changing its interval; it is closed with this layer
   */
  public Optional<TtlChecker> startTtlChecker(
      LocalRegions regions, CompactionScheduler compactions, Duration interval) {
    if (options.settings().apiVersion() != APIVersion.V1TTL) {
      return Optional.empty();
    }
    TtlChecker started =
        new TtlChecker(
            new TtlChecker.Dependencies(
                options.engine(),
                regions,
                gcWorker,
                compactions,
                options.clock(),
                options.timers(),
                options.metrics()),
            interval);
    ttl = started;
    started.start();
    return Optional.of(started);
  }

  /**
   * Starts polling the engine every second, to throttle writes while compaction lags. Call at most
   * once.
   *
   * @return the controller, for changing its settings
   */
  public EngineFlowControl startFlowControl(EngineFlowControl.Settings settings) {
    flow.setSettings(settings);
    scheduleEnginePoll();
    return flow;
  }

  private void scheduleEnginePoll() {
    if (!closed) {
      nextEnginePoll =
          options
              .timers()
              .after(
                  ENGINE_POLL_NANOS,
                  () -> {
                    if (!readPool.offer(Priority.HIGH, this::pollEngine)) {
                      scheduleEnginePoll();
                    }
                  });
    }
  }

  private void pollEngine() {
    try {
      flow.observe(options.engine().basicStatistics());
      options.engine().maintain();
    } finally {
      scheduleEnginePoll();
    }
  }

  /** The pessimistic locks that leaders keep in memory. */
  public LockTables lockTables() {
    return lockTables;
  }

  /** See {@link TxnHooks#replicatePessimisticLocks}. */
  public CompletionStage<?> replicatePessimisticLocks(long regionId) {
    return lockTables.closeAndReplicate(regionId, txn::replicate);
  }

  /**
   * Called when this store stops leading a region: drops its in-memory locks and fails its waiters.
   */
  public void onRegionLost(long regionId) {
    lockTables.discard(regionId);
    lockManager.cancelRegion(regionId, RegionErrors.notLeader(regionId, null));
  }

  public void setWriteLimits(long pendingWriteThreshold, long memoryQuota) {
    scheduler.setLimits(pendingWriteThreshold, memoryQuota);
  }

  /** Sets the write bandwidth above which clients are delayed. */
  public void setWriteQuota(StorageOptions.Quota quota) {
    clientWrites.setLimit(quota.writeBytesPerSecond(), quota.maxDelay().toNanos());
  }

  public void setThreads(StorageOptions.Reads reads, int writers) {
    readPool.resize(reads.threads(), reads.maxTasksPerThread());
    schedulerPool.resize(writers, Integer.MAX_VALUE / writers);
  }

  public void setLocks(StorageOptions.Locks changed) {
    scheduler.setPipelined(changed.pipelined());
    lockTables.setLimits(
        changed.regionLimitBytes(),
        changed.pipelined() && changed.inMemory() ? changed.storeLimitBytes() : 0);
    lockManager.setTimeouts(changed.waitTimeout(), changed.wakeUpDelay());
    detector.setTtl(changed.waitTimeout());
  }

  @Override
  public void close() {
    closed = true;
    nextSync.cancel();
    nextEnginePoll.cancel();
    GcWorker worker = gc;
    if (worker != null) {
      worker.close();
    }
    TtlChecker checker = ttl;
    if (checker != null) {
      checker.close();
    }
    schedulerPool.close();
    readPool.close();
    gcPool.close();
    gcWorker.close();
  }
}
