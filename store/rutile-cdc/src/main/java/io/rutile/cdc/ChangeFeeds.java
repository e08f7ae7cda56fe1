package io.rutile.cdc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.gap.LogGap;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.rate.RateLimiter;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.ExtraOp;
import io.rutile.proto.metapb.Region;
import io.rutile.region.RegionContext;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.region.observe.RegionObserver;
import io.rutile.store.RegionStatus;
import io.rutile.store.Store;
import io.rutile.txn.gc.GcProgress;
import io.rutile.txn.gc.SafePoints;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The CDC endpoint of a store: accepts subscriptions and routes region events to them. A
 * subscription belongs to a TiCDC changefeed, or to a watch, which is the Java client's low-latency
 * subscription to a key range. The observer methods only queue work. Incremental scans run on the
 * {@code cdc-scan} threads, and applied entries are decoded on the {@code cdc} threads. Nothing
 * here blocks a thread.
 *
 * <p>The resolved ts arrives through {@link #onResolved}. Its source must observe each applied
 * entry after this object does, so that a commit is always queued before a resolved ts that covers
 * it.
 */
public final class ChangeFeeds implements RegionObserver, AutoCloseable {
  private static final String RAW_KV_VERSION = "6.2.0";

  /**
   * Waking a thread costs more than decoding most entries, so entries are batched for this long.
   */
  private static final long BATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private static final long WATCH_BATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(4);
  private static final long SPLIT_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final int MAX_SPLIT_POLLS = 100;

  private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_UNREAD_TICKS_WHILE_OTHERS_WAIT = 10;
  private static final int MAX_UNREAD_TICKS = 300;

  /** Subscription metadata may use a quarter of the sink quota, but at least this much. */
  private static final long MIN_REGISTRATION_QUOTA_BYTES = 8 << 20;

  private static final long SUBSCRIPTION_BYTES = 640;

  /**
   * CDC's dependencies on the running store. The pools are closed with this object.
   *
   * @param rawResolver lowers a timestamp until no future raw write can get a timestamp at or below
   *     it; used only with API V2
   * @param safePoints reads the GC safe points from PD
   * @param gaps reads from PD the {@link LogGap}s (changes that bypass CDC) that end after a
   *     timestamp
   * @param gcProgress GC's progress on this store
   * @param scans runs incremental scans
   * @param workers decodes applied entries
   */
  public record Dependencies(
      Store store,
      KvEngine engine,
      APIVersion api,
      LongUnaryOperator rawResolver,
      SafePoints.Source safePoints,
      LongFunction<CompletionStage<List<LogGap>>> gaps,
      GcProgress gcProgress,
      TaskPool scans,
      TaskPool workers,
      Clock clock,
      Timers timers) {}

  private final FeedMemory memory;
  private final MemoryQuota registrations = MemoryQuota.unlimited();
  private final ScanScheduler scans;
  private final AtomicLong connectionCount = new AtomicLong();
  private final AtomicLong highestResolvedTs = new AtomicLong();
  private final List<Connection> connections = new CopyOnWriteArrayList<>();
  private final Map<Long, RegionSubscriptions> byRegion = new ConcurrentHashMap<>();
  private volatile CdcSettings settings;
  private volatile @Nullable RunningState running;
  private volatile boolean closed;

  public ChangeFeeds(CdcSettings settings) {
    this.settings = settings;
    this.memory = new FeedMemory(settings.memoryBytes(), this::runLater);
    this.scans = new ScanScheduler(settings.scans());
    registrations.setLimitBytes(Math.max(settings.memoryBytes() / 4, MIN_REGISTRATION_QUOTA_BYTES));
  }

  public void setSettings(CdcSettings newSettings) {
    settings = newSettings;
    memory.setLimitBytes(newSettings.memoryBytes());
    registrations.setLimitBytes(
        Math.max(newSettings.memoryBytes() / 4, MIN_REGISTRATION_QUOTA_BYTES));
    scans.setSlotsPerConnection(newSettings.scans());
    RunningState state = running;
    if (state != null) {
      state.deps.scans().resize(newSettings.scans(), 1);
    }
  }

  /**
   * Starts accepting subscriptions.
   *
   * @param onInitialized called when a subscription is ready for its first resolved ts
   * @param resolver advances the resolved ts of watches between the calls of {@link #onResolved}
   */
  public void start(Dependencies deps, Runnable onInitialized, OnDemandResolver resolver) {
    running = new RunningState(deps, onInitialized, resolver);
    deps.timers().after(TICK_NANOS, () -> tick(deps.timers()));
  }

  public void registerMetrics(MetricRegistry metrics) {
    metrics
        .gauge("tikv_cdc_sink_memory_bytes", "Bytes of CDC events that clients have not read yet")
        .labels()
        .setSource(this::memoryBytes);
    metrics
        .gauge("tikv_cdc_captured_region_total", "Number of regions with a CDC subscription")
        .labels()
        .setSource(byRegion::size);
  }

  /** Opens a connection. {@code wake} is called when it has a message, and must not block. */
  public Connection connect(Connection.Kind kind, Runnable wake) {
    Connection connection =
        new Connection(connectionCount.incrementAndGet(), this, memory.openAccount(), kind, wake);
    connections.add(connection);
    return connection;
  }

  /** Returns the state of every open stream. */
  public List<FeedStatus> status() {
    return connections.stream().map(Connection::status).toList();
  }

  void onClosed(Connection connection) {
    connections.remove(connection);
  }

  public boolean hasSubscriptions(long regionId) {
    return byRegion.containsKey(regionId);
  }

  public boolean isEmpty() {
    return byRegion.isEmpty();
  }

  /** Returns the bytes that count against {@code cdc.sink-memory-quota}. */
  public long memoryBytes() {
    return memory.usedBytes();
  }

  public long memoryLimitBytes() {
    return memory.limitBytes();
  }

  void register(Connection connection, ChangeDataRequest request) {
    SubscriptionId id = new SubscriptionId(request.getRequestId(), request.getRegionId());
    RunningState state = running;
    Error error =
        state == null || closed
            ? CdcErrors.regionNotFound(id.regionId())
            : register(state, connection, id, request);
    if (error != null) {
      connection.sink().addError(id, error);
    }
  }

  /** Returns the error if the subscription is rejected, otherwise null. */
  private @Nullable Error register(
      RunningState state, Connection connection, SubscriptionId id, ChangeDataRequest request) {
    Store store = state.deps.store();
    long clusterId = request.getHeader().getClusterId();
    if (clusterId != 0 && clusterId != store.clusterId()) {
      return CdcErrors.clusterIdMismatch(store.clusterId(), clusterId);
    }
    KeyRange range =
        new KeyRange(request.getStartKey().toByteArray(), request.getEndKey().toByteArray());
    RowDecoder decoder = decoder(state.deps, connection.kind(), request, range);
    if (decoder == null) {
      return CdcErrors.incompatible(RAW_KV_VERSION);
    }
    if (connection.kind() == Connection.Kind.WATCH && state.deps.api() == APIVersion.V1TTL) {
      return CdcErrors.noTransactions();
    }
    RegionStatus status = store.region(id.regionId()).orElse(null);
    if (status == null) {
      return CdcErrors.regionNotFound(id.regionId());
    }
    if (connection.isSubscribed(id)) {
      return CdcErrors.duplicateRequest(id.regionId());
    }
    Subscription subscription =
        new Subscription(id, status.region(), range, connection, decoder, state);
    if (request.getRegionEpoch().getVersion() != status.region().getRegionEpoch().getVersion()) {
      return CdcErrors.epochNotMatch(List.of(status.region()));
    }
    Error checkpointError =
        state
            .scanEnvironment
            .history()
            .checkCachedSafePoint(subscription, request.getCheckpointTs());
    if (checkpointError != null) {
      return checkpointError;
    }
    if (!registrations.tryAcquire(sizeOf(subscription))) {
      return CdcErrors.serverIsBusy("too many CDC subscriptions; raise cdc.sink-memory-quota");
    }
    add(subscription);
    RegionContext context = RegionContext.of(status.context());
    if (!scans.offer(
        new IncrementalScan(
            state.scanEnvironment, subscription, context, request.getCheckpointTs()))) {
      subscription.end(CdcErrors.serverIsBusy("too many pending incremental scans"));
    }
    return null;
  }

  /** Returns the request's decoder, or null if the store does not have that kind of data. */
  private static @Nullable RowDecoder decoder(
      Dependencies deps, Connection.Kind kind, ChangeDataRequest request, KeyRange range) {
    long checkpointTs = request.getCheckpointTs();
    if (request.getKvApi() != ChangeDataRequest.KvAPI.RawKV) {
      boolean oldValues =
          kind != Connection.Kind.WATCH || request.getExtraOp() == ExtraOp.ReadOldValue;
      return new TxnRowDecoder(
          deps.engine(), range, checkpointTs, request.getFilterLoop(), oldValues);
    }
    return deps.api() == APIVersion.V2
        ? new RawRowDecoder(range, checkpointTs, deps.rawResolver())
        : null;
  }

  /** Estimates a subscription's memory. Its bounds are held twice, as encoded and engine keys. */
  private static long sizeOf(Subscription subscription) {
    KeyRange range = subscription.range();
    return SUBSCRIPTION_BYTES + 2L * range.start().length + 2L * range.end().length;
  }

  private void add(Subscription subscription) {
    byRegion.compute(
        subscription.id().regionId(),
        (_, existing) -> {
          RegionSubscriptions region = existing == null ? new RegionSubscriptions() : existing;
          region.add(subscription);
          return region;
        });
    subscription.connection().add(subscription);
    if (subscription.connection().isClosed()) {
      subscription.stop();
    }
    if (subscription.hasEnded()) {
      subscription.connection().remove(subscription);
    }
  }

  private List<Subscription> subscriptions(long regionId) {
    RegionSubscriptions region = byRegion.get(regionId);
    return region == null ? List.of() : region.all();
  }

  @Override
  public boolean needsOldValues(long regionId) {
    RegionSubscriptions region = byRegion.get(regionId);
    return region != null && region.hasChangefeeds();
  }

  @Override
  public void onApplied(List<AppliedBatch> batches) {
    if (byRegion.isEmpty()) {
      return;
    }
    for (AppliedBatch batch : batches) {
      RegionSubscriptions region = byRegion.get(batch.region().getId());
      if (region != null) {
        region.onApplied(batch);
      }
    }
  }

  /**
   * Publishes a resolved ts. No commit at or below the timestamp can still happen in this epoch of
   * the region, and all earlier commits have been passed to {@link #onApplied}.
   */
  public void onResolved(Region region, long timestamp) {
    for (Subscription subscription : subscriptions(region.getId())) {
      if (subscription.hasSameVersion(region)) {
        subscription.onRegionResolved(timestamp);
      }
    }
  }

  /** Returns the highest resolved ts that any subscription was ever given. */
  public long highestResolvedTs() {
    return highestResolvedTs.get();
  }

  /**
   * Returns the highest resolved ts sent to a watch on the key, or 0 if there is none. It may be
   * above the region's resolved ts.
   */
  public long watchResolvedTs(long regionId, byte[] encodedKey) {
    RegionSubscriptions region = byRegion.get(regionId);
    return region == null ? 0 : region.watchResolvedTs(encodedKey);
  }

  /** Like {@link #watchResolvedTs}, for RawKV subscriptions, which have their own resolved ts. */
  public long rawResolvedTs(long regionId, byte[] encodedKey) {
    RegionSubscriptions region = byRegion.get(regionId);
    return region == null ? 0 : region.rawResolvedTs(encodedKey);
  }

  /** Ends the watches whose keys overlap a gap. The gap must already be recorded in PD. */
  public void onGap(LogGap gap) {
    RunningState state = running;
    if (state == null || byRegion.isEmpty()) {
      return;
    }
    KeyRange range = gap.range();
    Error error = CdcErrors.missedChanges(gap.describeStart());
    for (Region region : state.deps.store().overlapping(range.start(), range.end())) {
      overlapping(region.getId(), range)
          .filter(Subscription::isWatch)
          .forEach(watch -> watch.end(error));
    }
  }

  /** Ends the subscriptions to keys that are about to get a commit at or below a resolved ts. */
  public void onLateCommit(long regionId, KeyRange range, String cause) {
    Error error = CdcErrors.missedChanges(cause);
    overlapping(regionId, range).forEach(subscription -> subscription.end(error));
  }

  /**
   * Called before an old commit of these keys is written again. Clients would mistake the rewrite
   * for a commit below their resolved ts, so this makes them resubscribe from that resolved ts.
   * They then ignore the commit, because it is at or below their checkpoint.
   */
  public void onRepeatedCommit(long regionId, KeyRange range) {
    Error error = CdcErrors.serverIsBusy("a commit was repeated; subscribe again");
    overlapping(regionId, range).forEach(subscription -> subscription.end(error));
  }

  private Stream<Subscription> overlapping(long regionId, KeyRange range) {
    return subscriptions(regionId).stream()
        .filter(subscription -> subscription.range().overlaps(range));
  }

  @Override
  public void onRoleChange(Region region, long term, boolean leader) {
    if (!leader) {
      endAll(region.getId(), CdcErrors.notLeader(region.getId()));
    }
  }

  /** Makes the clients look for a new leader, whose changes would never arrive here. */
  @Override
  public void onLeaderSuspended(Region region) {
    endAll(region.getId(), CdcErrors.notLeader(region.getId()));
  }

  @Override
  public void onRegionRemoved(Region region) {
    endAll(region.getId(), CdcErrors.regionNotFound(region.getId()));
  }

  private void endAll(long regionId, Error error) {
    subscriptions(regionId).forEach(subscription -> subscription.end(error));
  }

  /** Ends the region's subscriptions after a split or merge. A membership change keeps them. */
  @Override
  public void onRegionChange(Region region) {
    Map<Long, List<Subscription>> stoppedByVersion = new HashMap<>();
    for (Subscription subscription : subscriptions(region.getId())) {
      if (!subscription.hasSameVersion(region) && subscription.stop()) {
        long version = subscription.region().getRegionEpoch().getVersion();
        stoppedByVersion.computeIfAbsent(version, _ -> new ArrayList<>()).add(subscription);
      }
    }
    for (List<Subscription> stopped : stoppedByVersion.values()) {
      sendEpochNotMatch(Objects.requireNonNull(running).deps, stopped, MAX_SPLIT_POLLS);
    }
  }

  /**
   * Sends EpochNotMatch with the new regions. The regions of a split appear one by one, so this
   * waits until they cover the old range.
   *
   * @param stopped the subscriptions to one epoch version of a region
   */
  private static void sendEpochNotMatch(
      Dependencies deps, List<Subscription> stopped, int pollsLeft) {
    Region oldRegion = stopped.getFirst().region();
    Runnable poll =
        () -> {
          List<Region> successors =
              deps.store()
                  .overlapping(
                      oldRegion.getStartKey().toByteArray(), oldRegion.getEndKey().toByteArray());
          if (pollsLeft > 0 && !isReplacedBy(oldRegion, successors)) {
            deps.timers()
                .after(SPLIT_POLL_NANOS, () -> sendEpochNotMatch(deps, stopped, pollsLeft - 1));
          } else {
            Error error = CdcErrors.epochNotMatch(successors);
            stopped.forEach(subscription -> subscription.sendError(error));
          }
        };
    deps.workers().resume(Priority.NORMAL, poll);
  }

  /** Reclaims memory and snapshots from clients that have stopped reading. */
  private void tick(Timers timers) {
    if (closed) {
      return;
    }
    timers.after(TICK_NANOS, () -> tick(timers));
    for (Connection connection : connections) {
      int unreadTicks = connection.sink().tick();
      FeedMemory.Account account = connection.memory();
      if ((unreadTicks >= MAX_UNREAD_TICKS_WHILE_OTHERS_WAIT && account.isBlockingOthers())
          || (unreadTicks >= MAX_UNREAD_TICKS && account.hasPausedProducers())) {
        connection.evictLaggingSubscriptions("the client has stopped reading");
      }
    }
  }

  private void runLater(Runnable task) {
    Objects.requireNonNull(running).deps.timers().after(0, task);
  }

  @Override
  public void close() {
    closed = true;
    connections.forEach(Connection::close);
    RunningState state = running;
    if (state != null) {
      state.deps.scans().close();
      state.deps.workers().close();
    }
  }

  /** The state that exists once the store has started. */
  private final class RunningState implements Subscription.Host {
    private final Dependencies deps;
    private final Runnable onInitialized;
    private final IncrementalScan.Environment scanEnvironment;
    private final WatchRounds rounds;
    private final Batch changefeeds = new Batch(BATCH_NANOS);
    private final Batch watches = new Batch(WATCH_BATCH_NANOS);

    RunningState(Dependencies deps, Runnable onInitialized, OnDemandResolver resolver) {
      this.rounds = new WatchRounds(resolver, deps.timers());
      this.deps = deps;
      this.onInitialized = onInitialized;
      this.scanEnvironment =
          new IncrementalScan.Environment(
              deps.store(),
              deps.scans(),
              deps.timers(),
              new RateLimiter(() -> settings.scanBytesPerSecond(), deps.clock()),
              new HistoryCheck(deps.safePoints(), deps.gaps(), deps.timers()));
    }

    @Override
    public void schedule(Subscription subscription) {
      (subscription.isWatch() ? watches : changefeeds).add(subscription);
    }

    @Override
    public void requestRounds(Subscription watch, int attempts) {
      rounds.request(watch, attempts);
    }

    @Override
    public void resume(Subscription subscription) {
      deps.workers().resume(Priority.NORMAL, subscription::work);
    }

    @Override
    public void onInitialized() {
      onInitialized.run();
    }

    @Override
    public void onResolved(long timestamp) {
      highestResolvedTs.accumulateAndGet(timestamp, Math::max);
    }

    /**
     * Frees memory by deregistering the lagging subscriptions of the connection with the largest
     * backlog, regardless of which region's write hit the limit.
     */
    @Override
    public void onBacklogFull() {
      connections.stream()
          .max(Comparator.comparingLong(connection -> connection.memory().backlogBytes()))
          .ifPresent(
              connection -> connection.evictLaggingSubscriptions("cdc.sink-memory-quota exceeded"));
    }

    @Override
    public long appliedGcSafePoint() {
      return deps.gcProgress().gcSafePoint().orElse(0);
    }

    @Override
    public void onEnded(Subscription subscription) {
      subscription.connection().remove(subscription);
      scans.cancel(subscription);
      registrations.release(sizeOf(subscription));
      byRegion.computeIfPresent(
          subscription.id().regionId(),
          (_, existing) -> {
            existing.remove(subscription);
            return existing.isEmpty() ? null : existing;
          });
    }

    /** Subscriptions whose workers start together, after a delay. */
    private final class Batch {
      private final long delayNanos;
      private final Queue<Subscription> scheduled = new ConcurrentLinkedQueue<>();
      private final AtomicBoolean timerSet = new AtomicBoolean();

      Batch(long delayNanos) {
        this.delayNanos = delayNanos;
      }

      void add(Subscription subscription) {
        scheduled.add(subscription);
        if (timerSet.compareAndSet(false, true)) {
          deps.timers().after(delayNanos, this::resumeAll);
        }
      }

      private void resumeAll() {
        timerSet.set(false);
        for (Subscription next = scheduled.poll(); next != null; next = scheduled.poll()) {
          resume(next);
        }
      }
    }
  }

  /**
   * Returns whether the successors cover the former region's range and none of them is that region
   * in its old epoch.
   */
  private static boolean isReplacedBy(Region former, List<Region> successors) {
    byte[] coveredUpTo = former.getStartKey().toByteArray();
    for (Region region : successors) {
      boolean isFormer =
          region.getId() == former.getId()
              && region.getRegionEpoch().getVersion() == former.getRegionEpoch().getVersion();
      if (isFormer || Bytes.compare(region.getStartKey().toByteArray(), coveredUpTo) > 0) {
        return false;
      }
      coveredUpTo = region.getEndKey().toByteArray();
      if (coveredUpTo.length == 0) {
        return true;
      }
    }
    byte[] end = former.getEndKey().toByteArray();
    return end.length > 0 && Bytes.compare(end, coveredUpTo) <= 0;
  }
}
