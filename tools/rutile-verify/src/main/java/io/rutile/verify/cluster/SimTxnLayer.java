package io.rutile.verify.cluster;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.observe.ImportedFiles;
import io.rutile.region.observe.RegionObserver;
import io.rutile.region.observe.TxnHooks;
import io.rutile.server.node.LeadershipObserver;
import io.rutile.server.node.ReplicationHooks;
import io.rutile.store.RegionStatus;
import io.rutile.store.Store;
import io.rutile.store.testing.SimCluster;
import io.rutile.txn.deadlock.DeadlockTransport;
import io.rutile.txn.gc.GcWorker;
import io.rutile.txn.gc.LocalRegions;
import io.rutile.txn.gc.VersionFilter;
import io.rutile.txn.groups.BackgroundQuota;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import io.rutile.txn.raw.RawCollector;
import io.rutile.txn.request.InlineLoop;
import io.rutile.txn.storage.StorageOptions;
import io.rutile.txn.storage.TxnStorage;
import io.rutile.txn.testing.CompactingEngine;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The transaction layer of one simulated store: production classes whose pools and timers the
 * simulation drives.
 */
final class SimTxnLayer implements SimCluster.UpperLayer {
  /** Additional components for one incarnation of a store. */
  interface Extension {
    Extension NONE = new Extension() {};

    default APIVersion api() {
      return APIVersion.V1;
    }

    default List<RegionObserver> observers() {
      return List.of();
    }

    default ImportedFiles imports() {
      return ImportedFiles.NONE;
    }

    default void onOpened(Dependencies dependencies) {}

    /** Called when a stale read arrives before the safe ts has reached its timestamp. */
    default void onEarlyRead() {}

    /** Whether a restore has paused GC. */
    default boolean isRestoring() {
      return false;
    }
  }

  /**
   * The components that an {@link Extension} is built on.
   *
   * @param pool the pool for tasks that do not block
   * @param fibers the fibers for tasks that block; also the store's clock
   */
  record Dependencies(
      Store store,
      KvEngine engine,
      TxnStorage storage,
      ReplicationHooks hooks,
      SimPlacement placement,
      TaskPool pool,
      Fibers fibers,
      Timers timers) {}

  private record Timer(long dueNanos, long sequence, Runnable task) {}

  private static final long MAX_COMPACTION_INTERVAL_NANOS = 3 * SimWorld.SECOND;
  private static final Duration RAW_EXPIRY_INTERVAL = Duration.ofSeconds(5);
  private static final long PACE_NANOS = 5 * SimWorld.SECOND;

  /** Steps of background work take no virtual time, so only a tiny quota makes them wait. */
  private static final double PACE_CORES = 0.001;

  private final int index;
  private final SimPlacement placement;
  private final Clock clock;
  private final SimGc gc;
  private final SplittableRandom random;
  private final ReplicationHooks hooks;
  private final LeadershipObserver leadership = new LeadershipObserver();
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private final PriorityQueue<Timer> timers =
      new PriorityQueue<>(
          Comparator.comparingLong(Timer::dueNanos).thenComparingLong(Timer::sequence));
  private final Extension extension;
  private final Fibers fibers;
  private long timerCount;
  private @Nullable TxnStorage storage;

  SimTxnLayer(
      int index,
      SimPlacement placement,
      Clock clock,
      SimGc gc,
      SplittableRandom random,
      Extension extension) {
    this.index = index;
    this.placement = placement;
    this.clock = clock;
    this.gc = gc;
    this.random = random;
    this.extension = extension;
    this.hooks = new ReplicationHooks(extension.api(), extension::onEarlyRead);
    this.fibers = new Fibers("store-" + index, clock);
  }

  @Override
  public APIVersion api() {
    return extension.api();
  }

  @Override
  public TxnHooks hooks() {
    return hooks;
  }

  @Override
  public List<RegionObserver> observers() {
    List<RegionObserver> observers = new ArrayList<>(List.of(leadership));
    observers.addAll(extension.observers());
    return observers;
  }

  @Override
  public ImportedFiles imports() {
    return extension.imports();
  }

