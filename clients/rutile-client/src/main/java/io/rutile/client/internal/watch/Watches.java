package io.rutile.client.internal.watch;

import io.rutile.base.bytes.Bytes;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.txn.LockResolver;
import io.rutile.client.internal.txn.SafePoint;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Opens and closes the watches of one client. It owns the watch thread, which runs only while
 * watches are open. Thread-safe.
 */
public final class Watches {
  private static final long TICK_SECONDS = 1;
  private static final long THREAD_IDLE_SECONDS = 10;

  private final Router router;
  private final SafePoint safePoint;
  private final ScheduledThreadPoolExecutor thread;
  private final StoreFeeds feeds;
  private final WatchGroup group;

  /** Guarded by the monitor. */
  private final Map<ChangeBuffer, RangeWatch> open = new HashMap<>();

  private boolean ticking;

  public Watches(Router router, SafePoint safePoint, LockResolver resolver, long memoryBytes) {
    this.router = router;
    this.safePoint = safePoint;
    this.thread =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread daemon = new Thread(task, "rutile-watch");
              daemon.setDaemon(true);
              return daemon;
            },
            new ThreadPoolExecutor.DiscardPolicy());
    thread.setKeepAliveTime(THREAD_IDLE_SECONDS, TimeUnit.SECONDS);
    thread.allowCoreThreadTimeOut(true);
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    this.feeds =
        new StoreFeeds(router, safePoint, new AbandonedLocks(router, resolver), this::execute);
    this.group = new WatchGroup(feeds, this::execute, memoryBytes);
  }

  /** Fails if changes after the timestamp may have been garbage collected. */
  public CompletableFuture<Void> checkHistory(long fromTs, Duration timeout) {
    return safePoint
        .fetchLatest(router.backoff(timeout))
        .thenAccept(current -> RangeWatch.requireHistory(fromTs, current));
  }

  /** Starts to watch the user keys with this prefix for commits after the timestamp. */
  public synchronized ChangeBuffer open(byte[] prefix, long fromTs) {
    if (thread.isShutdown()) {
      throw new IllegalStateException("the client is closed");
    }
    Keyspace keyspace = router.keyspace();
    RangeWatch watch =
        new RangeWatch(
            group,
            keyspace.toRequestKey(prefix),
            keyspace.toRequestEndKey(Bytes.prefixEnd(prefix)),
            fromTs);
    open.put(watch.buffer(), watch);
    execute(() -> group.add(watch));
    if (!ticking) {
      scheduleTick();
    }
    return watch.buffer();
  }

  /**
   * See {@link ChangeBuffer#whenReady}. Going through the watch thread prevents recursion when the
   * callback registers itself again.
   */
  public void whenReady(ChangeBuffer buffer, Runnable callback) {
    synchronized (this) {
      if (!thread.isShutdown()) {
        execute(() -> buffer.whenReady(callback));
        return;
      }
    }
    buffer.whenReady(callback);
  }

  /** Ends the watch that fills this buffer. */
  public void close(ChangeBuffer buffer) {
    buffer.close();
    synchronized (this) {
      RangeWatch watch = open.remove(buffer);
      if (watch != null) {
        execute(() -> group.remove(watch));
      }
    }
  }

  /** Ends all watches, and the thread. */
  public void close() {
    List<ChangeBuffer> buffers;
    synchronized (this) {
      thread.shutdown();
      buffers = List.copyOf(open.keySet());
    }
    buffers.forEach(this::close);
  }

  private synchronized void scheduleTick() {
    ticking = !open.isEmpty();
    if (ticking) {
      thread.schedule(() -> run(this::tick), TICK_SECONDS, TimeUnit.SECONDS);
    } else {
      execute(feeds::closeUnusedStreams);
    }
  }

  private void tick() {
    scheduleTick();
    group.tick();
    feeds.closeUnusedStreams();
  }

  private void execute(Runnable task) {
    thread.execute(() -> run(task));
  }

  /**
   * Fails all watches if a task throws. The executor would swallow the exception, and a watch that
   * has missed an event must not continue.
   */
  private void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      if (!thread.isShutdown()) {
        group.failAll(new IllegalStateException("the watch thread failed", e));
      }
    }
  }
}
