package io.rutile.base.clock;

/**
 * Schedules delayed tasks. Production runs them on one thread; a simulation runs them as it
 * advances its clock. Thread-safe.
 */
public interface Timers {
  /** A scheduled task. */
  @FunctionalInterface
  interface Timeout {
    /** Cancels the task. Returns false if it has already run, is running or was cancelled. */
    boolean cancel();
  }

  /**
   * Runs {@code task} once, {@code delayNanos} from now or soon after. Tasks must be short and must
   * not block: they share a thread.
   */
  Timeout after(long delayNanos, Runnable task);
}
