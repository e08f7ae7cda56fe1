package io.rutile.base.clock;

import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@link Timers} on one daemon thread. Closing it discards pending tasks. */
public final class ThreadTimers implements Timers, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ThreadTimers.class);

  private final ScheduledThreadPoolExecutor executor;

  public ThreadTimers(String threadName) {
    executor = new ScheduledThreadPoolExecutor(1, new DaemonThreads(threadName));
    executor.setRemoveOnCancelPolicy(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    executor.setRejectedExecutionHandler((task, closed) -> {});
  }

  @Override
  public Timeout after(long delayNanos, Runnable task) {
    // Future.cancel alone would also return true for a task that is running.
    AtomicBoolean pending = new AtomicBoolean(true);
    ScheduledFuture<?> future =
        executor.schedule(() -> runIfPending(task, pending), delayNanos, TimeUnit.NANOSECONDS);
    return () -> {
      boolean cancelled = pending.getAndSet(false);
      future.cancel(false);
      return cancelled;
    };
  }

  private static void runIfPending(Runnable task, AtomicBoolean pending) {
    try {
      if (pending.getAndSet(false)) {
        task.run();
      }
    } catch (RuntimeException e) {
      LOG.error("timer task failed", e);
    }
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
