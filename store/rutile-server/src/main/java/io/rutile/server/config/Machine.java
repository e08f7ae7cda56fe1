package io.rutile.server.config;

import com.sun.management.OperatingSystemMXBean;
import io.rutile.base.memory.MemoryBudget;
import java.lang.management.ManagementFactory;

/**
 * What items that are not set are derived from.
 *
 * @param cores processors that this process may use
 * @param memoryBytes memory of the machine, or of the container
 * @param heapBytes what the Java heap may take of it
 */
public record Machine(int cores, long memoryBytes, long heapBytes) {
  /** The same for a process that is to use no more than so much of the memory. */
  Machine withMemoryAtMost(long bytes) {
    return new Machine(cores, Math.min(memoryBytes, bytes), heapBytes);
  }

  /** The default division of its memory. */
  public MemoryBudget budget() {
    return MemoryBudget.of(memoryBytes, heapBytes);
  }

  /** This one. */
  public static Machine here() {
    Runtime runtime = Runtime.getRuntime();
    long memory =
        ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
            ? system.getTotalMemorySize()
            : 4 * runtime.maxMemory();
    return new Machine(runtime.availableProcessors(), memory, runtime.maxMemory());
  }
}
