package io.rutile.client.internal.route;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.DaemonThreads;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls work in progress for deadlines and heartbeats. A timer for each request would cost a lock
 * and often a wakeup, although nearly all requests finish within one tick; here a request costs one
 * queue insertion. It ticks only while it has tasks. Thread-safe.
 */
public final class Watchdog {
  private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Shared by all clients in the JVM. Its thread ends when they are idle. */
  private static final ScheduledThreadPoolExecutor TIMER = newTimer();

  /** A task that is polled on the timer thread. It must not block. */
  @FunctionalInterface
  public interface Task {
    /** Returns whether the task is finished. */
    boolean poll(long nowNanos);
  }

  private final Clock clock;
  private final Queue<Task> tasks = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean ticking = new AtomicBoolean();

  Watchdog(Clock clock) {
    this.clock = clock;
  }

  private static ScheduledThreadPoolExecutor newTimer() {
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(1, new DaemonThreads("rutile-client-timer"));
    timer.setKeepAliveTime(1, TimeUnit.SECONDS);
    timer.allowCoreThreadTimeOut(true);
    return timer;
  }

  /** Runs a short task once, after a delay. */
  public void schedule(Runnable task, long delayNanos) {
    TIMER.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
  }

  public void watch(Task task) {
    tasks.add(task);
    ensureTickScheduled();
  }

  private void ensureTickScheduled() {
    if (!ticking.get() && ticking.compareAndSet(false, true)) {
      schedule(this::tick, TICK_NANOS);
    }
  }

  private void tick() {
    long now = clock.monotonicNanos();
    tasks.removeIf(task -> poll(task, now));
    ticking.set(false);
    if (!tasks.isEmpty()) {
      ensureTickScheduled();
    }
  }

  private static boolean poll(Task task, long now) {
    try {
      return task.poll(now);
    } catch (RuntimeException e) {
      LOG.error("watchdog task failed", e);
      return true;
    }
  }
}
