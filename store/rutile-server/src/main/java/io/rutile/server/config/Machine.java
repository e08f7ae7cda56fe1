package io.rutile.server.config;

import com.sun.management.OperatingSystemMXBean;
import io.rutile.base.memory.MemoryBudget;
import java.lang.management.ManagementFactory;

/**
 * The machine resources from which defaults are derived.
 *
 * @param cores CPUs that this process may use
 * @param memoryBytes memory of the machine or container
 * @param heapBytes maximum size of the Java heap
 */
public record Machine(int cores, long memoryBytes, long heapBytes) {
  Machine withMemoryLimit(long bytes) {
    return new Machine(cores, Math.min(memoryBytes, bytes), heapBytes);
  }

  /** The default memory budget. */
  public MemoryBudget budget() {
    return MemoryBudget.of(memoryBytes, heapBytes);
  }

  public static Machine current() {
    Runtime runtime = Runtime.getRuntime();
    long memory =
        ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
            ? system.getTotalMemorySize()
            : 4 * runtime.maxMemory();
    return new Machine(runtime.availableProcessors(), memory, runtime.maxMemory());
  }
}
