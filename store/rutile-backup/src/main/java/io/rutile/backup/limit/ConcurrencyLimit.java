package io.rutile.backup.limit;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.Async;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A fair, resizable semaphore that waits through the {@link Clock}, so that it works in a
 * simulation. Thread-safe.
 */
public final class ConcurrencyLimit {
  private final Clock clock;

  // Guarded by the monitor.
  private final Queue<CompletableFuture<Boolean>> waiters = new ArrayDeque<>();
  private int limit;
  private int running;

  public ConcurrencyLimit(int limit, Clock clock) {
    this.limit = limit;
    this.clock = clock;
  }

  /** Blocks until a slot is free. */
  public void acquire() {
    var _ = acquireUnless(new CompletableFuture<>());
  }

  /** Blocks until a slot is free. Returns false, without taking a slot, if cancelled first. */
  public boolean acquireUnless(CompletionStage<?> cancelled) {
    CompletableFuture<Boolean> granted = new CompletableFuture<>();
    synchronized (this) {
      waiters.add(granted);
      grant();
    }
    Async.thenRun(cancelled, () -> withdraw(granted));
    return clock.join(granted);
  }

  private synchronized void withdraw(CompletableFuture<Boolean> waiter) {
    if (waiters.remove(waiter)) {
      waiter.complete(false);
    }
  }

  public synchronized boolean hasWaiters() {
    return !waiters.isEmpty();
  }

  public synchronized void release() {
    running--;
    grant();
  }

  /** Changes the limit. Lowering it does not revoke slots that are already held. */
  public synchronized void setLimit(int newLimit) {
    limit = newLimit;
    grant();
  }

  private void grant() {
    while (running < limit && !waiters.isEmpty()) {
      running++;
      waiters.remove().complete(true);
    }
  }
}
