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
 * Polls the safe point, hands it to the {@link VersionFilter}, and runs one round after another:
 * first {@link LocalCollection}, then a {@link GcJob}. Polling continues during a round, which can
 * take hours.
 *
 * <p>Threads: each step is a task of the given worker and queues the next, so the state has one
 * owner at a time.
 */
public final class GcWorker implements CollectionLimit, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GcWorker.class);

  /**
   * The worker's dependencies.
   *
   * @param scans runs steps on the worker, under the background quota
   * @param local the regions that have a peer on this store
   * @param filter drops versions in {@code engine}'s compactions
   */
  public record Parts(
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
   * @param foreignData the number of Raft snapshots that had arrived when the safe point was
   *     requested
   */
  private record Collected(long upTo, int foreignData) {}

  private final Parts parts;
  private final BooleanSupplier restoring;
  private final GcMetrics metrics;
  private final LocalRemover remover;
  private final CompactionScheduler compactions;
  private final LocalCollection local;
  private final AtomicInteger foreignData = new AtomicInteger();
  private volatile @Nullable Collected collected;
  private volatile GcSettings settings;
  private volatile GcJob job = GcJob.NONE;
  private volatile @Nullable RetentionGuard guard;
  private volatile boolean closed;
  private volatile boolean inRound;
  private volatile Timers.Timeout nextPoll = () -> false;

  /**
   * @param restoring pauses the deletion of transactional garbage. A restore writes old versions
   *     out of order, so a Delete that currently hides no version may still have to hide one, and a
   *     value's write record may not have arrived yet
   */
  public GcWorker(Parts parts, GcSettings settings, BooleanSupplier restoring) {
    this.restoring = restoring;
    this.parts = parts;
    this.settings = settings;
    RateLimiter limiter =
        new RateLimiter(() -> this.settings.maxWriteBytesPerSecond(), parts.clock());
    this.metrics = new GcMetrics(parts.metrics());
    this.remover = new LocalRemover(parts.engine(), parts.scans(), limiter, parts.timers());
    this.compactions =
        new CompactionScheduler(
            new CompactionScheduler.Parts(
                parts.engine(),
                parts.local(),
                parts.threads(),
                parts.clock(),
                parts.timers(),
                parts.metrics()));
    this.local = new LocalCollection(runtime(), parts.threads());
    parts.threads().resize(settings.threads());
    parts.filter().bind(parts.engine(), local.reportedRows(), metrics);
    parts.filter().setOn(settings.compactionFilter() && !settings.isPaused());
  }

  private boolean isStopped() {
    return closed || settings.isPaused() || restoring.getAsBoolean();
  }

  /** Sets the guard to notify. It must be watching this worker's safe point source. */
  public void protectWith(RetentionGuard newGuard) {
    guard = newGuard;
  }

  /** Returns the dependencies for other jobs on the GC thread. */
  public GcRuntime runtime() {
    return new GcRuntime(
        parts.engine(),
        parts.safePoints(),
        remover,
        compactions,
        metrics,
        parts.clock(),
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
    GcJob before = job;
    job = (safePoints, done) -> before.round(safePoints, () -> next.round(safePoints, done));
  }

  /** Applies changed settings online. */
  public void setSettings(GcSettings changed) {
    settings = changed;
    parts.threads().resize(changed.threads());
    parts.filter().setOn(changed.compactionFilter() && !changed.isPaused());
  }

  @Override
  public OptionalLong collectedUpTo() {
    Collected known = collected;
    return known == null || known.foreignData() != foreignData.get()
        ? OptionalLong.empty()
        : OptionalLong.of(known.upTo());
  }

  /**
   * Makes the limit unknown until the next safe point from PD, which covers whatever any store has
   * collected by now.
   */
  @Override
  public void onForeignData() {
    foreignData.incrementAndGet();
    RetentionGuard current = guard;
    if (current != null) {
      current.onForeignData();
    }
  }

  private void poll() {
    int before = foreignData.get();
    Async.whenComplete(
        parts.safePoints().newest(),
        (safePoints, failure) -> {
          if (safePoints == null) {
            LOG.debug("failed to get the GC safe point from PD", failure);
            pollLater();
          } else if (!parts
              .threads()
              .worker()
              .offer(Priority.LOW, () -> onSafePoints(safePoints, before))) {
            pollLater();
          }
        });
  }

  private void pollLater() {
    if (!closed) {
      nextPoll = parts.timers().after(settings.pollInterval().toNanos(), this::poll);
    }
  }

  private void onSafePoints(SafePoints safePoints, int foreignBefore) {
    pollLater();
    if (!saveRetention(safePoints)) {
      return;
    }
    Collected last = collected;
    long newest = safePoints.newest();
    if (last != null && Long.compareUnsigned(newest, last.upTo()) < 0) {
      newest = last.upTo();
    }
    collected =
        new Collected(
            newest,
            foreignBefore); // Must be published before anything is removed at this safe point.
    parts.filter().setSafePoints(safePoints);
    if (!inRound) {
      beginRound(safePoints);
    }
  }

  private void beginRound(SafePoints safePoints) {
    inRound = true;
    metrics.working.set(1);
    metrics.safePoint.set(safePoints.cluster());
    local.round(parts.local().all(), safePoints, () -> job.round(safePoints, this::endRound));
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
