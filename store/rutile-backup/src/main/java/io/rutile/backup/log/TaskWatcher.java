package io.rutile.backup.log;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.Async;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls PD for log backup tasks, starts and ends {@link LogSession}s accordingly, and keeps the
 * task's service safe point and this store's last error up to date. It never touches external
 * storage. Owned by: its thread.
 */
final class TaskWatcher {
  private static final Logger LOG = LoggerFactory.getLogger(TaskWatcher.class);
  private static final Duration IDLE_POLL = Duration.ofSeconds(3);
  private static final Duration ACTIVE_POLL = Duration.ofSeconds(1);

  private final LogBackup.Dependencies deps;
  private final Supplier<LogSettings> settings;
  private final FlushSignals signals;
  private final LogReadings readings;
  private final Consumer<@Nullable TaskContext> onSwitch;
  private final SafePointKeeper safePoint;
  private @Nullable LogSession session;
  private volatile boolean stopped;

  /**
   * @param onSwitch stops the previous session, and attaches the next one to the store
   */
  TaskWatcher(
      LogBackup.Dependencies deps,
      Supplier<LogSettings> settings,
      FlushSignals signals,
      LogReadings readings,
      Consumer<@Nullable TaskContext> onSwitch) {
    this.deps = deps;
    this.settings = settings;
    this.signals = signals;
    this.readings = readings;
    this.onSwitch = onSwitch;
    this.safePoint = new SafePointKeeper(deps.cluster(), deps.clock());
  }

  void run() {
    Clock clock = deps.clock();
    boolean warned = false;
    do {
      // Only a poll that starts after a flush request may answer it with "no task".
      CompletableFuture<String> request = session == null ? signals.takeRequest() : null;
      String error = LogBackup.NO_TASK;
      try {
        poll();
        warned = false;
      } catch (RuntimeException e) {
        error = "failed to sync log backup task with PD: " + e.getMessage();
        // Without a task, no warning is needed: the PD client reports an outage itself.
        if (!warned && !stopped && (session != null || e instanceof LogBackupException)) {
          LOG.atWarn()
              .addKeyValue("err", e.getMessage())
              .log("failed to sync log backup task with PD");
          warned = true;
        }
      }
      if (request != null && session == null) {
        request.complete(error);
      } else if (request != null) {
        Async.thenAccept(signals.request(), request::complete);
      }
    } while (!stopped
        && clock.awaitMonotonic(
            clock.monotonicNanos() + (session == null ? IDLE_POLL : ACTIVE_POLL).toNanos())
        && !stopped);
  }

  /** May be called by any thread. */
  void stop() {
    stopped = true;
  }

  private void poll() {
    List<LogTask> all = new LogTasks(deps.metaStore()).all();
    readings.onTasks(all);
    LogTask running =
        all.stream().filter(task -> task.state() == LogTask.State.RUNNING).findFirst().orElse(null);
    updateSession(running);
    safePoint.update(running != null || all.isEmpty() ? running : all.getFirst());
    if (session != null) {
      session.report();
    }
  }

  private void updateSession(@Nullable LogTask task) {
    if (session != null) {
      LogTask before = session.context().task();
      if (task != null && task.isSameTask(before)) {
        session.context().update(task);
        return;
      }
      LOG.atInfo().addKeyValue("task", before.name()).log("log backup task was paused or stopped");
      session = null;
      onSwitch.accept(null);
    }
    if (task != null) {
      LOG.atInfo()
          .addKeyValue("task", task.name())
          .addKeyValue("checkpoint_ts", task.resumeTs())
          .log("log backup task started");
      LogSession newSession =
          new LogSession(new TaskContext(task, deps, settings, readings.failures()));
      session = newSession;
      onSwitch.accept(newSession.context());
      newSession.start(signals);
    }
  }
}