  @Override
  public void onOpened(Store store, KvEngine engine) {
    VersionFilter filter = new VersionFilter();
    CompactingEngine compacting = new CompactingEngine(engine, filter);
    TxnStorage opened =
        TxnStorage.start(
            new StorageOptions(
                StorageOptions.Settings.defaults(api(), 2),
                store,
                compacting,
                this::timestamps,
                DeadlockTransport.NONE,
                clock,
                this::after,
                (name, threads, maxTasks) -> new Pool(),
                new MetricRegistry()));
    storage = opened;
    schedulePacingToggle(opened.resourceGroups().quota());
    hooks.bind(opened);
    leadership.bind(opened);
    extension.onOpened(
        new Dependencies(store, engine, opened, hooks, placement, new Pool(), fibers, this::after));
    if (gc.isEnabled()) {
      GcWorker worker =
          opened.startGc(
              () -> leaderRegions(store),
              () -> localRegions(store),
              () -> CompletableFuture.completedFuture(gc.currentSafePoints()),
              filter,
              gc.settings(index),
              extension::isRestoring);
      hooks.bindGc(worker);
      if (api() == APIVersion.V2) {
        opened.startRawExpiry(
            worker,
            () -> leaderRegions(store),
            () -> CompletableFuture.completedFuture(gc.safePointsBelowHolds()),
            () -> RAW_EXPIRY_INTERVAL);
      }
      scheduleCompaction(compacting);
    } else {
      hooks.bindGc(() -> OptionalLong.of(0));
    }
  }

  private static List<LocalRegions.LocalRegion> localRegions(Store store) {
    return store.regions().stream()
        .map(region ->
            LocalRegions.LocalRegion.of(
                region.region(), region.peer().getStoreId(), region.dataIndex()))
        .toList();
  }

  private static List<RawCollector.LeaderRegion> leaderRegions(Store store) {
    return store.regions().stream()
        .filter(RegionStatus::isLeader)
        .map(region ->
            new RawCollector.LeaderRegion(
                region.context(),
                region.region().getStartKey().toByteArray(),
                region.region().getEndKey().toByteArray(),
                region.dataIndex()))
        .toList();
  }

  /** Periodically turns the pacing of background work on and off. */
  private void schedulePacingToggle(BackgroundQuota quota) {
    after(
        PACE_NANOS,
        () -> {
          quota.setPacingLimit(quota.isPaced() ? 0 : PACE_CORES);
          schedulePacingToggle(quota);
        });
  }

  /** Schedules partial compactions, each of a random subset of the records. */
  private void scheduleCompaction(CompactingEngine engine) {
    after(
        random.nextLong(MAX_COMPACTION_INTERVAL_NANOS),
        () -> {
          int salt = random.nextInt();
          int files = 1 + random.nextInt(4);
          try {
            gc.recordDropped(
                engine.compact(
                    Bytes.EMPTY,
                    Bytes.EMPTY,
                    key -> Math.floorMod(31 * Arrays.hashCode(key) + salt, files) == 0));
          } catch (EngineException e) {
            // Corruption only fails the compaction, as in RocksDB.
            if (!EngineException.isCorruption(e)) {
              throw e;
            }
          }
          scheduleCompaction(engine);
        });
  }

  private CompletableFuture<Long> timestamps(int count) {
    long last = 0;
    for (int i = 0; i < count; i++) {
      last = placement.timestamp();
    }
    return CompletableFuture.completedFuture(last);
  }

  TxnStorage storage() {
    TxnStorage opened = storage;
    if (opened == null) {
      throw new IllegalStateException("the store is not open");
    }
    return opened;
  }

  private Timers.Timeout after(long delayNanos, Runnable task) {
    Timer timer = new Timer(clock.monotonicNanos() + delayNanos, timerCount++, task);
    timers.add(timer);
    return () -> timers.remove(timer);
  }

  @Override
  public boolean runOnce() {
    boolean worked = false;
    Timer due = timers.peek();
    while (due != null && due.dueNanos() <= clock.monotonicNanos()) {
      timers.remove(due);
      due.task().run();
      worked = true;
      due = timers.peek();
    }
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
      worked = true;
    }
    return fibers.runOnce() || worked;
  }

  @Override
  public long nextRunNanos() {
    Timer next = timers.peek();
    return Math.min(next == null ? Long.MAX_VALUE : next.dueNanos(), fibers.nextRunNanos());
  }

  /** Unwinds the fibers of a store that has stopped. */
  void abandon() {
    fibers.abandon();
  }

  /** Returns an event loop that shares the pools' task queue. */
  InlineLoop eventLoop() {
    Pool pool = new Pool();
    return new InlineLoop(task -> pool.resume(Priority.NORMAL, task), Runnable::run);
  }

  /** A view of the single task queue that all simulated pools of a store share. */
  private final class Pool extends RestartingPool {
    @Override
    public boolean offer(Priority priority, Runnable task) {
      return tasks.add(task);
    }

    @Override
    public void resume(Priority priority, Runnable task) {
      tasks.add(task);
    }

    @Override
    public long estimatedWaitNanos() {
      return 0;
    }

    @Override
    public int queued() {
      return tasks.size();
    }

    @Override
    public void close() {}
  }
}
