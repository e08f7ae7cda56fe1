package io.rutile.txn.gc;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.SparseRange;
import io.rutile.region.Modify;
import io.rutile.txn.gc.CompactionScheduler.Outcome;
import io.rutile.txn.gc.LocalRegions.LocalRegion;
import io.rutile.txn.gc.SurveySchedule.DeclinedCompaction;
import io.rutile.txn.gc.SurveySchedule.RegionState;
import io.rutile.txn.gc.SurveySchedule.ScanResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects transactional garbage in every region that has a peer on this store, leader or not. The
 * deletions are not replicated (see {@link LocalRemover}). {@link SurveySchedule} picks the
 * regions.
 *
 * <p>A region is scanned in one of two ways: a survey ({@link VersionSurvey}) only counts its
 * garbage, and a sweep ({@link VersionSweep}) deletes it. With the compaction filter on, the region
 * is surveyed first. If it has enough garbage, the worker sweeps the versions that the filter
 * cannot drop, compacts the write CF to drop the other versions, and compacts the default CF to
 * free the space of the deleted values. Smaller amounts of garbage are left to the engine's own
 * compactions. With the filter off, a sweep deletes all of a region's garbage, and the default CF
 * is compacted if enough values were deleted. The compactions of several regions are gathered in a
 * {@link CompactionPlan}, and run by the {@link CompactionScheduler}.
 *
 * <p>Threads: the worker owns all state, and scans several regions at a time on the {@link
 * GcThreads}.
 */
final class LocalGc {
  private static final Logger LOG = LoggerFactory.getLogger(LocalGc.class);
  private static final int MAX_BATCH_SCANNED = Threshold.of(100_000);

  /**
   * The interval between passes that compact ranges of deleted data. The first compaction of a pass
   * has to compact all of L0, so passes are infrequent and cover many ranges.
   */
  private static final long RECLAIM_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final int RECLAIM_RANGES = 256;

  /** How long until a region is surveyed again after its compaction was declined as too costly. */
  private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(5);

  /**
   * A region whose compactions have been declined for this long is compacted regardless of the
   * cost, because old versions also slow down scans.
   */
  private static final long OVERDUE_NANOS = TimeUnit.MINUTES.toNanos(30);

  /** The number of regions whose compactions are planned together. */
  private static final int PLANNED_REGIONS = 64;

  private final KvEngine engine;
  private final LocalRemover remover;
  private final GcThreads threads;

  /** Runs the steps that query the engine from the worker itself, throttled as background work. */
  private final Executor planningExecutor;

  private final CompactionScheduler compactions;
  private final Clock clock;
  private final GcMetrics metrics;
  private final Supplier<GcSettings> settings;
  private final BooleanSupplier stopped;
  private final SurveySchedule schedule;
  private final ReportedRows reportedRows;
  private long lastReclaimNanos;

  LocalGc(GcRuntime runtime, GcThreads threads) {
    this.threads = threads;
    this.engine = runtime.engine();
    this.schedule = new SurveySchedule(engine);
    this.remover = runtime.remover().unpaced(threads);
    this.planningExecutor = step -> runtime.remover().after(0, step);
    this.compactions = runtime.compactions();
    this.clock = runtime.clock();
    this.lastReclaimNanos = clock.monotonicNanos();
    this.metrics = runtime.metrics();
    this.settings = runtime.settings();
    this.stopped = runtime.stopped();
    this.reportedRows =
        new ReportedRows(
            new ReportedRows.Runner(remover, threads, () -> settings.get().threads()),
            metrics,
            stopped,
            this::onRemoved,
            ReportedRows.MAX_QUEUED_BYTES);
  }

  /** Returns the queue of keys whose garbage the compaction filter could not drop. */
  ReportedRows reportedRows() {
    return reportedRows;
  }

  /** Scans the regions that are due; called on the worker, which then runs {@code done}. */
  void runRound(List<LocalRegion> regions, SafePoints safePoints, Runnable done) {
    GcSettings current = settings.get();
    Deque<RegionState> due = new ArrayDeque<>();
    try {
      schedule.update(regions, reportedRows.takeMissed());
      reportedRows.setRegionStarts(schedule.regionStarts());
      due.addAll(schedule.due(safePoints, current));
      due.removeIf(regionState ->
          regionState.declined != null
              && clock.monotonicNanos() - regionState.declined.lastNanos() < RETRY_NANOS);
    } catch (RuntimeException e) {
      metrics.failures.increment();
      LOG.warn("failed to plan a GC round, will retry", e);
    }
    metrics.processed.set(0);
    metrics.skipped.set(regions.size() - due.size());
    new Batch(new Round(due, safePoints, current.compactionFilter(), () -> reclaimIfDue(done)))
        .scanNext();
  }

