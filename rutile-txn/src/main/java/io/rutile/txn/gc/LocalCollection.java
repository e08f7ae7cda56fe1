package io.rutile.txn.gc;

import io.rutile.base.clock.Clock;
import io.rutile.base.codec.KeyCodec;
import io.rutile.base.codec.TimeStamp;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import io.rutile.region.Modify;
import io.rutile.txn.gc.LocalRegions.LocalRegion;
import io.rutile.txn.gc.SurveySchedule.History;
import io.rutile.txn.gc.SurveySchedule.Mark;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects transactional garbage in every region that has a peer on this store, leader or not.
 * Nothing is replicated ({@link LocalRemover} says why); {@link SurveySchedule} picks the regions.
 *
 * <p>With the compaction filter, a region is surveyed ({@link VersionSurvey}). If it has enough
 * garbage, the worker deletes what the filter cannot drop, compacts the write CF for the rest, and
 * compacts the default CF to free the space of the deleted values. Smaller amounts wait for the
 * engine's own compactions. Without the filter, a region is swept ({@link VersionSweep}) and all
 * its garbage deleted; the default CF is then compacted by the same rule.
 *
 * <p>Threads: rounds and their steps are tasks of the worker, one after the other; a step blocks it
 * for one batch or one region's compactions.
 */
final class LocalCollection {
  private static final Logger LOG = LoggerFactory.getLogger(LocalCollection.class);
  private static final long MAX_BATCH_SCANNED = 100_000;

  /** The first compaction of a pass drains L0, so passes are rare and take many ranges. */
  private static final long RECLAIM_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final int RECLAIM_RANGES = 256;

  private final KvEngine engine;
  private final LocalRemover remover;
  private final Clock clock;
  private final GcMetrics metrics;
  private final Supplier<GcSettings> settings;
  private final BooleanSupplier stopped;
  private final SurveySchedule schedule;
  private final ReportedRows reportedRows;
  private long reclaimedNanos;

  /**
   * @param stopped whether GC is paused or closed
   */
  LocalCollection(
      KvEngine engine,
      LocalRemover remover,
      Clock clock,
      GcMetrics metrics,
      Supplier<GcSettings> settings,
      BooleanSupplier stopped) {
    this.engine = engine;
    this.schedule = new SurveySchedule(engine);
    this.reclaimedNanos = clock.monotonicNanos();
    this.remover = remover;
    this.clock = clock;
    this.metrics = metrics;
    this.settings = settings;
    this.stopped = stopped;
    this.reportedRows =
        new ReportedRows(remover, metrics, stopped, this::onRemoved, ReportedRows.MAX_QUEUED_BYTES);
  }

  /** Where the compaction filter reports. */
  ReportedRows reportedRows() {
    return reportedRows;
  }

  /** Scans the regions that are due; called on the worker, which then runs {@code done}. */
  void round(List<LocalRegion> regions, SafePoints safePoints, Runnable done) {
    GcSettings current = settings.get();
    Deque<Task> due = new ArrayDeque<>();
    try {
      schedule.update(regions, reportedRows.takeMissed());
      for (History history : schedule.due(safePoints, current)) {
        due.add(new Task(history, safePoints, current.compactionFilter()));
      }
    } catch (RuntimeException e) {
      metrics.failures.increment();
      LOG.warn("failed to plan a GC round, will retry", e);
    }
    metrics.processed.set(0);
    metrics.skipped.set(regions.size() - due.size());
    boolean reclaims = clock.monotonicNanos() - reclaimedNanos >= RECLAIM_INTERVAL_NANOS;
    next(due, reclaims ? () -> reclaimSpace(RECLAIM_RANGES, done) : done);
  }

  /**
   * Compacts what tombstones have made sparse, whether RawKV, GC or a replica's removal wrote them.
   */
  private void reclaimSpace(int ranges, Runnable done) {
    boolean reclaimed = false;
    try {
      reclaimed = ranges > 0 && !stopped.getAsBoolean() && engine.reclaimSpace();
    } catch (RuntimeException e) {
      metrics.failures.increment();
      LOG.warn("failed to compact deleted data, will retry", e);
    }
    reclaimedNanos = clock.monotonicNanos();
    if (reclaimed) {
      remover.after(0, () -> reclaimSpace(ranges - 1, done));
    } else {
      done.run();
    }
  }

