package io.rutile.base.clock;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** A source of time. Implementations are thread-safe. */
public interface Clock {
  /** Wall clock: milliseconds since 1970-01-01 UTC. May jump in both directions. */
  long wallMillis();

  /** Monotonic nanoseconds with an arbitrary origin; never goes back within a process. */
  long monotonicNanos();

  /**
   * Returns the CPU time of the calling thread, with an arbitrary origin. Falls back to the
   * monotonic clock where CPU time cannot be measured.
   */
  default long threadCpuNanos() {
    return monotonicNanos();
  }

  /**
   * Blocks until the monotonic clock reaches {@code nanos}. A manually advanced clock is checked
   * again each time the remaining duration has passed in real time.
   *
   * @return false if the thread was interrupted first; the interrupt flag stays set
   */
  default boolean awaitMonotonic(long nanos) {
    for (long remaining = nanos - monotonicNanos();
        remaining > 0;
        remaining = nanos - monotonicNanos()) {
      LockSupport.parkNanos(remaining);
      if (Thread.currentThread().isInterrupted()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Blocks until the stage completes, like {@link CompletableFuture#join}. Code that runs in
   * simulations must wait through this method, so that virtual time can advance.
   */
  default <T extends @Nullable Object> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  /** The real clock. */
  static Clock system() {
    return SystemClock.INSTANCE;
  }
}