  private void reclaimIfDue(Runnable next) {
    if (clock.monotonicNanos() - lastReclaimNanos >= RECLAIM_INTERVAL_NANOS) {
      planningExecutor.execute(() -> reclaimSpace(RECLAIM_RANGES, next));
    } else {
      next.run();
    }
  }

  /** Compacts ranges with a large share of data deleted by RawKV, GC or a replica's removal. */
  private void reclaimSpace(int ranges, Runnable done) {
    lastReclaimNanos = clock.monotonicNanos();
    Runnable step =
        () -> {
          SparseRange sparse = ranges == 0 ? null : engine.findDeletedSpace().orElse(null);
          if (sparse == null) {
            done.run();
            return;
          }
          // The engine reports a deleted range only once, so it must not be declined.
          compactions.submit(
              new Compaction(sparse.cf(), sparse.range(), sparse.deletedFraction(), false, true),
              stopped,
              outcome -> reclaimSpace(outcome == Outcome.DONE ? ranges - 1 : 0, done));
        };
    guarded(step, e -> LOG.warn("failed to look for deleted data, will retry", e), done).run();
  }

  /** Wraps a step so that {@code onAbort} runs if the step fails or GC has stopped by then. */
  private Runnable guarded(Runnable step, Consumer<RuntimeException> onError, Runnable onAbort) {
    return () -> {
      try {
        if (!stopped.getAsBoolean()) {
          step.run();
          return;
        }
      } catch (RuntimeException e) {
        metrics.failures.increment();
        onError.accept(e);
      }
      onAbort.run();
    };
  }

  private void onRemoved(GarbageSweep.Batch batch) {
    metrics.scannedRecords.add(batch.scanned());
    metrics.removedRecords.add(batch.removed());
    for (Modify modify : batch.modifies()) {
      if (modify instanceof Modify.Delete delete && delete.cf() == Cf.DEFAULT) {
        schedule.onValueDeleted(delete.key());
      }
    }
  }

  /**
   * The state of one GC round.
   *
   * @param due the regions that have not been scanned yet
   * @param usesFilter whether the compaction filter is on
   */
  private record Round(
      Deque<RegionState> due, SafePoints safePoints, boolean usesFilter, Runnable done) {}

  /** Scans due regions until enough of them need compaction, and then runs those compactions. */
  private final class Batch {
    private final Round round;
    private final CompactionPlan plan = new CompactionPlan(engine);

    /** The compactions that did not run, and why. */
    private final Map<Compaction, Outcome> skipped = new HashMap<>();

    private int pendingCompactions;
    private int runningScans;

    /** Actions that record the scan results, which are valid only after the compactions. */
    private final List<Runnable> afterCompactions = new ArrayList<>();

    Batch(Round round) {
      this.round = round;
    }

    void scanNext() {
      Deque<RegionState> due = round.due();
      boolean isStopped = stopped.getAsBoolean();
      int maxScans = Math.min(settings.get().threads(), PLANNED_REGIONS - afterCompactions.size());
      List<Task> tasks = new ArrayList<>();
      for (; !isStopped && runningScans < maxScans && !due.isEmpty(); runningScans++) {
        metrics.tasks.increment();
        tasks.add(new Task(due.remove(), this));
      }
      if (runningScans > 0) {
        tasks.forEach(Task::begin);
      } else if (isStopped || afterCompactions.isEmpty()) {
        round.done().run();
      } else {
        compact();
      }
    }

    void onScanEnded() {
      runningScans--;
      scanNext();
    }

    private void compact() {
      pendingCompactions = 1;
      Runnable submitAll =
          () -> {
            for (Compaction compaction : plan.joined(CompactionPlan.MAX_JOINED_BYTES)) {
              compactions.submit(compaction, stopped, outcome -> onCompacted(compaction, outcome));
              pendingCompactions++;
            }
            countDown();
          };
      // If planning fails or GC stops, the regions of this batch are due again in the next round.
      Runnable onAbort =
          () -> {
            afterCompactions.clear();
            countDown();
          };
      planningExecutor.execute(
          guarded(
              submitAll, e -> LOG.warn("failed to plan GC compactions, will retry", e), onAbort));
    }

