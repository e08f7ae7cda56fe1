package io.rutile.txn.gc;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.rate.RateLimiter;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.Applied;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionGate;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.region.WriteBatchData.DiskFull;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import io.rutile.txn.read.ReadExecutor;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the safe point, and removes what no reader at or above it can see.
 *
 * <p>It asks for the safe point again and again. What transactions leave behind each store removes
 * by itself, on the filter's way or by {@link LocalCollection}. What else there is (versions of raw
 * keys) goes by replication: it goes through the led regions, one batch after the other: a
 * snapshot, a {@link GarbageSweep}, and the removals as an ordinary write. The write carries the
 * snapshot's term: it fails when somebody else has led in between.
 *
 * <p>A region is left alone when nothing was written to it since it was last walked over and the
 * safe point has not reached the first timestamp at which one of its records becomes garbage: then
 * there is nothing to remove, for certain. A region that could not be finished, because it was
 * split or its leader moved, is tried again at the next poll if this store leads it then.
 *
 * <p>Threads: each step is a task of the given worker, and hands over to the next, so that the
 * state has one owner at a time. Nothing blocks: waiting for replication or for the write limit is
 * a continuation.
 */
public final class GcWorker implements CollectionLimit, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GcWorker.class);
  private static final long MAX_BATCH_SCANNED = 200_000;

  /** The regions that this store leads now, in any order. */
  @FunctionalInterface
  public interface LedRegions {
    List<LedRegion> led();
  }

  /**
   * A region that this store leads.
   *
   * @param context addresses it
   * @param start encoded first key
   * @param end encoded end, empty for no bound
   * @param appliedIndex versions its data
   */
  public record LedRegion(Context context, byte[] start, byte[] end, long appliedIndex) {
    long id() {
      return context.getRegionId();
    }
  }

  /**
   * What the worker works with.
   *
   * @param worker a pool of one thread
   * @param sweeps kinds of garbage that goes by replication, each looked for in every led region
   * @param local the regions of which this store has a peer
   * @param filter drops versions in {@code engine}'s compactions
   */
  public record Parts(
      RegionGate gate,
      LedRegions regions,
      SafePoints.Source safePoints,
      List<GarbageSweep> sweeps,
      LocalRegions local,
      KvEngine engine,
      VersionFilter filter,
      TaskPool worker,
      Clock clock,
      Timers timers,
      MetricRegistry metrics) {}

  /**
   * What was learnt when a region was last walked over completely.
   *
   * @param unchangedIndex applied index at which this is the whole truth, -1 for none
   * @param dueAt as in {@link GarbageSweep.Batch}
   */
  private record Mark(long safePoint, long unchangedIndex, long dueAt) {}

  /**
   * How far garbage may have been removed.
   *
   * @param foreignData how much data had come from other stores when the safe point was asked for
   */
  private record Collected(long upTo, int foreignData) {}

  private final Parts parts;
  private final RateLimiter limiter;
  private final GcMetrics metrics;
  private final LocalRemover remover;
  private final LocalCollection local;
  private final Map<Long, Mark> marks = new HashMap<>();
  private final AtomicInteger foreignData = new AtomicInteger();
  private volatile @Nullable Collected collected;
  private volatile GcSettings settings;
  private volatile BooleanSupplier restoring = () -> false;
  private volatile @Nullable RetentionGuard guard;
  private volatile boolean closed;
  private volatile Timers.Timeout nextPoll = () -> false;

  public GcWorker(Parts parts, GcSettings settings) {
    this.parts = parts;
    this.settings = settings;
    this.limiter = new RateLimiter(() -> this.settings.maxWriteBytesPerSecond(), parts.clock());
    this.metrics = new GcMetrics(parts.metrics());
    this.remover = new LocalRemover(parts.engine(), parts.worker(), limiter, parts.timers());
    this.local =
        new LocalCollection(
            parts.engine(), remover, parts.clock(), metrics, () -> this.settings, this::isStopped);
    parts.filter().bind(parts.engine(), local.reportedRows(), metrics);
    parts.filter().setOn(settings.compactionFilter() && !settings.isPaused());
  }

  private boolean isStopped() {
    return closed || settings.isPaused() || restoring.getAsBoolean();
  }

  /**
   * Deletes no transactional garbage while the condition holds. A restore writes old versions out
   * of order, so a Delete that seems to hide nothing may yet have to, and a value may still be
   * waiting for its write record.
   */
  public void pauseWhile(BooleanSupplier condition) {
    restoring = condition;
  }

  /** Keeps the guard informed; its source must be the one of this worker. */
  public void protectWith(RetentionGuard newGuard) {
    guard = newGuard;
  }

  /** Begins to watch the safe point. */
  public void start() {
    poll();
  }

  /** Starts or resumes the one-time sweep of values that earlier releases orphaned. */
  public void startOrphanSweep(OrphanSweep.Host host) {
    new OrphanSweep(
            parts.engine(),
            parts.safePoints(),
            host,
            remover,
            metrics,
            () -> settings,
            this::isStopped)
        .start(() -> closed);
  }

  /** Changes what can change while it runs: everything. */
  public void setSettings(GcSettings changed) {
    settings = changed;
    parts.filter().setOn(changed.compactionFilter() && !changed.isPaused());
  }

  @Override
  public OptionalLong collectedUpTo() {
    Collected known = collected;
    return known == null || known.foreignData() != foreignData.get()
        ? OptionalLong.empty()
        : OptionalLong.of(known.upTo());
  }

  /** The next answer about the safe point covers what any store had collected by now. */
  @Override
  public void onForeignData() {
    foreignData.incrementAndGet();
    RetentionGuard informed = guard;
    if (informed != null) {
      informed.onForeignData();
    }
  }

  private void poll() {
    int before = foreignData.get();
    parts
        .safePoints()
        .newest()
        .whenComplete((safePoints, failure) -> {
          if (safePoints == null) {
            LOG.debug("failed to get the GC safe point from PD", failure);
            pollLater();
          } else if (!parts.worker().offer(Priority.LOW, () -> beginRound(safePoints, before))) {
            pollLater();
          }
        });
  }

  private void pollLater() {
    if (!closed) {
      nextPoll = parts.timers().after(settings.pollInterval().toNanos(), this::poll);
    }
  }

  private void beginRound(SafePoints safePoints, int foreignBefore) {
    if (!saveRetention(safePoints)) {
      pollLater();
      return;
    }
    metrics.safePoint.set(safePoints.cluster());
    Collected last = collected;
    long newest = safePoints.newest();
    if (last != null && Long.compareUnsigned(newest, last.upTo()) < 0) {
      newest = last.upTo();
    }
    collected = new Collected(newest, foreignBefore); // before anything is removed for it
    parts.filter().setSafePoints(safePoints);
    metrics.working.set(1);
    local.round(parts.local().all(), safePoints, () -> beginReplicated(safePoints));
  }

  private boolean saveRetention(SafePoints safePoints) {
    RetentionGuard informed = guard;
    try {
      if (informed != null) {
        informed.save(safePoints.retention());
      }
      return true;
    } catch (EngineException e) {
      LOG.warn("failed to save the GC retention, will retry", e);
      return false;
    }
  }

  private void beginReplicated(SafePoints safePoints) {
    if (parts.sweeps().isEmpty()) {
      endRound();
      return;
    }
    Deque<RegionRun> due = new ArrayDeque<>();
    Set<Long> led = new HashSet<>();
    List<LedRegion> regions = parts.regions().led();
    for (LedRegion region : regions) {
      led.add(region.id());
      long safePoint = safePoints.within(region.start(), region.end());
      if (safePoint != 0 && isDue(region, safePoint)) {
        due.add(new RegionRun(region, safePoint));
      }
    }
    marks.keySet().retainAll(led);
    metrics.skipped.add(regions.size() - due.size());
    nextRegion(due);
  }

  private void endRound() {
    metrics.working.set(0);
    pollLater();
  }

  private boolean isDue(LedRegion region, long safePoint) {
    Mark mark = marks.get(region.id());
    if (mark == null) {
      return true;
    }
    if (Long.compareUnsigned(safePoint, mark.safePoint()) <= 0) {
      return false;
    }
    return mark.unchangedIndex() != region.appliedIndex()
        || Long.compareUnsigned(safePoint, mark.dueAt()) >= 0;
  }

  private void nextRegion(Deque<RegionRun> due) {
    RegionRun run = closed ? null : due.poll();
    if (run == null) {
      endRound();
      return;
    }
    metrics.tasks.increment();
    run.begin(due);
  }

  /** One region's part of a round. Owned by the task that runs it. */
  private final class RegionRun {
    private final LedRegion region;
    private final long safePoint;
    private Deque<RegionRun> rest = new ArrayDeque<>();
    private int sweep;
    private byte @Nullable [] from;
    private long firstVersion = -1;
    private boolean wrote;
    private long dueAt = TimeStamp.MAX;
    private long startedNanos;

    RegionRun(LedRegion region, long safePoint) {
      this.region = region;
      this.safePoint = safePoint;
    }

    void begin(Deque<RegionRun> others) {
      rest = others;
      startedNanos = parts.clock().monotonicNanos();
      takeSnapshot();
    }

    private void takeSnapshot() {
      CompletableFuture<RegionSnapshot> taken =
          parts
              .gate()
              .snapshot(RegionContext.of(region.context()), ReadGuard.LEADER)
              .toCompletableFuture();
      taken.whenComplete((snapshot, failure) ->
          parts
              .worker()
              .resume(
                  Priority.LOW,
                  () -> {
                    if (snapshot == null) {
                      fail(failure);
                    } else {
                      look(snapshot);
                    }
                  }));
    }

    private void look(RegionSnapshot taken) {
      GarbageSweep.Batch batch;
      long term;
      try (RegionSnapshot snapshot = taken) {
        if (firstVersion < 0) {
          firstVersion = snapshot.dataVersion();
        }
        term = snapshot.term();
        byte[] begin = from == null ? snapshot.startKey() : from;
        batch = parts.sweeps().get(sweep).next(snapshot, begin, aim());
      } catch (RuntimeException e) {
        fail(e);
        return;
      }
      metrics.scannedRecords.add(batch.scanned());
      if (Long.compareUnsigned(batch.dueAt(), dueAt) < 0) {
        dueAt = batch.dueAt();
      }
      if (batch.modifies().isEmpty()) {
        advance(batch);
        return;
      }
      long wait = limiter.reserveOnCredit(batch.bytes());
      if (wait <= 0) {
        write(batch, term);
      } else {
        parts
            .timers()
            .after(wait, () -> parts.worker().resume(Priority.LOW, () -> write(batch, term)));
      }
    }

    private GarbageSweep.Aim aim() {
      return new GarbageSweep.Aim(
          safePoint,
          TimeUnit.MILLISECONDS.toSeconds(parts.clock().wallMillis()),
          settings.batchKeys(),
          GarbageSweep.MAX_BATCH_BYTES,
          MAX_BATCH_SCANNED);
    }

    private void write(GarbageSweep.Batch batch, long term) {
      wrote = true;
      CompletableFuture<Applied> applied =
          parts
              .gate()
              .propose(
                  RegionContext.of(region.context()).withTerm(term),
                  WriteBatchData.of(batch.modifies()).withDiskFull(DiskFull.ALMOST_FULL))
              .toCompletableFuture();
      applied.whenComplete((where, failure) ->
          parts
              .worker()
              .resume(
                  Priority.LOW,
                  () -> {
                    if (failure == null) {
                      metrics.removedRecords.add(batch.removed());
                      advance(batch);
                    } else {
                      fail(failure);
                    }
                  }));
    }

    private void advance(GarbageSweep.Batch batch) {
      from = batch.next();
      if (from == null) {
        sweep++;
      }
      if (closed) {
        nextRegion(rest);
      } else if (sweep < parts.sweeps().size()) {
        takeSnapshot();
      } else {
        finish();
      }
    }

    private void finish() {
      metrics.processed.add(1);
      metrics.regionSeconds.observeNanos(parts.clock().monotonicNanos() - startedNanos);
      marks.put(region.id(), new Mark(safePoint, wrote ? -1 : firstVersion, dueAt));
      nextRegion(rest);
    }

    private void fail(Throwable failure) {
      metrics.failures.increment();
      Throwable cause = ReadExecutor.cause(failure);
      if (cause instanceof RegionErrorException) {
        LOG.atDebug()
            .addKeyValue("region_id", region.id())
            .log("GC deferred: {}", cause.getMessage());
      } else {
        LOG.atWarn()
            .addKeyValue("region_id", region.id())
            .setCause(cause)
            .log("GC failed, will retry");
      }
      nextRegion(rest);
    }
  }

  /** Ends the round after the batch that is under way. */
  @Override
  public void close() {
    closed = true;
    nextPoll.cancel();
  }
}
