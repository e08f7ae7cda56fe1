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

  /** Submits a read. Only the read pool uses more of {@code spec} than its priority. */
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
   * @return false if the task must release what it holds, end, and be submitted again as {@link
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
  default void pace(double cores) {}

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

  /** The number of tasks that are waiting to run. */
  int queued();

  /** The part of {@link #queued()} that is of one kind, if the pool tells them apart. */
  default int queued(TaskSpec.Kind kind) {
    return queued();
  }

  /** The part of {@link #handled()} that is of one kind, if the pool tells them apart. */
  default long handled(TaskSpec.Kind kind) {
    return handled();
  }

  /** Whether the pool is closed or closing, in which case long tasks should stop. */
  default boolean closed() {
    return false;
  }

  /** Rejects new tasks and waits for the accepted ones, up to a timeout. */
  @Override
  void close();
}
