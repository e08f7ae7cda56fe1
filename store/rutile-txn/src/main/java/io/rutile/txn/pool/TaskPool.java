package io.rutile.txn.pool;

/** Runs tasks. A seam: production has threads, a simulation runs them as it likes. */
public interface TaskPool extends AutoCloseable {
  /**
   * Takes in new work unless the pool has too much of it already.
   *
   * @return false when the pool is full or closed; the task will not run then
   */
  boolean offer(Priority priority, Runnable task);

  /**
   * Takes in the continuation of work that was accepted before: never refused for lack of room.
   * After close it runs on the calling thread, so that whoever waits for it is answered.
   */
  void resume(Priority priority, Runnable task);

  /** How long a task that is offered now would wait, as far as recent tasks tell. */
  long estimatedWaitNanos();

  /**
   * Changes how many tasks run at a time, and how many may wait for each thread. A simulation,
   * which runs one at a time, keeps to that.
   */
  default void resize(int threads, int maxTasksPerThread) {}

  /** How many tasks run at a time. */
  default int threads() {
    return 1;
  }

  /** Tasks that have run so far, where they are counted. */
  default long handled() {
    return 0;
  }

  /** Tasks that wait for a thread. */
  int queued();

  /** Whether the pool is closed or being closed: what runs on it for long should end. */
  default boolean closed() {
    return false;
  }

  /**
   * Refuses new tasks; returns when those that were taken in have run, but does not wait for ever
   * for one that does not end.
   */
  @Override
  void close();
}
