package io.rutile.txn.pool;

/**
 * A pool that runs prioritized tasks. In production they run on threads; a simulation runs them in
 * an order of its own choosing.
 */
public interface TaskPool extends AutoCloseable {
  /**
   * Submits new work.
   *
   * @return false if the pool is full or closed; the task will not run
   */
  boolean offer(Priority priority, Runnable task);

  /**
   * Submits the continuation of accepted work, which is never rejected. Once the pool is closed,
   * the task runs on the calling thread, so that its request still gets a response.
   */
  void resume(Priority priority, Runnable task);

  /** Submits a read. Pools other than the read pool use only the priority in {@code spec}. */
  default boolean offer(TaskSpec spec, Runnable task) {
    return offer(spec.priority(), task);
  }

  /** Submits the continuation of an accepted read. */
  default void resume(TaskSpec spec, Runnable task) {
    resume(spec.priority(), task);
  }

  /**
   * Lets the pool suspend the calling task in favor of others. The task must hold no lock.
   *
   * @param heldBytes the memory that the task holds
   * @return false if the task must release its resources, end, and be submitted again as {@link
   *     TaskSpec#restarted}
   */
  default boolean checkpoint(long nowNanos, long heldBytes) {
    return true;
  }

  /** How long the calling task has been suspended in total. */
  default long suspendedNanos() {
    return 0;
  }

  /** Limits long tasks to about this many cores, if the pool can suspend them; 0 for no limit. */
  default void setPacingLimit(double cores) {}

  /** Estimates how long a new task would wait, based on recent tasks. */
  long estimatedWaitNanos();

  /** Changes the number of threads, and the queue limit per thread. A simulation ignores this. */
  default void resize(int threads, int maxTasksPerThread) {}

  /** The number of tasks that can run concurrently. */
  default int threads() {
    return 1;
  }

  /** The number of tasks run so far; 0 if the pool does not count them. */
  default long handled() {
    return 0;
  }

  /** The number of tasks that are waiting to run. */
  int queued();

  /** The number of waiting tasks of one kind, or of all if the pool does not track kinds. */
  default int queued(TaskSpec.Kind kind) {
    return queued();
  }

  /** The number of finished tasks of one kind, or of all if the pool does not track kinds. */
  default long handled(TaskSpec.Kind kind) {
    return handled();
  }

  /** Whether the pool is closed or closing, in which case long tasks should stop. */
  default boolean isClosed() {
    return false;
  }

  /** Rejects new tasks and waits for the accepted ones, up to a timeout. */
  @Override
  void close();
}
