package io.rutile.txn.pool;

import io.rutile.base.clock.Clock;
import io.rutile.base.memory.MemoryQuota;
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

  /**
   * Creates the pool for reads, which the caller closes.
   *
   * @param memory the quota from which reads take their memory
   */
  default TaskPool createReadPool(int threads, int maxTasksPerThread, MemoryQuota memory) {
    return create("read", threads, maxTasksPerThread);
  }

  /** Pools of daemon threads {@code name-0}, {@code name-1}, ... */
  static TaskPools threads(Clock clock, MetricRegistry metrics) {
    return new TaskPools() {
      @Override
      public TaskPool create(String name, int threads, int maxTasksPerThread) {
        TaskTimes times = new TaskTimes(metrics, name);
        return new WorkerPool(WorkerPool.threads(name), threads, maxTasksPerThread, clock, times);
      }

      @Override
      public TaskPool createReadPool(int threads, int maxTasksPerThread, MemoryQuota memory) {
        return new ReadPool(threads, maxTasksPerThread, memory, clock, metrics);
      }
    };
  }
}
