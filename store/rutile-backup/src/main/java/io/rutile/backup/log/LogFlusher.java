package io.rutile.backup.log;

import io.rutile.backup.log.RegionLog.FlushBatch;
import io.rutile.backup.log.TaskHealth.Job;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.base.codec.TimeStamp;
import io.rutile.engine.crypt.MasterKeySource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Moves buffered changes to external storage, and then advances the checkpoints of their regions.
 *
 * <p>A failed batch is retried unchanged, and no later batch is taken until it succeeds. So batches
 * become durable in order, whatever happens to their regions in the meantime. Owned by: its thread.
 */
final class LogFlusher {
  /** The maximum number of early flushes for overdue regions per flush interval. */
  private static final int MAX_EARLY_FLUSHES = 10;

  private final TaskContext context;
  private final FlushSignals signals;
  private final SealedKeys sealer = new SealedKeys();
  private final GapStore gaps;
  private Set<Long> copiedImports = Set.of();
  private List<FlushBatch> pending = List.of();
  private long lastFlushNanos;
  private long lastCheckNanos;
  private long keysRefreshedNanos;

  LogFlusher(TaskContext context, FlushSignals signals) {
    this.context = context;
    this.signals = signals;
    this.gaps = new GapStore(context.deps.metaStore());
    this.lastFlushNanos = context.clock.monotonicNanos();
    this.lastCheckNanos = lastFlushNanos;
    this.keysRefreshedNanos = lastFlushNanos;
  }

  void tick() {
    CompletableFuture<String> request = signals.takeRequest();
    if (request == null && !isDue()) {
      return;
    }
    String error = "";
    try {
      flushPending();
      pending = context.regions.all().stream().map(RegionLog::takeFlushBatch).toList();
      if (pending.isEmpty()) {
        error = "this store leads no region of the task";
      }
      flushPending();
      lastFlushNanos = context.clock.monotonicNanos();
      lastCheckNanos = lastFlushNanos;
      context.health.onSuccess(Job.FLUSH);
    } catch (RuntimeException e) {
      error = context.health.describe(e);
      throw e;
    } finally {
      if (request != null) {
        request.complete(error);
      }
    }
  }

  private boolean isDue() {
    long intervalNanos = context.settings().flushInterval().toNanos();
    long waitedNanos = context.clock.monotonicNanos() - lastFlushNanos;
    return !pending.isEmpty()
        || context.memory.needsFlush()
        || context.health.isFailing(Job.FLUSH)
        || waitedNanos >= intervalNanos
        || hasOverdueRegion(intervalNanos / MAX_EARLY_FLUSHES);
  }

  /**
   * Returns whether a region has missed a flush. If its leader keeps moving, it could miss the
   * flushes of every store, and hold back the global checkpoint without limit.
   */
  private boolean hasOverdueRegion(long checkPeriodNanos) {
    long now = context.clock.monotonicNanos();
    if (now - lastCheckNanos < checkPeriodNanos) {
      return false;
    }
    lastCheckNanos = now;
    long overdueMillis = context.settings().flushInterval().toMillis() * 3 / 2;
    return context.regions.all().stream()
        .anyMatch(log ->
            log.isScanned()
                && TimeStamp.physicalMillis(log.resolvedTs())
                        - TimeStamp.physicalMillis(log.checkpoint())
                    > overdueMillis);
  }

  private void flushPending() {
    if (pending.isEmpty()) {
      return;
    }
    long now = context.clock.monotonicNanos();
    if (now - keysRefreshedNanos >= MasterKeySource.REFRESH_PERIOD.toNanos()) {
      keysRefreshedNanos = now;
      sealer.refresh();
    }
    LogTask task = context.task();
    LogCipher cipher = LogCipher.of(task.info().getSecurityConfig(), sealer);
    long flushTs = context.cluster.timestamp();
    try (ObjectStorage storage = context.openStorage()) {
      // Imported rows can be older than the published checkpoint, and so be restorable at once.
      copiedImports = gaps.copyImports(storage, copiedImports, context.cluster::timestamp);
      new LogFlush(storage, context.deps.storeId(), flushTs, cipher).write(pending);
    }
    List<FlushBatch> durable = pending;
    pending = List.of();
    durable.forEach(batch -> context.memory.release(batch.bytes()));
    // Flush events do not name their task. If this task has been replaced, they would be attributed
    // to its successor.
    if (context.tasks.reload(task).isPresent()) {
      durable.forEach(batch -> batch.log().onLogged(batch.newCheckpoint()));
      signals.publish(durable.stream().map(FlushBatch::log).toList());
    }
  }
}
