package io.rutile.server.resolvedts;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.error.Async;
import io.rutile.base.error.LogThrottle;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.Gauge;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.cdc.OnDemandResolver;
import io.rutile.proto.metapb.Region;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.region.observe.RegionObserver;
import io.rutile.store.Store;
import io.rutile.store.read.ReadProgress;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import io.rutile.txn.resolvedts.RegionResolver;
import io.rutile.txn.storage.TxnStorage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Advances the resolved ts of the regions that this store leads.
 *
 * <p>It observes every applied change, and so tracks the pending locks of each of these regions.
 * Every interval it fetches a timestamp and runs an {@link AdvanceRound} with it. Correctness
 * depends on this order:
 *
 * <ol>
 *   <li>Fetch a TSO timestamp: any commit ts fetched later is larger.
 *   <li>Raise max_ts to it: any commit ts computed from max_ts from now on is larger.
 *   <li>Read the oldest memory lock: it covers a commit ts computed earlier whose lock is not
 *       applied yet.
 *   <li>Confirm leadership with a quorum: the next leader starts with a newer timestamp.
 *   <li>Read the region's pending locks: a transaction that fetched its commit ts earlier has its
 *       lock applied, since its prewrite was acknowledged before that.
 * </ol>
 *
 * So no commit can arrive at or below the resulting timestamp.
 *
 * <p>A region with a new leader or a new range does not wait for the interval: its locks are
 * scanned at once, and it gets a round of its own.
 *
 * <p>Threads: {@link RegionObserver} methods run on raftstore and apply threads, and only update
 * {@link #leaderRegions} and the regions' resolvers, or schedule a round; periodic rounds run on
 * {@code resolved-ts-0}.
 */
public final class ResolvedTs implements RegionObserver, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ResolvedTs.class);

  /** A short delay, so that the regions of one split or failover share their first round. */
  private static final long FIRST_ROUND_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * The dependencies of {@link #start}.
   *
   * @param tso fetches one TSO timestamp
   * @param reportMin receives the minimum safe ts of this store's leader regions after each
   *     periodic round
   * @param subscribers the consumers that get extra rounds for the regions that they subscribe to
   * @param worker a single-threaded pool, closed with this object
   */
  public record Dependencies(
      Store store,
      TxnStorage storage,
      Supplier<CompletionStage<Long>> tso,
      CheckLeaderClient checkLeaderClient,
      LongConsumer reportMin,
      ResolvedTsSubscribers subscribers,
      TaskPool worker,
      Clock clock,
      Timers timers,
      MetricRegistry metrics) {}

  private final Map<Long, LeaderRegion> leaderRegions = new ConcurrentHashMap<>();
  private final Set<Long> awaitingFirstRound = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean firstRoundScheduled = new AtomicBoolean();
  private final MemoryQuota memory;
  private volatile ResolvedTsSettings settings;
  private volatile @Nullable Dependencies dependencies;
  private volatile @Nullable RoundScheduler scheduler;
  private volatile boolean closed;

  private @Nullable LogThrottle quotaWarnings;
  private @Nullable Gauge minTs;
  private @Nullable Gauge lagMillis;
  private @Nullable Gauge minRegion;
  private Histogram.@Nullable Child itemCounts;

  public ResolvedTs(ResolvedTsSettings settings) {
    this.settings = settings;
    this.memory = new MemoryQuota(settings.memoryQuotaBytes());
  }

  /** Starts the rounds, including for regions that this store already leads. */
  public void start(Dependencies deps) {
    minTs =
        deps.metrics()
            .gauge(
                "tikv_resolved_ts_min_resolved_ts",
                "Minimum resolved ts of the regions that this store leads");
    lagMillis =
        deps.metrics()
            .gauge(
                "tikv_resolved_ts_min_resolved_ts_gap_millis",
                "Lag of the minimum resolved ts behind the current time, in milliseconds");
    minRegion =
        deps.metrics()
            .gauge(
                "tikv_resolved_ts_min_resolved_ts_region",
                "ID of the region with the minimum resolved ts");
    deps.metrics()
        .gauge(
            "tikv_resolved_ts_min_leader_resolved_ts_gap_millis",
            "Lag of the minimum resolved ts of leaders, in milliseconds")
        .share(lagMillis.labels());
    deps.metrics()
        .gauge(
            "tikv_resolved_ts_min_leader_resolved_ts_region",
            "ID of the leader region with the minimum resolved ts")
        .share(minRegion.labels());
    itemCounts =
        deps.metrics()
            .histogram(
                "tikv_check_leader_request_item_count",
                "Number of regions in a round of CheckLeader requests",
                Histogram.exponentialBuckets(1.0, 2.0, 20))
            .labels();
    deps.metrics()
        .gauge("tikv_resolved_ts_lock_heap_bytes", "Memory used to track locks for the resolved ts")
        .labels()
        .setSource(memory::usedBytes);
    RoundScheduler rounds =
        new RoundScheduler(
            deps.clock(),
            deps.timers(),
            () -> settings,
            deps.subscribers(),
            () -> fetchTimestamp(deps));
    quotaWarnings = new LogThrottle(deps.clock(), Duration.ofMinutes(1));
    dependencies = deps;
    scheduler = rounds;
    deps.storage().onRangeDestroyed(this::onDestroyed);
    rounds.start();
  }

  /** Applies the online settings, which are all except {@code enable}. */
  public void setSettings(ResolvedTsSettings changed) {
    settings = changed;
    memory.setLimitBytes(changed.memoryQuotaBytes());
  }

  private void endRound() {
    RoundScheduler rounds = scheduler;
    if (rounds != null) {
      rounds.onRoundEnded();
    }
  }

  /** Called when a region gets its first subscriber among the {@link ResolvedTsSubscribers}. */
  public void onSubscribed() {
    RoundScheduler rounds = scheduler;
    if (rounds != null) {
      rounds.onSubscribed();
    }
  }

  /** Requests an early round, because a read arrived above a safe ts. */
  public void requestEarlyRound() {
    RoundScheduler rounds = scheduler;
    if (rounds != null) {
      rounds.requestEarlyRound();
    }
  }

  private void fetchTimestamp(Dependencies deps) {
    Async.whenComplete(
        deps.tso().get(),
        (timestamp, failure) -> {
          if (timestamp == null) {
            LOG.debug("failed to get a timestamp from PD to advance the resolved ts", failure);
            endRound();
          } else if (!deps.worker().offer(Priority.NORMAL, () -> advance(deps, timestamp))) {
            endRound();
          }
        });
  }

  private void advance(Dependencies deps, long timestamp) {
    try {
      RoundScheduler rounds = scheduler;
      LongPredicate due = deps.subscribers().beginRound();
      boolean isFullRound = rounds != null && rounds.beginRound();
      List<LeaderRegion> regions =
          leaderRegions.values().stream()
              .filter(region -> isFullRound || due.test(region.id()))
              .toList();
      runRound(deps, timestamp, regions, () -> finish(deps));
    } catch (RuntimeException | Error e) {
      LOG.error("failed to advance the resolved ts", e);
      endRound();
    }
  }

  private void runRound(
      Dependencies deps, long timestamp, List<LeaderRegion> regions, Runnable done) {
    long limit = raiseMaxTsAndGetLimit(deps, timestamp);
    List<LeaderRegion> ready = new ArrayList<>();
    for (LeaderRegion region : regions) {
      if (prepare(deps, region)) {
        ready.add(region);
      }
    }
    recordRoundSize(ready.size());
    new AdvanceRound(
            deps.store().storeId(),
            limit,
            ready,
            deps.store().readProgress(),
            completingOnWorker(deps),
            deps.subscribers()::onResolved,
            done)
        .start();
  }

  /** Schedules an early round for the region. If it fails, the periodic rounds take over. */
  private void scheduleFirstRound(long regionId) {
    Dependencies deps = dependencies;
    if (deps == null
        || closed
        || !(settings.enabled() || deps.subscribers().isSubscribed(regionId))) {
      return;
    }
    awaitingFirstRound.add(regionId);
    if (firstRoundScheduled.compareAndSet(false, true)) {
      deps.timers().after(FIRST_ROUND_DELAY_NANOS, () -> beginFirstRound(deps));
    }
  }

  private void beginFirstRound(Dependencies deps) {
    firstRoundScheduled.set(false);
    List<Long> regionIds = List.copyOf(awaitingFirstRound);
    regionIds.forEach(awaitingFirstRound::remove);
    if (closed) {
      return;
    }
    Async.whenComplete(
        deps.tso().get(),
        (timestamp, _) -> {
          if (timestamp != null) {
            deps.worker()
                .resume(
                    Priority.LOW,
                    () -> runRound(deps, timestamp, leaderRegionsById(regionIds), () -> {}));
          }
        });
  }

  private List<LeaderRegion> leaderRegionsById(Collection<Long> regionIds) {
    return regionIds.stream().map(leaderRegions::get).filter(Objects::nonNull).toList();
  }

  /**
   * Returns a client that completes on the worker, because a response can list all regions of the
   * store, which is too much work for an event loop.
   */
  private static CheckLeaderClient completingOnWorker(Dependencies deps) {
    return (store, request) ->
        deps.checkLeaderClient()
            .checkLeader(store, request)
            .whenCompleteAsync((_, _) -> {}, task -> deps.worker().resume(Priority.NORMAL, task));
  }

  /**
   * Performs steps 2 and 3 of the class comment. Every commit whose lock is not applied yet will be
   * above the returned timestamp.
   */
  private static long raiseMaxTsAndGetLimit(Dependencies deps, long timestamp) {
    ConcurrencyManager concurrency = deps.storage().concurrency();
    concurrency.raiseMaxTs(timestamp);
    OptionalLong inMemory = concurrency.globalMinLock();
    return inMemory.isPresent() && Long.compareUnsigned(inMemory.getAsLong(), timestamp) < 0
        ? inMemory.getAsLong()
        : timestamp;
  }

  /** Returns whether the region's locks are known. Starts a scan for a later round if needed. */
  private boolean prepare(Dependencies deps, LeaderRegion region) {
    boolean ready = region.resolver().isReady();
    if (region.resolver().isOverQuota() && Objects.requireNonNull(quotaWarnings).record() > 0) {
      LOG.atWarn()
          .addKeyValue("region_id", region.id())
          .addKeyValue("quota_bytes", memory.limitBytes())
          .log("resolved ts is paused: the open transactions exceed resolved-ts.memory-quota");
    }
    if (region.resolver().needsScan()) {
      scanLocks(deps, region);
    }
    return ready;
  }

  /** Runs an extra round for all regions that this store leads. */
  public CompletionStage<Void> advanceNow() {
    Dependencies deps = dependencies;
    if (deps == null) {
      return CompletableFuture.completedFuture(null);
    }
    return deps.tso()
        .get()
        .thenComposeAsync(
            timestamp -> {
              CompletableFuture<Void> done = new CompletableFuture<>();
              runRound(
                  deps, timestamp, List.copyOf(leaderRegions.values()), () -> done.complete(null));
              return done;
            },
            task -> deps.worker().resume(Priority.NORMAL, task));
  }

  /** Runs an extra, independent round for CDC watches; see {@link OnDemandResolver}. */
  public CompletionStage<Void> resolveNow(
      Set<Long> regionIds, BiConsumer<Region, ToLongFunction<KeyRange>> onResolved) {
    Dependencies deps = Objects.requireNonNull(dependencies);
    return deps.tso()
        .get()
        .thenComposeAsync(
            timestamp -> advanceForWatches(deps, timestamp, regionIds, onResolved),
            task -> deps.worker().resume(Priority.HIGH, task));
  }

  private CompletionStage<Void> advanceForWatches(
      Dependencies deps,
      long timestamp,
      Set<Long> regionIds,
      BiConsumer<Region, ToLongFunction<KeyRange>> onResolved) {
    long limit = raiseMaxTsAndGetLimit(deps, timestamp);
    Map<Long, LeaderRegion> ready = new HashMap<>();
    for (long regionId : regionIds) {
      LeaderRegion region = leaderRegions.get(regionId);
      if (region != null && prepare(deps, region)) {
        ready.put(regionId, region);
      }
    }
    ReadProgress progress = deps.store().readProgress();
    CompletableFuture<Void> done = new CompletableFuture<>();
    new AdvanceRound(
            deps.store().storeId(),
            limit,
            List.copyOf(ready.values()),
            progress,
            deps.checkLeaderClient(),
            (region, _) -> {
              LeaderRegion resolved = Objects.requireNonNull(ready.get(region.getId()));
              ToLongFunction<KeyRange> ranges = resolved.resolveRanges(limit);
              if (progress.isObserved(region.getId(), resolved.resolver().scannedIndex())) {
                onResolved.accept(region, ranges);
              }
            },
            () -> done.complete(null))
        .startForWatches();
    return done;
  }

  private void recordRoundSize(int regions) {
    Histogram.Child counts = itemCounts;
    if (counts != null) {
      counts.observe(regions);
    }
  }

  private void scanLocks(Dependencies deps, LeaderRegion region) {
    ReadProgress.State state = deps.store().readProgress().state(region.id());
    long scanId = state == null ? 0 : region.resolver().beginScan();
    if (state == null || scanId == 0) {
      return;
    }
    Async.whenComplete(
        deps.store().snapshot(region.context(state.image().self()), ReadGuard.LEADER),
        (acquired, failure) -> {
          if (acquired == null) {
            region.resolver().reset();
          } else {
            deps.worker().resume(Priority.LOW, () -> scanLocks(region, scanId, acquired));
          }
        });
  }

  private void scanLocks(LeaderRegion region, long scanId, RegionSnapshot acquired) {
    RegionResolver resolver = region.resolver();
    // Scans repeat under memory pressure, so in that case the region waits for the next periodic
    // round.
    boolean isFirstScan = !resolver.isReady() && !resolver.isOverQuota();
    try (RegionSnapshot snapshot = acquired) {
      resolver.scanLocks(scanId, snapshot);
      if (isFirstScan && resolver.isReady()) {
        scheduleFirstRound(region.id());
      }
    } catch (RuntimeException | Error e) {
      LOG.atWarn()
          .setCause(e)
          .addKeyValue("region_id", region.id())
          .log("failed to scan locks for the resolved ts");
      region.resolver().reset();
    }
  }

  private void finish(Dependencies deps) {
    long minSafeTs = 0;
    long minRegionId = 0;
    ReadProgress progress = deps.store().readProgress();
    for (Long regionId : leaderRegions.keySet()) {
      ReadProgress.State state = progress.state(regionId);
      if (state != null
          && state.safeTs() != 0
          && (minSafeTs == 0 || Long.compareUnsigned(state.safeTs(), minSafeTs) < 0)) {
        minSafeTs = state.safeTs();
        minRegionId = regionId;
      }
    }
    Gauge min = minTs;
    Gauge lag = lagMillis;
    Gauge region = minRegion;
    if (minSafeTs != 0 && min != null && lag != null && region != null) {
      region.set(minRegionId);
      min.set(minSafeTs);
      lag.set(deps.clock().wallMillis() - TimeStamp.physicalMillis(minSafeTs));
      deps.reportMin().accept(minSafeTs);
    }
    endRound();
  }

  @Override
  public void onRoleChange(Region region, long term, boolean leader) {
    if (leader) {
      RegionResolver resolver = new RegionResolver(this::pipelinedFloor, memory);
      release(leaderRegions.put(region.getId(), new LeaderRegion(region, term, resolver)));
      scheduleFirstRound(region.getId());
    } else {
      release(leaderRegions.remove(region.getId()));
    }
  }

  private static void release(@Nullable LeaderRegion region) {
    if (region != null) {
      region.resolver().close();
    }
  }

  private long pipelinedFloor(long startTs) {
    Dependencies deps = dependencies;
    return deps == null ? startTs : deps.storage().pipelined().floor(startTs);
  }

  /**
   * Keys were deleted without a Raft entry, along with their locks, so the overlapping regions must
   * be rescanned.
   */
  private void onDestroyed(byte[] start, byte[] end) {
    for (LeaderRegion region : leaderRegions.values()) {
      if (region.overlaps(start, end)) {
        region.resolver().reset();
      }
    }
  }

  @Override
  public void onRegionChange(Region region) {
    LeaderRegion changed =
        leaderRegions.computeIfPresent(region.getId(), (id, current) -> current.withRegion(region));
    if (changed != null && !changed.resolver().isReady()) {
      scheduleFirstRound(region.getId());
    }
  }

  @Override
  public void onRegionRemoved(Region region) {
    release(leaderRegions.remove(region.getId()));
  }

  @Override
  public void onApplied(List<AppliedBatch> batches) {
    for (AppliedBatch batch : batches) {
      LeaderRegion region = leaderRegions.get(batch.region().getId());
      if (region != null) {
        region.resolver().onApplied(batch.index(), batch.modifies());
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    RoundScheduler rounds = scheduler;
    if (rounds != null) {
      rounds.close();
    }
    Dependencies deps = dependencies;
    if (deps != null) {
      deps.worker().close();
    }
  }
}
