package io.rutile.backup.log;

import io.rutile.base.clock.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a log backup task's global checkpoint up to date before a range deletion. A restore cannot
 * cross the deletion's {@code LogGap}, which begins at that checkpoint. Without this step, the
 * latest restore point before an accidental deletion could be a whole flush interval earlier.
 *
 * <p>It makes every store flush, and then collects the checkpoints as {@link CheckpointAdvancer}
 * does. This is best effort: a failure only widens the gap. A deletion arrives region by region, so
 * the deletions within {@link #INTERVAL} share one attempt. Blocks. Thread-safe.
 */
final class LogCatchUp {
  private static final Logger LOG = LoggerFactory.getLogger(LogCatchUp.class);

  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration POLL = Duration.ofMillis(10);

  private record Attempt(LogTask task, long startNanos, CompletableFuture<Void> done) {}

  private final LogTasks tasks;
  private final LogCluster cluster;
  private final Clock clock;
  private final Executor executor;
  private @Nullable Attempt latest;

  LogCatchUp(LogTasks tasks, LogCluster cluster, Clock clock, Executor executor) {
    this.tasks = tasks;
    this.cluster = cluster;
    this.clock = clock;
    this.executor = executor;
  }

  /** Starts or joins an attempt to advance the checkpoint, and waits until it ends or times out. */
  void run(LogTask task) {
    Attempt attempt = startOrJoin(task);
    boolean waiting = true;
    while (waiting && !attempt.done().isDone() && isYoungerThan(attempt, TIMEOUT)) {
      waiting = clock.awaitMonotonic(clock.monotonicNanos() + POLL.toNanos());
    }
  }

  private synchronized Attempt startOrJoin(LogTask task) {
    if (latest == null
        || !latest.task().isSameTask(task)
        || (latest.done().isDone() && !isYoungerThan(latest, INTERVAL))) {
      latest = new Attempt(task, clock.monotonicNanos(), tryAsync(() -> advance(task)));
    }
    return latest;
  }

  private boolean isYoungerThan(Attempt attempt, Duration age) {
    return clock.monotonicNanos() - attempt.startNanos() < age.toNanos();
  }

  private void advance(LogTask task) {
    CheckpointSpans spans = new CheckpointSpans();
    CheckpointCollector collector = new CheckpointCollector(cluster, spans);
    task.ranges().forEach(collector::collect);
    List<CompletableFuture<Void>> flushes =
        collector.stores().stream().map(store -> tryAsync(() -> cluster.flush(store))).toList();
    flushes.forEach(clock::join);
    task.ranges().forEach(new CheckpointCollector(cluster, spans)::collect);
    tasks.raiseGlobalCheckpoint(task, spans.min(task.ranges()));
  }

  private CompletableFuture<Void> tryAsync(Runnable step) {
    return CompletableFuture.runAsync(
        () -> {
          try {
            step.run();
          } catch (RuntimeException e) {
            LOG.atWarn()
                .addKeyValue("err", e.getMessage())
                .log("failed to advance the log backup checkpoint before a range deletion");
          }
        },
        executor);
  }
}
