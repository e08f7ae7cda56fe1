package io.rutile.txn.lockwait;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Gauge;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.deadlock.DeadlockResponse;
import io.rutile.proto.deadlock.WaitForEntry;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.WriteConflict;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.txn.command.action.AcquiredLock;
import io.rutile.txn.command.action.ReleasedLock;
import io.rutile.txn.deadlock.DeadlockDetector;
import io.rutile.txn.error.LockInfos;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.scheduler.LockEvents;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The lock wait queues of this store: one per key, ordered by start_ts.
 *
 * <p>Releasing a lock wakes the first waiter. An ordinary waiter gets a write conflict, and its
 * client retries with a newer for_update_ts. A resumable waiter (a ForceLock request) is run again
 * to acquire the lock; if it fails to, the next waiter is woken. The waiters behind an ordinary
 * waiter, up to the first resumable one, are woken after a short delay, so that each need not wait
 * for a separate release.
 *
 * <p>A wait is reported to the deadlock detector when it begins, unless its transaction holds no
 * lock yet. Most waiters leave soon after their key gets a new holder, so the remaining waiters are
 * reported again only once that holder has kept the key for a while. Otherwise, a key that passes
 * quickly through a long queue would cause a quadratic number of reports.
 *
 * <p>Thread-safe, with one monitor. Acquiring or releasing a lock without waiters does not take the
 * monitor. That is safe because requests are queued, and locks are acquired and released, under the
 * key's latch.
 */
public final class LockManager implements LockEvents {
  /** Waits for locks up to this size are never rejected: the request memory quota bounds them. */
  private static final int SMALL_LOCK_BYTES = 1 << 10;

  private static final double[] SECONDS = Histogram.exponentialBuckets(0.0001, 2.0, 20);

  /** A holder that releases a key sooner than this is not in a deadlock, and is not reported. */
  private static final long HOLDER_REPORT_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final DeadlockDetector detector;
  private final Timers timers;
  private final Clock clock;
  private final Histogram.Child lifetimes;
  private final Histogram.Child queueLengths;
  private final CompatCounter.Child waits;
  private final CompatCounter.Child wakeUps;
  private final AtomicInteger waiterCount = new AtomicInteger();
  private final Map<ByteString, KeyQueue> queues = new ConcurrentHashMap<>();
  private volatile Duration waitTimeout;
  private volatile Duration wakeUpDelay;
  private long nextSequence;

  /**
   * Limits the memory of the waiters' lock copies. Each waiter keeps its own copy, which can be far
   * larger than its request.
   */
  private final MemoryQuota lockMemory = new MemoryQuota(Share.PESSIMISTIC_LOCKS.bytes());

  public LockManager(
      DeadlockDetector detector,
      Timers timers,
      Clock clock,
      MetricRegistry metrics,
      Duration waitTimeout,
      Duration wakeUpDelay) {
    this.detector = detector;
    this.timers = timers;
    this.clock = clock;
    this.waitTimeout = waitTimeout;
    this.wakeUpDelay = wakeUpDelay;
    this.lifetimes =
        metrics
            .histogram(
                "tikv_lock_manager_waiter_lifetime_duration",
                "Time that requests waited for pessimistic locks",
                SECONDS)
            .labels();
    metrics
        .gauge("tikv_lock_wait_queue_entries", "Requests waiting for pessimistic locks")
        .labels()
        .setSource(waiterCount::get);
    Gauge table =
        metrics.gauge(
            "tikv_lock_manager_wait_table_status", "Size of the lock wait table, by type", "type");
    table.labels("txns").setSource(waiterCount::get);
    table.labels("locks").setSource(this::awaitedKeys);
    Gauge entries =
        metrics.gauge(
            "tikv_lock_wait_queue_entries_gauge_vec",
            "Entries in the lock wait queues, by type",
            "type");
    entries.labels("waiters").setSource(waiterCount::get);
    entries.labels("keys").setSource(this::awaitedKeys);
    queueLengths =
        metrics
            .histogram(
                "tikv_lock_wait_queue_length",
                "Length of a key's lock wait queue after a request joins it",
                Histogram.exponentialBuckets(1, 2, 16))
            .labels();
    CompatCounter tasks =
        metrics.counter(DeadlockDetector.TASKS, "Lock manager tasks, by type", "type");
    waits = tasks.labels("wait_for");
    wakeUps = tasks.labels("wake_up");
    detector.onDeadlock(this::onDeadlock);
  }

