package io.rutile.backup.limit;

import io.rutile.base.clock.Clock;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/**
 * A fair, resizable semaphore whose waits go through the {@link Clock}, so that a simulation can
 * run its users. Safe for use by any thread.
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
    CompletableFuture<Boolean> granted = new CompletableFuture<>();
    synchronized (this) {
      waiters.add(granted);
      grant();
    }
    clock.join(granted);
  }

  public synchronized void release() {
    running--;
    grant();
  }

  /** Lowering the limit takes no slot away from its holder. */
  public synchronized void setLimit(int changed) {
    limit = changed;
    grant();
  }

  private void grant() {
    while (running < limit && !waiters.isEmpty()) {
      running++;
      waiters.remove().complete(true);
    }
  }
}
