package io.rutile.txn.pool;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.MetricRegistry;

/** Creates a store's pools: threads in production, fakes in a simulation. */
@FunctionalInterface
public interface TaskPools {
  /**
   * Creates a pool, which the caller closes.
   *
   * @param name the prefix of its thread names
   * @param maxTasksPerThread the queue limit per thread, beyond which new tasks are rejected
   */
  TaskPool create(String name, int threads, int maxTasksPerThread);

  /** Pools of daemon threads {@code name-0}, {@code name-1}, ... */
  static TaskPools threads(Clock clock, MetricRegistry metrics) {
    return (name, threads, maxTasksPerThread) ->
        new WorkerPool(
            WorkerPool.threads(name),
            threads,
            maxTasksPerThread,
            clock,
            new TaskTimes(metrics, name));
  }
}
