package io.rutile.txn.gc;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.rate.RateLimiter;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.KvEngine;
import io.rutile.txn.pool.Priority;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives GC on a store. It polls PD for the safe point, passes it to the compaction filter ({@link
 * VersionFilter}), and runs GC rounds one after another. A round runs {@link LocalGc} over the
 * store's regions, and then a {@link GcJob}. Polling continues during a round, which can take
 * hours.
 *
 * <p>Threads: each step is a task of the given worker and queues the next step, so the state has
 * one owner at a time.
 */
public final class GcWorker implements GcProgress, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GcWorker.class);

  /**
   * The worker's dependencies.
   *
   * @param scans runs steps on the worker, throttled by the CPU quota for background work
   * @param local the regions that have a peer on this store
   * @param filter drops versions in {@code engine}'s compactions
   */
  public record Dependencies(
      SafePoints.Source safePoints,
      LocalRegions local,
      KvEngine engine,
      VersionFilter filter,
      GcThreads threads,
      Executor scans,
      Clock clock,
      Timers timers,
      MetricRegistry metrics) {}

  /**
   * The highest safe point at which versions may have been removed.
   *
   * @param snapshotCount the number of Raft snapshots that had arrived when the safe point was
   *     requested
   */
  private record AppliedSafePoint(long safePoint, int snapshotCount) {}

  private final Dependencies deps;
  private final BooleanSupplier restoring;
  private final GcMetrics metrics;
  private final LocalRemover remover;
  private final CompactionScheduler compactions;
  private final LocalGc local;
  private final AtomicInteger snapshotCount = new AtomicInteger();
  private volatile @Nullable AppliedSafePoint applied;
  private volatile GcSettings settings;
  private volatile GcJob job = GcJob.NONE;
  private volatile @Nullable RetentionGuard guard;
  private volatile boolean closed;
  private volatile boolean inRound;
  private volatile Timers.Timeout nextPoll = () -> false;

  /**
   * Creates the worker.
   *
   * @param restoring whether a restore is running, which pauses the deletion of transactional
   *     garbage, except by the compaction filter. A restore writes old versions out of order, so a
   *     Delete that currently hides no version may be needed to hide one that arrives later, and a
   *     value's write record may not have arrived yet
   */
  public GcWorker(Dependencies deps, GcSettings settings, BooleanSupplier restoring) {
    this.restoring = restoring;
    this.deps = deps;
    this.settings = settings;
    RateLimiter limiter =
        new RateLimiter(() -> this.settings.maxWriteBytesPerSecond(), deps.clock());
    this.metrics = new GcMetrics(deps.metrics());
    this.remover = new LocalRemover(deps.engine(), deps.scans(), limiter, deps.timers());
    this.compactions =
        new CompactionScheduler(
            new CompactionScheduler.Dependencies(
                deps.engine(),
                deps.local(),
                deps.threads(),
                deps.clock(),
                deps.timers(),
                deps.metrics()));
    this.local = new LocalGc(runtime(), deps.threads());
    deps.threads().resize(settings.threads());
    deps.filter().bind(deps.engine(), local.reportedRows(), metrics);
    deps.filter().setEnabled(settings.compactionFilter() && !settings.isPaused());
  }

  private boolean isStopped() {
    return closed || settings.isPaused() || restoring.getAsBoolean();
  }

  /**
   * Sets the guard to notify of retention changes and Raft snapshots. The guard must wrap this
   * worker's safe point source.
   */
  public void setRetentionGuard(RetentionGuard newGuard) {
    guard = newGuard;
  }

  /** Returns the dependencies for other jobs on the GC thread. */
  public GcRuntime runtime() {
    return new GcRuntime(
        deps.engine(),
        deps.safePoints(),
        remover,
        compactions,
        metrics,
        deps.clock(),
        () -> settings,
        this::isStopped,
        () -> closed);
  }

  /** Starts polling the safe point; {@code afterEachRound} runs at the end of every round. */
  public void start(GcJob afterEachRound) {
    job = afterEachRound;
    poll();
  }

  /** Appends a job to every later round. Call after {@link #start}, on the same thread. */
  public void addJob(GcJob next) {
    GcJob previous = job;
    job =
        (safePoints, done) -> previous.runRound(safePoints, () -> next.runRound(safePoints, done));
  }

  public void setSettings(GcSettings changed) {
    settings = changed;
    deps.threads().resize(changed.threads());
    deps.filter().setEnabled(changed.compactionFilter() && !changed.isPaused());
  }

  @Override
  public OptionalLong gcSafePoint() {
    AppliedSafePoint current = applied;
    return current == null || current.snapshotCount() != snapshotCount.get()
        ? OptionalLong.empty()
        : OptionalLong.of(current.safePoint());
  }

  /**
   * Makes {@link #gcSafePoint} unknown until the next safe point arrives from PD. That safe point
   * is at least as high as any that another store has used so far.
   */
  @Override
  public void beforeApplySnapshot() {
    snapshotCount.incrementAndGet();
    RetentionGuard current = guard;
    if (current != null) {
      current.beforeApplySnapshot();
    }
  }

  private void poll() {
    int snapshotsBefore = snapshotCount.get();
    Async.whenComplete(
        deps.safePoints().newest(),
        (safePoints, failure) -> {
          if (safePoints == null) {
            LOG.debug("failed to get the GC safe point from PD", failure);
            pollLater();
          } else if (!deps.threads()
              .worker()
              .offer(Priority.LOW, () -> onSafePoints(safePoints, snapshotsBefore))) {
            pollLater();
          }
        });
  }

  private void pollLater() {
    if (!closed) {
      nextPoll = deps.timers().after(settings.pollInterval().toNanos(), this::poll);
    }
  }

  private void onSafePoints(SafePoints safePoints, int snapshotsBefore) {
    pollLater();
    if (!saveRetention(safePoints)) {
      return;
    }
    AppliedSafePoint last = applied;
    long newest = safePoints.newest();
    if (last != null && Long.compareUnsigned(newest, last.safePoint()) < 0) {
      newest = last.safePoint();
    }
    applied =
        new AppliedSafePoint(
            newest,
            snapshotsBefore); // Must be published before anything is removed at this safe point.
    deps.filter().setSafePoints(safePoints);
    if (!inRound) {
      beginRound(safePoints);
    }
  }

  private void beginRound(SafePoints safePoints) {
    inRound = true;
    metrics.working.set(1);
    metrics.safePoint.set(safePoints.cluster());
    local.runRound(deps.local().all(), safePoints, () -> job.runRound(safePoints, this::endRound));
  }

  private boolean saveRetention(SafePoints safePoints) {
    RetentionGuard current = guard;
    try {
      if (current != null) {
        current.save(safePoints.retention());
      }
      return true;
    } catch (EngineException e) {
      LOG.warn("failed to save the GC retention, will retry", e);
      return false;
    }
  }

  private void endRound() {
    metrics.working.set(0);
    inRound = false;
  }

  /** Ends the round after the batch in flight. */
  @Override
  public void close() {
    closed = true;
    nextPoll.cancel();
  }
}
