package io.rutile.txn.pool;

/** Runs tasks: on threads in production, and in any order that it chooses in a simulation. */
public interface TaskPool extends AutoCloseable {
  /**
   * Submits new work.
   *
   * @return false if the pool is full or closed; the task will not run
   */
  boolean offer(Priority priority, Runnable task);

  /**
   * Submits the continuation of accepted work, which is never rejected. After close it runs on the
   * calling thread, so that its request is still answered.
   */
  void resume(Priority priority, Runnable task);

  /** Estimates from recent tasks how long a new one would wait. */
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

  /** Tasks that wait for a thread. */
  int queued();

  /** Whether the pool is closed or closing, in which case long tasks should stop. */
  default boolean closed() {
    return false;
  }

  /** Rejects new tasks and waits for the accepted ones, up to a timeout. */
  @Override
  void close();
}
