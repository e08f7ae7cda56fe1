package io.rutile.backup.log;

import io.rutile.backup.log.TaskHealth.Job;
import io.rutile.proto.backup.StreamBackupError;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One run of a log backup task on this store, from its start or resumption until it is paused or
 * stopped. No state carries over to the next session. Each background job has its own thread, so a
 * slow upload delays neither scans nor advancing the global checkpoint. Owned by: the task watcher.
 */
final class LogSession {
  private static final Duration FLUSH_TICK = Duration.ofMillis(100);
  private static final Duration SCAN_TICK = Duration.ofMillis(200);
  private static final Duration ADVANCE_TICK = Duration.ofMillis(500);
  private static final Duration LOCKS_TICK = Duration.ofSeconds(1);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final TaskContext context;
  private @Nullable StreamBackupError reported;

  LogSession(TaskContext context) {
    this.context = context;
  }

  TaskContext context() {
    return context;
  }

  void start(FlushSignals signals) {
    try {
      TaskChecks.requireRestorable(context.task().info());
    } catch (LogBackupException e) {
      context.health.onFatal(e);
      return;
    }
    repeat(Job.FLUSH, FLUSH_TICK, new LogFlusher(context, signals)::tick);
    repeat(Job.SCAN, SCAN_TICK, new InitialScanner(context)::tick);
    repeat(Job.ADVANCE, ADVANCE_TICK, new CheckpointAdvancer(context)::tick);
    repeat(Job.LOCKS, LOCKS_TICK, new LockSweeper(context)::tick);
  }

  private void repeat(Job job, Duration period, Runnable tick) {
    context.deps.executor().execute(() -> run(job, period, tick));
  }

  private void run(Job job, Duration period, Runnable tick) {
    while (!context.isStopped()) {
      Duration delay = period;
      try {
        tick.run();
      } catch (RuntimeException e) {
        delay = RETRY_DELAY;
        if (!context.isStopped()) {
          context.health.onFailure(job, e);
        }
      }
      if (!context.clock.awaitMonotonic(context.clock.monotonicNanos() + delay.toNanos())) {
        return;
      }
    }
  }

  /** Publishes this store's errors in PD, and pauses the task after a fatal error. */
  void report() {
    StreamBackupError fatal = context.health.fatal();
    StreamBackupError error = context.health.lastError();
    if (fatal != null) {
      context.tasks.fail(context.task(), fatal);
    } else if (!Objects.equals(error, reported)) {
      context.tasks.setError(context.task(), context.deps.storeId(), error);
      reported = error;
    }
  }
}