    private void onCompacted(Compaction compaction, Outcome outcome) {
      if (outcome != Outcome.DONE) {
        skipped.put(compaction, outcome);
      }
      countDown();
    }

    private void countDown() {
      if (--pendingCompactions == 0) {
        Runnable recordResults =
            () -> {
              afterCompactions.forEach(Runnable::run);
              nextBatch();
            };
        planningExecutor.execute(
            guarded(
                recordResults,
                e -> LOG.warn("failed to save GC results, will retry", e),
                this::nextBatch));
      }
    }

    /** The outcome of a range's compaction; {@code DONE} if it had none. */
    Outcome outcome(Cf cf, KeyRange range) {
      return skipped.entrySet().stream()
          .filter(entry -> entry.getKey().cf() == cf && entry.getKey().range().overlaps(range))
          .map(Map.Entry::getValue)
          .findAny()
          .orElse(Outcome.DONE);
    }

    private void nextBatch() {
      threads.onWorker(() -> reclaimIfDue(new Batch(round)::scanNext));
    }
  }

  /**
   * Collects one region. If the task does not finish, the region is due again in the next round.
   */
  private final class Task {
    private final RegionState regionState;
    private final LocalRegion region;
    private final long safePoint;
    private final byte[] start;
    private final byte[] end;
    private final @Nullable VersionSurvey survey;
    private final Batch batch;
    private long startedNanos;
    private boolean hasDeleted;
    private long nextGarbageTs = TimeStamp.MAX;

    Task(RegionState regionState, Batch batch) {
      this.regionState = regionState;
      this.batch = batch;
      this.region = regionState.region();
      this.safePoint = batch.round.safePoints().forRange(region.start(), region.end());
      this.start = KeyCodec.dataKey(region.start());
      this.end = KeyCodec.dataEndKey(region.end());
      this.survey = batch.round.usesFilter() ? new VersionSurvey(safePoint) : null;
    }

    void begin() {
      startedNanos = clock.monotonicNanos();
      regionState.lastScan = null;
      VersionSurvey counts = survey;
      schedule(0, counts == null ? () -> sweep(start) : () -> survey(counts, start));
    }

    /** Queues the next step, delayed by the write limit for the bytes just written. */
    private void schedule(long writtenBytes, Runnable step) {
      remover.afterWriting(writtenBytes, guarded(step, this::logFailure, batch::onScanEnded));
    }

    /** Runs a step that blocks, unless GC has stopped by then, and continues on the worker. */
    private <R> void offload(Supplier<R> step, Consumer<R> next) {
      threads.run(
          stopped,
          step,
          result -> guarded(() -> next.accept(result), this::logFailure, batch::onScanEnded).run(),
          e -> {
            metrics.failures.increment();
            logFailure(e);
          },
          batch::onScanEnded);
    }

    private void logFailure(RuntimeException e) {
      LOG.atWarn().addKeyValue("region_id", region.id()).setCause(e).log("GC failed, will retry");
    }

    private void survey(VersionSurvey counts, byte[] from) {
      offload(
          () -> {
            long before = counts.records();
            try (EngineSnapshot snapshot = engine.snapshot()) {
              byte[] next = counts.scan(snapshot, from, end, MAX_BATCH_SCANNED);
              metrics.scannedRecords.add(counts.records() - before);
              return Optional.ofNullable(next);
            }
          },
          next -> onSurveyed(counts, next.orElse(null)));
    }

    private void onSurveyed(VersionSurvey counts, byte @Nullable [] next) {
      if (next != null) {
        schedule(0, () -> survey(counts, next));
      } else if (survey == null) {
        finish(false, shouldCompactValues(counts), this::sweepResult);
      } else if (counts.hasUnfilterableGarbage()
          && (regionState.hasMissedRows || counts.reachesThresholds(settings.get().compactAt()))) {
        schedule(0, () -> sweep(start));
      } else {
        finishSurvey(counts);
      }
    }

    private void sweep(byte[] from) {
      GarbageSweep.Params params =
          new GarbageSweep.Params(
              safePoint,
              TimeUnit.MILLISECONDS.toSeconds(clock.wallMillis()),
              settings.get().batchKeys(),
              GarbageSweep.MAX_BATCH_BYTES,
              MAX_BATCH_SCANNED);
      offload(
          () ->
              remover.remove(snapshot ->
                  survey == null
                      ? VersionSweep.next(snapshot, from, end, params)
                      : VersionSweep.nextUnfilterable(snapshot, from, end, params)),
          this::onSwept);
    }

