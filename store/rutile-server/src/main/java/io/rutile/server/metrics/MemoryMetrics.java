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
    Map<String, Long> parts = new TreeMap<>();
    for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
      parts.merge(partOf(pool), pool.getUsage().getCommitted(), Long::sum);
    }
    for (BufferPoolMXBean pool : ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class)) {
      if (pool.getName().equals("direct")) {
        parts.put("buffers", pool.getMemoryUsed());
      }
    }
    parts.put("connections", DirectMemory.usedBytes());
    MallocUse.now()
        .ifPresent(use -> {
          parts.put("malloc", use.usedBytes());
          parts.put("malloc_free", use.freeBytes());
        });
    parts.forEach((part, bytes) -> sink.put(NAME, Map.of("part", part), bytes));
  }

  private static String partOf(MemoryPoolMXBean pool) {
    if (pool.getType() == MemoryType.HEAP) {
      return "heap";
    }
    return pool.getName().startsWith("Code") ? "code" : "classes";
  }
}
