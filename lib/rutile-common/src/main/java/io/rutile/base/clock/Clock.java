package io.rutile.base.clock;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Time as a component sees it. Implementations are safe for use by any thread. */
public interface Clock {
  /** Wall clock: milliseconds since 1970-01-01 UTC. May jump in both directions. */
  long wallMillis();

  /** Monotonic nanoseconds with an arbitrary origin; never goes back within a process. */
  long monotonicNanos();

  /**
   * CPU time of the calling thread, with an arbitrary origin. Where it cannot be measured, all time
   * counts as CPU time.
   */
  default long threadCpuNanos() {
    return monotonicNanos();
  }

  /**
   * Blocks the calling thread until the monotonic clock shows {@code nanos}. Where time is moved by
   * hand it looks again at least as often as a real clock would have come to that moment.
   *
   * @return false when the thread was interrupted before, and still is
   */
  default boolean awaitMonotonic(long nanos) {
    for (long left = nanos - monotonicNanos(); left > 0; left = nanos - monotonicNanos()) {
      LockSupport.parkNanos(left);
      if (Thread.currentThread().isInterrupted()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Blocks until the stage completes, as {@link CompletableFuture#join} does. Code that a
   * simulation runs waits here, so that virtual time can pass meanwhile.
   */
  default <T extends @Nullable Object> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  /** The clocks of this machine. */
  static Clock system() {
    return SystemClock.INSTANCE;
  }
}