    private void onSwept(GarbageSweep.Batch sweptBatch) {
      onRemoved(sweptBatch);
      hasDeleted |= !sweptBatch.modifies().isEmpty();
      nextGarbageTs =
          Long.compareUnsigned(sweptBatch.nextGarbageTs(), nextGarbageTs) < 0
              ? sweptBatch.nextGarbageTs()
              : nextGarbageTs;
      byte[] next = sweptBatch.next();
      schedule(sweptBatch.bytes(), next == null ? this::afterSweep : () -> sweep(next));
    }

    private void afterSweep() {
      if (survey != null) {
        finishSurvey(survey);
      } else if (regionState.deletedValues > 0) {
        // Survey the region to count its live values, which the deleted values are compared with.
        survey(new VersionSurvey(safePoint), start);
      } else {
        finish(false, false, this::sweepResult);
      }
    }

    /**
     * Returns the result of a sweep. A sweep skips the remaining versions of the keys that it
     * collects, so its {@code nextGarbageTs} is unreliable if it deleted anything.
     */
    private ScanResult sweepResult() {
      return new ScanResult(
          false, safePoint, hasDeleted ? -1 : region.dataIndex(), 0, nextGarbageTs, 0);
    }

    private void finishSurvey(VersionSurvey counts) {
      GcSettings.CompactionThresholds thresholds = settings.get().compactAt();
      boolean reached = counts.reachesThresholds(thresholds);
      long records = counts.records() - (reached ? counts.garbage() : 0);
      long nextCompactionTs = counts.nextCompactionTs(thresholds, reached);
      finish(
          reached,
          shouldCompactValues(counts),
          () ->
              new ScanResult(
                  true,
                  safePoint,
                  region.dataIndex(),
                  records,
                  nextCompactionTs,
                  schedule.estimate(region)));
    }

    private boolean shouldCompactValues(VersionSurvey counts) {
      regionState.liveValues = counts.liveValues();
      if (counts.meanValueBytes() > 0) {
        regionState.meanValueBytes = counts.meanValueBytes();
      }
      return regionState.hasSpaceToReclaim(settings.get().compactAt());
    }

    private void finish(
        boolean shouldCompactWriteCf, boolean shouldCompactDefaultCf, Supplier<ScanResult> result) {
      KeyRange range = new KeyRange(start, end);
      DeclinedCompaction declined = regionState.declined;
      boolean overdue =
          declined != null && clock.monotonicNanos() - declined.firstNanos() >= OVERDUE_NANOS;
      if (shouldCompactWriteCf && survey != null) {
        double share = survey.garbage() / (double) survey.records();
        batch.plan.add(new Compaction(Cf.WRITE, range, share, true, overdue));
      }
      if (shouldCompactDefaultCf) {
        double share =
            regionState.deletedValues
                / (double) (regionState.deletedValues + regionState.liveValues);
        batch.plan.add(new Compaction(Cf.DEFAULT, range, share, false, overdue));
      }
      // Captured now, because more values may be deleted during the compaction.
      long freedValues = regionState.deletedValues;
      Runnable recordResults =
          () -> {
            Outcome writes = shouldCompactWriteCf ? batch.outcome(Cf.WRITE, range) : Outcome.DONE;
            Outcome values =
                shouldCompactDefaultCf ? batch.outcome(Cf.DEFAULT, range) : Outcome.DONE;
            if (shouldCompactDefaultCf && values == Outcome.DONE) {
              regionState.deletedValues -= freedValues;
            }
            if (writes == Outcome.DONE) {
              schedule.onScanned(regionState, result.get());
            }
            long now = clock.monotonicNanos();
            regionState.declined =
                writes == Outcome.DECLINED || values == Outcome.DECLINED
                    ? new DeclinedCompaction(declined == null ? now : declined.firstNanos(), now)
                    : null;
            metrics.processed.add(1);
          };
      if (shouldCompactWriteCf || shouldCompactDefaultCf) {
        batch.afterCompactions.add(recordResults);
      } else {
        recordResults.run();
      }
      metrics.regionSeconds.observeNanos(clock.monotonicNanos() - startedNanos);
      threads.onWorker(batch::onScanEnded);
    }
  }
}