  private double awaitedKeys() {
    return queues.size();
  }

  /** Changes the timeout for new requests, and the wake-up delay. */
  public void setTimeouts(Duration newWaitTimeout, Duration newWakeUpDelay) {
    waitTimeout = newWaitTimeout;
    wakeUpDelay = newWakeUpDelay;
  }

  /**
   * A request's wait timeout, capped at the server's.
   *
   * @param requestedMillis 0 for the server's timeout
   */
  long timeoutNanos(long requestedMillis) {
    long server = waitTimeout.toNanos();
    return requestedMillis == 0
        ? server
        : Math.min(server, TimeUnit.MILLISECONDS.toNanos(requestedMillis));
  }

  /** Puts a request into the queue of its key. Called under the key's latch. */
  void await(WaitRequest request, LockInfo lock, long timeoutNanos) {
    if (lockMemory.isExhausted() && LockInfos.heapBytes(lock) > SMALL_LOCK_BYTES) {
      request.callback().fail(RegionErrors.serverIsBusy("too many requests are waiting for locks"));
      return;
    }
    Waiter waiter;
    List<WaitForEntry> reported;
    synchronized (this) {
      waiter = new Waiter(request, lock, nextSequence++, clock.monotonicNanos());
      KeyQueue queue = queue(request.encodedKey());
      queue.add(waiter);
      queueLengths.observe(queue.size());
      waits.increment();
      waiterCount.incrementAndGet();
      lockMemory.charge(waiter.lockBytes);
      waiter.timeout = timers.after(timeoutNanos, () -> onTimeout(waiter));
      reported = request.firstLock() ? List.of() : waiter.edges();
      waiter.reported = reported;
    }
    reported.forEach(detector::detect);
  }

  private KeyQueue queue(byte[] encodedKey) {
    return queues.computeIfAbsent(ByteString.copyFrom(encodedKey), key -> new KeyQueue(encodedKey));
  }

  @Override
  public void onReleased(List<ReleasedLock> released) {
    if (!isAnyAwaited(released, ReleasedLock::encodedKey)) {
      return;
    }
    List<Runnable> actions = new ArrayList<>();
    synchronized (this) {
      for (ReleasedLock lock : released) {
        wakeHead(lock, actions);
      }
    }
    actions.forEach(Runnable::run);
  }

  private <L> boolean isAnyAwaited(List<L> locks, Function<L, byte[]> encodedKey) {
    if (waiterCount.get() > 0) {
      for (L lock : locks) {
        if (queues.containsKey(UnsafeByteOperations.unsafeWrap(encodedKey.apply(lock)))) {
          return true;
        }
      }
    }
    return false;
  }

  private void wakeHead(ReleasedLock lock, List<Runnable> actions) {
    KeyQueue queue = queues.get(ByteString.copyFrom(lock.encodedKey()));
    if (queue == null) {
      return;
    }
    queue.lastRelease = lock;
    queue.lastWakeNanos = clock.monotonicNanos();
    List<Waiter> head = queue.popHead();
    boolean anyConflict = wake(queue, head, actions);
    if (queue.isEmpty()) {
      queues.remove(ByteString.copyFrom(lock.encodedKey()));
    } else if (anyConflict && !queue.delayedWakeUpScheduled) {
      queue.delayedWakeUpScheduled = true;
      scheduleDelayedWakeUp(lock.encodedKey(), wakeUpDelay.toNanos());
    }
  }

  /** Fails or resumes dequeued waiters. Returns whether any got a write conflict. */
  private boolean wake(KeyQueue queue, List<Waiter> woken, List<Runnable> actions) {
    boolean anyConflict = false;
    ReleasedLock release = queue.lastRelease;
    wakeUps.add(woken.size());
    for (Waiter waiter : woken) {
      finish(waiter, actions);
      WaitRequest request = waiter.request;
      if (request.resumable()) {
        actions.add(() -> request.callback().resume(() -> onReleased(List.of(release))));
      } else {
        anyConflict = true;
        actions.add(() -> request.callback().fail(conflict(request, release)));
      }
    }
    return anyConflict;
  }

  private static TxnError conflict(WaitRequest request, ReleasedLock release) {
    return new TxnError.Conflict(
        request.startTs(),
        release.startTs(),
        release.commitTs(),
        request.rawKey(),
        request.primary(),
        WriteConflict.Reason.PessimisticRetry);
  }

