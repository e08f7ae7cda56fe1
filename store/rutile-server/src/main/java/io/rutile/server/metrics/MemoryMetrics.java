package io.rutile.server.metrics;

import io.rutile.base.metric.Readings;
import io.rutile.rpc.netty.DirectMemory;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.util.Map;
import java.util.TreeMap;

/**
 * Process memory held by the JVM and the C allocator, by component. The engine reports, under
 * TiKV's metric names, how much of the allocator's share is memtables and block cache.
 */
final class MemoryMetrics implements Readings {
  private static final String NAME = "rutile_memory_bytes";

  @Override
  public void read(Sink sink) {
    Map<String, Long> components = new TreeMap<>();
    for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
      components.merge(componentOf(pool), pool.getUsage().getCommitted(), Long::sum);
    }
    for (BufferPoolMXBean pool : ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class)) {
      if (pool.getName().equals("direct")) {
        components.put("buffers", pool.getMemoryUsed());
      }
    }
    components.put("connections", DirectMemory.usedBytes());
    MallocStats.current()
        .ifPresent(stats -> {
          components.put("malloc", stats.usedBytes());
          components.put("malloc_free", stats.freeBytes());
        });
    components.forEach((component, bytes) -> sink.put(NAME, Map.of("part", component), bytes));
  }

  private static String componentOf(MemoryPoolMXBean pool) {
    if (pool.getType() == MemoryType.HEAP) {
      return "heap";
    }
    return pool.getName().startsWith("Code") ? "code" : "classes";
  }
}
