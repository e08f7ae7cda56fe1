package io.rutile.backup.log;

import io.rutile.backup.log.RegionLog.Observation;
import io.rutile.backup.log.RegionLog.Rescan;
import io.rutile.backup.log.TaskHealth.Job;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.text.Texts;
import io.rutile.engine.api.Cf;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.scan.Change;
import io.rutile.txn.scan.DeltaScanner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Runs log backup's initial scans, which find the changes between a region's checkpoint and the
 * time when the store began to observe it. Also runs {@linkplain Rescan rescans}, which read the
 * final values of pipelined transactions.
 *
 * <p>When memory is full, a scan closes its cursors and waits for a flush. A scan is accepted only
 * once the GC safe point is known not to have passed its start timestamp. Otherwise the scan may
 * have missed deletions, and the task has to stop. Regions are scanned round-robin, so an
 * unreadable region does not starve the others. Owned by: its thread.
 */
final class InitialScanner {
  /** How long to scan regions before one safe point check validates all the scans. */
  private static final Duration ROUND_DURATION = Duration.ofSeconds(1);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
  private static final Duration MEMORY_POLL = Duration.ofMillis(20);

  /**
   * A failing scan writes the same changes to the log on each attempt, so it backs off for this
   * multiple of its duration.
   */
  private static final int FAILURE_BACKOFF_FACTOR = 10;

  private final TaskContext context;
  private boolean observing;

  /** The region whose failure is being reported. */
  private @Nullable RegionLog failedRegion;

  InitialScanner(TaskContext context) {
    this.context = context;
  }

  void tick() {
    boolean hasRegions = !context.regions.all().isEmpty();
    if (hasRegions && !observing) {
      context.deps.onObserve().run();
    }
    observing = hasRegions;
    long now = context.clock.monotonicNanos();
    List<RegionLog> due =
        context.regions.unscanned().stream()
            .filter(log -> log.scanDueNanos() <= now)
            .sorted(Comparator.comparingLong(RegionLog::scanDueNanos))
            .toList();
    if (!due.isEmpty() && context.health.fatal() == null) {
      scanRound(due, now);
    }
    if (failedRegion == null
        || failedRegion.isScanned()
        || !failedRegion.equals(context.regions.get(failedRegion.region().getId()))) {
      failedRegion = null;
      context.health.onSuccess(Job.SCAN);
    }
  }

  private void scanRound(List<RegionLog> due, long startNanos) {
    long resumeTs = context.task().resumeTs();
    due.forEach(log -> log.onLogged(resumeTs));
    if (context.health.isFailing(Job.FLUSH)) {
      // Scanning is pointless while flushes fail, but changes lost to GC must still be reported at
      // once.
      due.forEach(this::defer);
      checkSafePoint(due.stream().mapToLong(RegionLog::checkpoint).min().orElseThrow());
      return;
    }
    List<Observation> finished = new ArrayList<>();
    long oldestStart = Long.MAX_VALUE;
    for (RegionLog log : due) {
      long sinceTs = log.checkpoint();
      oldestStart = Math.min(oldestStart, sinceTs);
      Observation observation = Objects.requireNonNullElseGet(log.beginRescan(), log::observe);
      if (scan(observation, sinceTs)) {
        finished.add(observation);
      } else {
        observation.cancel();
      }
      defer(log);
      if (context.clock.monotonicNanos() - startNanos >= ROUND_DURATION.toNanos()) {
        break;
      }
    }
    if (checkSafePoint(oldestStart)) {
      finished.forEach(Observation::onScanned);
    }
  }

  private void defer(RegionLog log) {
    log.deferScan(context.clock.monotonicNanos() + RETRY_DELAY.toNanos());
  }

  /** Scans a region into the observation, and returns whether the scan completed. */
  private boolean scan(Observation observation, long sinceTs) {
    RegionLog log = observation.log();
    long startNanos = context.clock.monotonicNanos();
    Rescan rescan = observation.rescan();
    try (RegionSnapshot snapshot = context.regions.snapshot(log);
        DeltaScanner changes =
            rescan == null
                ? DeltaScanner.allChanges(snapshot, snapshot.startKey(), snapshot.endKey(), sinceTs)
                : DeltaScanner.allChanges(
                    snapshot,
                    rescan.keys().start(),
                    rescan.keys().end(),
                    Math.max(sinceTs, rescan.sinceTs()))) {
      for (Change change = changes.next(); change != null; change = changes.next()) {
        boolean shouldLog =
            rescan == null || (change instanceof Change.Commit && change.hasLongValue());
        if (shouldLog
            && context.regions.isLogged(change.key())
            && !deliver(observation, changes, change)) {
          return false;
        }
      }
      return true;
    } catch (RegionErrorException e) {
      // The region split, merged or changed its leader, which the observer is about to report.
      return false;
    } catch (RuntimeException e) {
      long now = context.clock.monotonicNanos();
      log.deferScan(now + FAILURE_BACKOFF_FACTOR * (now - startNanos));
      failedRegion = log;
      context.health.onFailure(Job.SCAN, log.region().getId(), e);
      return false;
    }
  }

  /**
   * Logs one change. The value of an ordinary prewrite is logged now, because the commit that is
   * observed later does not carry it. Returns false if the change could not be buffered.
   */
  private boolean deliver(Observation observation, DeltaScanner changes, Change change) {
    if (change.hasLongValue()) {
      if (change instanceof Change.Prewrite prewrite && prewrite.lock().generation() != 0) {
        observation.onPipelinedLock(change.key(), change.startTs());
        return true;
      }
      byte[] key = KeyCodec.appendTimestamp(change.key(), change.startTs());
      LogChange value = new LogChange(Cf.DEFAULT, key, changes.value(change));
      if (!buffer(observation, changes, value)) {
        return false;
      }
    }
    return !(change instanceof Change.Commit commit)
        || buffer(
            observation,
            changes,
            new LogChange(
                Cf.WRITE,
                KeyCodec.appendTimestamp(commit.key(), commit.commitTs()),
                commit.record()));
  }

  /**
   * Buffers a change, waiting for memory if necessary. Returns false if no flush is going to free
   * memory, so that the caller releases its snapshot.
   */
  private boolean buffer(Observation observation, DeltaScanner changes, LogChange change) {
    while (context.memory.isFull() || !observation.tryAdd(List.of(change))) {
      changes.releaseCursors();
      context.memory.requestFlush();
      if (observation.isCancelled()
          || context.health.isFailing(Job.FLUSH)
          || !context.clock.awaitMonotonic(
              context.clock.monotonicNanos() + MEMORY_POLL.toNanos())) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether every change after {@code sinceTs} is either in the log or safe from GC. */
  private boolean checkSafePoint(long sinceTs) {
    long safePoint = context.cluster.gcSafePoint(context.task().ranges());
    if (Long.compareUnsigned(safePoint, sinceTs) <= 0) {
      return true;
    }
    // The region's previous leader may have moved the checkpoint since this store last read it.
    LogTask task = context.tasks.reload(context.task()).orElse(null);
    if (task == null) {
      return false;
    }
    if (Long.compareUnsigned(safePoint, task.resumeTs()) <= 0) {
      return true;
    }
    context.health.onFatal(
        new LogBackupException(
            LogBackupException.Kind.GC_PASSED_CHECKPOINT,
            Texts.format(
                "the GC safe point %s has passed the log backup checkpoint %d, so later changes"
                    + " may be lost; stop the task, start a new one and take a new full backup",
                Long.toUnsignedString(safePoint), task.resumeTs())));
    return false;
  }
}