  private void scheduleDelayedWakeUp(byte[] encodedKey, long delayNanos) {
    timers.after(delayNanos, () -> delayedWakeUp(encodedKey));
  }

  /** Wakes the remaining waiters, unless a later release has restarted the delay. */
  private void delayedWakeUp(byte[] encodedKey) {
    List<Runnable> actions = new ArrayList<>();
    synchronized (this) {
      ByteString key = ByteString.copyFrom(encodedKey);
      KeyQueue queue = queues.get(key);
      if (queue == null || !queue.delayedWakeUpScheduled) {
        return;
      }
      long remainingNanos = queue.lastWakeNanos + wakeUpDelay.toNanos() - clock.monotonicNanos();
      if (remainingNanos > 0) {
        scheduleDelayedWakeUp(encodedKey, remainingNanos);
        return;
      }
      queue.delayedWakeUpScheduled = false;
      wake(queue, queue.popForDelayedWakeUp(), actions);
      if (queue.isEmpty()) {
        queues.remove(key);
      }
    }
    actions.forEach(Runnable::run);
  }

  @Override
  public void onAcquired(List<AcquiredLock> acquired) {
    if (!isAnyAwaited(acquired, AcquiredLock::encodedKey)) {
      return;
    }
    synchronized (this) {
      for (AcquiredLock lock : acquired) {
        KeyQueue queue = queues.get(ByteString.copyFrom(lock.encodedKey()));
        if (queue != null) {
          update(queue, lock);
        }
      }
    }
  }

  private void update(KeyQueue queue, AcquiredLock lock) {
    queue.lastChangeNanos = clock.monotonicNanos();
    boolean mayDeadlock = false;
    LockInfo holder = LockInfos.of(KeyCodec.decode(lock.encodedKey()), lock.record());
    for (Waiter waiter : queue.all()) {
      waiter.lock = holder;
      waiter.lockUpdated = true;
      waiter.lockUpdatedNanos = clock.monotonicNanos();
      mayDeadlock |= !waiter.request.firstLock();
    }
    if (mayDeadlock && !queue.reportScheduled) {
      queue.reportScheduled = true;
      scheduleReport(lock.encodedKey(), HOLDER_REPORT_DELAY_NANOS);
    }
  }

  private void scheduleReport(byte[] encodedKey, long delayNanos) {
    timers.after(delayNanos, () -> reportHolder(encodedKey));
  }

  /** Reports the waiters' edges to the key's new holder, once it has held the key for a while. */
  private void reportHolder(byte[] encodedKey) {
    List<WaitForEntry> staleEdges = new ArrayList<>();
    List<WaitForEntry> newEdges = new ArrayList<>();
    synchronized (this) {
      KeyQueue queue = queues.get(ByteString.copyFrom(encodedKey));
      if (queue == null || !queue.reportScheduled) {
        return;
      }
      long remainingNanos =
          queue.lastChangeNanos + HOLDER_REPORT_DELAY_NANOS - clock.monotonicNanos();
      if (remainingNanos > 0) {
        scheduleReport(encodedKey, remainingNanos);
        return;
      }
      queue.reportScheduled = false;
      for (Waiter waiter : queue.all()) {
        List<WaitForEntry> edges = waiter.edges();
        if (!waiter.request.firstLock() && !edges.equals(waiter.reported)) {
          staleEdges.addAll(waiter.reported);
          newEdges.addAll(edges);
          waiter.reported = edges;
        }
      }
    }
    staleEdges.forEach(detector::cleanUpWaitFor);
    newEdges.forEach(detector::detect);
  }

