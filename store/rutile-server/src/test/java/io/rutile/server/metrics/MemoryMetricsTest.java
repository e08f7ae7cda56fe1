package io.rutile.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class MemoryMetricsTest {
  private static final int BUFFER_BYTES = 3 << 20;

  @Test
  void reportsEveryComponent() {
    ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    Map<String, Double> parts = new TreeMap<>();
    new MemoryMetrics()
        .read((name, labels, value) -> {
          assertThat(name).isEqualTo("rutile_memory_bytes");
          parts.put(labels.get("part"), value);
        });
    assertThat(parts).containsKeys("buffers", "classes", "code", "connections", "heap");
    assertThat(parts.get("buffers")).isGreaterThanOrEqualTo(buffer.capacity());
    assertThat(parts.get("heap")).isBetween(1e6, (double) Runtime.getRuntime().maxMemory());
    assertThat(parts.get("classes")).isPositive();
    assertThat(parts.get("code")).isPositive();
    if (MallocStats.current().isPresent()) {
      assertThat(parts.get("malloc")).isGreaterThanOrEqualTo(parts.get("buffers"));
      assertThat(parts.get("malloc_free")).isPositive();
    }
  }
}
