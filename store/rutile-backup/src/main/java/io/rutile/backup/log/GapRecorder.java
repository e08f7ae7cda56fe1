package io.rutile.backup.log;

import io.rutile.base.bytes.KeyRange;
import io.rutile.region.RegionErrors;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records a {@link LogGap} ahead of each write that bypasses a log backup.
 *
 * <p>The record is in PD before the write starts, and the advancer copies PD's records to the log
 * before it publishes a checkpoint. So no crash or leader change lets a checkpoint pass a write
 * that the log does not know of. PD is asked for tasks each time, because the store's own view may
 * be seconds old. Safe for use by any thread.
 */
public final class GapRecorder implements UnloggedWrites {
  private static final Logger LOG = LoggerFactory.getLogger(GapRecorder.class);

  private final LogTasks tasks;
  private final PendingGaps gaps;
  private final LogCluster cluster;
  private final Executor executor;

  /**
   * @param executor runs short tasks that block on PD
   */
  public GapRecorder(TaskBoard board, LogCluster cluster, Executor executor) {
    this.tasks = new LogTasks(board);
    this.gaps = new PendingGaps(board);
    this.cluster = cluster;
    this.executor = executor;
  }

  @Override
  public <T> CompletionStage<T> run(
      LogGap.Kind kind, KeyRange range, Supplier<CompletionStage<T>> write) {
    return CompletableFuture.supplyAsync(() -> begin(kind, range), executor)
        .thenCompose(begun ->
            CompletableFuture.supplyAsync(write, Runnable::run)
                .thenCompose(started -> started)
                .whenCompleteAsync((_, _) -> finish(begun, kind, range), executor));
  }

  @Override
  public void runBlocking(LogGap.Kind kind, KeyRange range, Runnable write) {
    Optional<GapRecord> begun = begin(kind, range);
    try {
      write.run();
    } finally {
      finish(begun, kind, range);
    }
  }

  private Optional<GapRecord> begin(LogGap.Kind kind, KeyRange range) {
    try {
      if (taskOf(range).isEmpty()) {
        return Optional.empty();
      }
      long now = cluster.timestamp();
      GapRecord record = GapRecord.begun(now, kind, now, range);
      gaps.put(record);
      return Optional.of(record);
    } catch (RuntimeException e) {
      throw RegionErrors.serverIsBusy("failed to notify log backup through PD: " + e.getMessage());
    }
  }

  /** Also after a failure: a write whose outcome is undetermined may have been applied. */
  private void finish(Optional<GapRecord> begun, LogGap.Kind kind, KeyRange range) {
    try {
      begun
          .or(() ->
              // A task that started during the write has to hear of it too.
              taskOf(range)
                  .map(task ->
                      GapRecord.begun(cluster.timestamp(), kind, task.info().getStartTs(), range)))
          .ifPresent(record -> gaps.put(record.finishedAt(cluster.timestamp())));
    } catch (RuntimeException e) {
      LOG.atWarn()
          .addKeyValue("kind", kind)
          .addKeyValue("err", e.getMessage())
          .log("failed to record the end of a write that bypasses log backup");
    }
  }

  private Optional<LogTask> taskOf(KeyRange range) {
    return tasks.all().stream()
        .filter(task -> task.overlaps(range.start(), range.end()))
        .findFirst();
  }
}