  private void onTimeout(Waiter waiter) {
    remove(
        waiter,
        () -> {
          LockInfo lock = waiter.lock;
          if (waiter.lockUpdated) {
            long nanos = clock.monotonicNanos() - waiter.lockUpdatedNanos;
            long millis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(nanos));
            lock = lock.toBuilder().setDurationToLastUpdateMs(millis).build();
          }
          waiter.request.callback().fail(new TxnError.KeyIsLocked(lock));
        });
  }

  private void onDeadlock(DeadlockResponse response) {
    WaitForEntry wait = response.getEntry();
    List<Waiter> victims = new ArrayList<>();
    synchronized (this) {
      byte[] encodedKey = KeyCodec.encode(wait.getKey().toByteArray());
      KeyQueue queue = queues.get(ByteString.copyFrom(encodedKey));
      if (queue == null) {
        return;
      }
      for (Waiter waiter : queue.all()) {
        if (waiter.request.startTs() == wait.getTxn()) {
          victims.add(waiter);
        }
      }
    }
    List<WaitForEntry> chain = new ArrayList<>(response.getWaitChainList());
    chain.add(wait);
    for (Waiter waiter : victims) {
      TxnError error =
          new TxnError.Deadlock(
              wait.getTxn(),
              wait.getWaitForTxn(),
              waiter.request.rawKey(),
              response.getDeadlockKeyHash(),
              chain);
      remove(waiter, () -> waiter.request.callback().fail(error));
    }
  }

  /** Fails the waiters of a region that this store no longer leads. */
  public void cancelRegion(long regionId, RegionErrorException reason) {
    List<Waiter> cancelled = new ArrayList<>();
    synchronized (this) {
      for (KeyQueue queue : queues.values()) {
        queue.all().stream()
            .filter(waiter -> waiter.request.regionId() == regionId)
            .forEach(cancelled::add);
      }
    }
    for (Waiter waiter : cancelled) {
      remove(waiter, () -> waiter.request.callback().fail(reason));
    }
  }

  /**
   * Ends the waits that a pessimistic rollback covers, as if they had timed out. The client of a
   * killed statement is gone, so if its request acquired the lock later, the lock would stay until
   * its TTL expired.
   */
  public void cancel(PessimisticRollbackRequest rollback) {
    if (waiterCount.get() == 0) {
      return;
    }
    List<Waiter> cancelled = new ArrayList<>();
    Consumer<Waiter> collector =
        waiter -> {
          WaitRequest request = waiter.request;
          if (request.regionId() == rollback.getContext().getRegionId()
              && request.startTs() == rollback.getStartVersion()
              && Long.compareUnsigned(request.forUpdateTs(), rollback.getForUpdateTs()) <= 0) {
            cancelled.add(waiter);
          }
        };
    if (rollback.getKeysCount() == 0) {
      forEachWaiter(collector);
    }
    for (ByteString key : rollback.getKeysList()) {
      KeyQueue queue =
          queues.get(UnsafeByteOperations.unsafeWrap(KeyCodec.encode(key.toByteArray())));
      if (queue != null) {
        synchronized (this) {
          queue.all().forEach(collector);
        }
      }
    }
    cancelled.forEach(this::onTimeout);
  }

  /** Removes a waiter from its queue and responds to it, unless it is already done. */
  private void remove(Waiter waiter, Runnable respond) {
    List<Runnable> actions = new ArrayList<>();
    synchronized (this) {
      if (waiter.done) {
        return;
      }
      ByteString key = ByteString.copyFrom(waiter.request.encodedKey());
      KeyQueue queue = queues.get(key);
      if (queue != null) {
        queue.remove(waiter);
        if (queue.isEmpty()) {
          queues.remove(key);
        }
      }
      finish(waiter, actions);
      actions.add(respond);
    }
    actions.forEach(Runnable::run);
  }

  private void finish(Waiter waiter, List<Runnable> actions) {
    waiter.done = true;
    waiter.timeout.cancel();
    waiterCount.decrementAndGet();
    lockMemory.release(waiter.lockBytes);
    lifetimes.observeNanos(clock.monotonicNanos() - waiter.startNanos);
    List<WaitForEntry> reported = waiter.reported;
    if (!reported.isEmpty()) {
      actions.add(() -> reported.forEach(detector::cleanUpWaitFor));
    }
  }

  /** The current waits of this store, for diagnostics. */
  public List<WaitForEntry> waits() {
    List<WaitForEntry> waits = new ArrayList<>();
    forEachWaiter(waiter -> {
      long nanos = clock.monotonicNanos() - waiter.startNanos;
      for (WaitForEntry edge : waiter.edges()) {
        waits.add(edge.toBuilder().setWaitTime(TimeUnit.NANOSECONDS.toMillis(nanos)).build());
      }
    });
    return waits;
  }

  private synchronized void forEachWaiter(Consumer<Waiter> visitor) {
    queues.values().forEach(queue -> queue.all().forEach(visitor));
  }
}