  private void next(Deque<Task> due, Runnable done) {
    Task task = stopped.getAsBoolean() ? null : due.poll();
    if (task == null) {
      done.run();
      return;
    }
    metrics.tasks.increment();
    task.begin(() -> next(due, done));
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

  /** One region's share of a round. A task that does not finish is due again in the next one. */
  private final class Task {
    private final History history;
    private final LocalRegion region;
    private final long safePoint;
    private final byte[] start;
    private final byte[] end;
    private final @Nullable VersionSurvey survey;
    private Runnable done = () -> {};
    private long startedNanos;
    private boolean wrote;
    private long dueAt = TimeStamp.MAX;

    Task(History history, SafePoints safePoints, boolean surveys) {
      this.history = history;
      this.region = history.region();
      this.safePoint = safePoints.within(region.start(), region.end());
      this.start = KeyCodec.dataKey(region.start());
      this.end = KeyCodec.dataEndKey(region.end());
      this.survey = surveys ? new VersionSurvey(safePoint) : null;
    }

    void begin(Runnable after) {
      done = after;
      startedNanos = clock.monotonicNanos();
      history.mark = null;
      VersionSurvey counts = survey;
      then(0, counts == null ? () -> sweep(start) : () -> survey(counts, start));
    }

    /** Queues the next step, behind the write limit for the bytes just written. */
    private void then(long writtenBytes, Runnable step) {
      remover.afterWriting(writtenBytes, () -> run(step));
    }

    private void run(Runnable step) {
      try {
        if (!stopped.getAsBoolean()) {
          step.run();
          return;
        }
      } catch (RuntimeException e) {
        metrics.failures.increment();
        LOG.atWarn().addKeyValue("region_id", region.id()).setCause(e).log("GC failed, will retry");
      }
      done.run();
    }

    private void survey(VersionSurvey counts, byte[] from) {
      long before = counts.records();
      byte[] next;
      try (EngineSnapshot snapshot = engine.snapshot()) {
        next = counts.look(snapshot, from, end, MAX_BATCH_SCANNED);
      }
      metrics.scannedRecords.add(counts.records() - before);
      if (next != null) {
        then(0, () -> survey(counts, next));
      } else if (survey == null) {
        reclaimValues(counts);
        finishSweep();
      } else if (counts.hasLeftovers()
          && (history.missedRows || counts.reaches(settings.get().compactAt()))) {
        then(0, () -> sweep(start));
      } else {
        compact(counts);
      }
    }

    private void sweep(byte[] from) {
      GarbageSweep.Aim aim =
          new GarbageSweep.Aim(
              safePoint,
              TimeUnit.MILLISECONDS.toSeconds(clock.wallMillis()),
              settings.get().batchKeys(),
              GarbageSweep.MAX_BATCH_BYTES,
              MAX_BATCH_SCANNED);
      GarbageSweep.Batch batch =
          remover.remove(snapshot ->
              survey == null
                  ? VersionSweep.next(snapshot, from, end, aim)
                  : VersionSweep.nextLeftovers(snapshot, from, end, aim));
      onRemoved(batch);
      wrote |= !batch.modifies().isEmpty();
      dueAt = Long.compareUnsigned(batch.dueAt(), dueAt) < 0 ? batch.dueAt() : dueAt;
      byte[] next = batch.next();
      then(batch.bytes(), next == null ? this::afterSweep : () -> sweep(next));
    }

    private void afterSweep() {
      if (survey != null) {
        compact(survey);
      } else if (history.deletedValues > 0) {
        survey(new VersionSurvey(safePoint), start); // to weigh them against the live ones
      } else {
        finishSweep();
      }
    }

    /** A sweep skips the remaining versions of the keys it collects, so its forecast is partial. */
    private void finishSweep() {
      finish(new Mark(false, safePoint, wrote ? -1 : region.appliedIndex(), 0, dueAt, 0));
    }

    private void compact(VersionSurvey counts) {
      GcSettings.CompactAt thresholds = settings.get().compactAt();
      boolean reached = counts.reaches(thresholds);
      if (reached) {
        compact(Cf.WRITE);
      }
      reclaimValues(counts);
      long records = counts.records() - (reached ? counts.garbage() : 0);
      long worthAt = counts.worthAt(thresholds, reached);
      finish(
          new Mark(
              true, safePoint, region.appliedIndex(), records, worthAt, schedule.estimate(region)));
    }

    private void reclaimValues(VersionSurvey counts) {
      history.liveValues = counts.liveValues();
      if (counts.meanValueBytes() > 0) {
        history.meanValueBytes = counts.meanValueBytes();
      }
      if (history.hasSpaceToReclaim(settings.get().compactAt())) {
        compact(Cf.DEFAULT);
        history.deletedValues = 0;
      }
    }

    /** Only the filter needs the last level rewritten; deletions are merged into it anyway. */
    private void compact(Cf cf) {
      long began = clock.monotonicNanos();
      engine.compactRange(cf, start, end, cf == Cf.WRITE);
      metrics.compactions.observeNanos(clock.monotonicNanos() - began);
    }

    private void finish(Mark mark) {
      schedule.onScanned(history, mark);
      metrics.processed.add(1);
      metrics.regionSeconds.observeNanos(clock.monotonicNanos() - startedNanos);
      remover.after(0, done);
    }
  }
}
