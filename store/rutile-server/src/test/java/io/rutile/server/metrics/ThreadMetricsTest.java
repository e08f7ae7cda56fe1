package io.rutile.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ThreadMetricsTest {
  private final List<String> samples = new ArrayList<>();

  @Test
  void threadsUseTikvNamesAndIdleOnesReportOnlyCpu(@TempDir Path tasks) throws IOException {
    thread(tasks, 7, "store-loop-1", 250, 50);
    thread(tasks, 8, "odd (name) #3", 0, 0);
    Files.createDirectory(tasks.resolve("9")); // A thread that has just exited.
    new ThreadMetrics(tasks, () -> 2)
        .read((name, labels, value) -> samples.add(name + new TreeMap<>(labels) + " " + value));
    assertThat(samples)
        .containsExactlyInAnyOrder(
            "tikv_thread_cpu_seconds_total{name=raftstore_1, tid=7} 3.0",
            "tikv_thread_voluntary_context_switches{name=raftstore_1, tid=7} 11.0",
            "tikv_thread_nonvoluntary_context_switches{name=raftstore_1, tid=7} 12.0",
            "tikv_threads_io_bytes_total{io=read, name=raftstore_1, tid=7} 13.0",
            "tikv_threads_io_bytes_total{io=write, name=raftstore_1, tid=7} 14.0",
            "tikv_thread_cpu_seconds_total{name=odd_name_3, tid=8} 0.0",
            "tikv_threads_state{state=S} 2.0");
  }

  @Test
  void queryThreadsHaveOneSeriesPerSlot(@TempDir Path tasks) throws IOException {
    for (int i = 0; i < 5; i++) {
      thread(tasks, 10 + i, "query-" + i, 10, 0);
    }
    new ThreadMetrics(tasks, () -> 2)
        .read((name, labels, value) -> samples.add(name + new TreeMap<>(labels) + " " + value));
    assertThat(samples)
        .filteredOn(line -> line.startsWith("tikv_thread_cpu"))
        .containsExactlyInAnyOrder(
            "tikv_thread_cpu_seconds_total{name=cop_normal_0, tid=10} 0.3",
            "tikv_thread_cpu_seconds_total{name=cop_normal_1, tid=11} 0.2");
  }

  private static void thread(Path tasks, int id, String name, int user, int system)
      throws IOException {
    Path thread = Files.createDirectory(tasks.resolve(String.valueOf(id)));
    Files.writeString(
        thread.resolve("stat"),
        id + " (" + name + ") S 1 1 1 0 -1 4194368 0 0 0 0 " + user + " " + system + " 0 0 20");
    Files.writeString(
        thread.resolve("status"),
        "Name:\tx\nvoluntary_ctxt_switches:\t11\nnonvoluntary_ctxt_switches:\t12\n");
    Files.writeString(
        thread.resolve("io"), "rchar: 1\nread_bytes: 13\nwrite_bytes: 14\ncancelled: 0\n");
  }
}
