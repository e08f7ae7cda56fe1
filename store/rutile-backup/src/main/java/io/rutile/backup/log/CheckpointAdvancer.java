package io.rutile.backup.log;

import io.rutile.backup.log.TaskHealth.Job;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import java.time.Duration;
import java.util.List;

/**
 * Advances log backup's global checkpoint, which is the lowest checkpoint of any key. It runs on
 * the store that leads the region with the task's first key. That may be a TiKV store, which has no
 * advancer, so in a mixed cluster every store stands in while the checkpoint is overdue. Several
 * advancers, including TiDB's, may run at once, because each publishes only valid checkpoints and
 * never lowers the published checkpoint.
 *
 * <p>A restore relies on the order of publication: first the {@code LogGap}s (changes that the log
 * misses) and keyspaces known so far, then the checkpoint in external storage, and last the
 * checkpoint in PD, which lets GC advance. Owned by: its thread.
 */
final class CheckpointAdvancer {
  private static final int ROUNDS_PER_FLUSH = 10;
  private static final Duration TIKV_CHECK_INTERVAL = Duration.ofSeconds(10);

  private final TaskContext context;
  private final CheckpointSpans spans = new CheckpointSpans();
  private final GapStore gaps;
  private long nextRoundNanos;
  private long nextTikvCheckNanos;
  private boolean affectedByTikv;
  private long collectedTs;
  private long publishedTs;
  private String bottleneck = "";
  private List<KeyspaceMeta> loggedKeyspaces = List.of();

  CheckpointAdvancer(TaskContext context) {
    this.context = context;
    this.gaps = new GapStore(context.deps.metaStore());
    this.nextRoundNanos = context.clock.monotonicNanos();
    this.nextTikvCheckNanos = nextRoundNanos;
  }

  void tick() {
    List<KeyRange> ranges = context.task().ranges();
    if (!context.task().isLoggedByTikv() && isAffectedByTikv()) {
      context.health.onFatal(
          new LogBackupException(
              LogBackupException.Kind.UNSUPPORTED,
              "TiKV stores log nothing for a task that Rutile 0.5.0 or earlier started;"
                  + " stop it, start a new one and take a full backup"));
      return;
    }
    if (!context.regions.leadsFirstKey() && !isAffectedByTikv()) {
      context.health.onSuccess(Job.ADVANCE);
      return;
    }
    long now = context.clock.monotonicNanos();
    long interval = context.settings().flushInterval().toNanos() / ROUNDS_PER_FLUSH;
    // The interval may have been shortened since the last round.
    boolean roundDue = nextRoundNanos <= now || nextRoundNanos - now > interval;
    if (roundDue) {
      nextRoundNanos = now + interval;
      CheckpointCollector collector = new CheckpointCollector(context.cluster, spans);
      ranges.forEach(collector::collect);
      collectedTs = spans.min(ranges);
      bottleneck = collector.bottleneck();
    }
    long checkpointTs = Math.max(context.task().resumeTs(), collectedTs);
    boolean advanced = checkpointTs > publishedTs;
    if (advanced) {
      publish(checkpointTs);
    }
    if (roundDue || advanced) {
      updateHealth(checkpointTs);
    }
  }

  /** Whether TiKV stores may be holding the checkpoint back, or logging nothing. */
  private boolean isAffectedByTikv() {
    long now = context.clock.monotonicNanos();
    if (now - nextTikvCheckNanos >= 0) {
      LogTask task = context.task();
      long ageMillis = context.clock.wallMillis() - TimeStamp.physicalMillis(task.resumeTs());
      boolean isOverdue = ageMillis > context.settings().flushInterval().toMillis() * 3 / 2;
      affectedByTikv = (isOverdue || !task.isLoggedByTikv()) && context.cluster.hasTikvStores();
      nextTikvCheckNanos = now + TIKV_CHECK_INTERVAL.toNanos();
    }
    return affectedByTikv;
  }

  private void publish(long checkpoint) {
    // Stores report checkpoints for whichever task they are running, so the reports are valid only
    // if this task still exists.
    LogTask task = context.tasks.reload(context.task()).orElse(null);
    if (task == null) {
      return;
    }
    long storeId = context.deps.storeId();
    try (ObjectStorage storage = context.openStorage()) {
      if (task.storageCheckpoint() == 0) {
        gaps.copyHistory(storage, task.info().getStartTs(), context.cluster::timestamp);
      }
      gaps.moveTo(storage, context.cluster::timestamp);
      logKeyspaces(storage);
      LogLayout.raiseCheckpoint(storage, storeId, checkpoint);
    }
    if (context.tasks.advance(task, storeId, checkpoint)) {
      publishedTs = checkpoint;
    }
  }

  private void logKeyspaces(ObjectStorage storage) {
    if (context.deps.api() != APIVersion.V2) {
      return;
    }
    List<KeyspaceMeta> keyspaces = context.cluster.keyspaces();
    if (!keyspaces.equals(loggedKeyspaces)) {
      storage.write(
          LogLayout.keyspaceFile(context.cluster.timestamp()), KeyspaceFile.encode(keyspaces));
      loggedKeyspaces = keyspaces;
    }
  }

  private void updateHealth(long checkpoint) {
    if (context.isLagging(checkpoint, context.cluster.timestamp())) {
      context.health.onStall(Job.ADVANCE, bottleneck);
    } else {
      context.health.onSuccess(Job.ADVANCE);
    }
  }
}
