package io.rutile.server.metrics;

import io.rutile.base.metric.Readings;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Per-thread CPU time, disk I/O and context switches from {@code /proc}, including RocksDB's and
 * the garbage collector's threads. Threads are named after their TiKV counterparts, since TiKV's
 * dashboards select by name. For a thread that has not used a whole tick, only the CPU time is
 * read, which saves most of the system calls.
 */
public final class ThreadMetrics implements Readings {
  /** The unit of CPU time in {@code /proc}, regardless of the kernel's tick rate. */
  private static final double TICKS_PER_SECOND = 100;

  /** Indexes of the fields of {@code stat} that follow the thread name. */
  private static final int STATE = 0;

  private static final int USER_TICKS = 11;
  private static final int SYSTEM_TICKS = 12;

  private static final String NAME = "name";
  private static final String TID = "tid";

  /** Thread name prefixes and their TiKV equivalents. */
  private static final List<Map.Entry<String, String>> NAMES =
      List.of(
          Map.entry("store-loop-", "raftstore_"),
          Map.entry("log-writer", "store_writer_0"),
          Map.entry("scheduler-", "sched_worker_"),
          Map.entry("read-", "unified_read_po_"),
          Map.entry("snap-install-", "region_worker_"),
          Map.entry("gc-task-", "gc_worker_task_"),
          Map.entry("backup-", "bkwkr_"));

  private static final Map<String, String> CONTEXT_SWITCHES =
      Map.of(
          "voluntary_ctxt_switches", "tikv_thread_voluntary_context_switches",
          "nonvoluntary_ctxt_switches", "tikv_thread_nonvoluntary_context_switches");

  private static final Map<String, String> TRAFFIC =
      Map.of("read_bytes", "read", "write_bytes", "write");

  private final Path tasks;

  public ThreadMetrics() {
    this(Path.of("/proc/self/task"));
  }

  ThreadMetrics(Path tasks) {
    this.tasks = tasks;
  }

  @Override
  public void read(Sink sink) {
    if (!Files.isDirectory(tasks)) {
      return;
    }
    Map<String, Integer> states = new HashMap<>();
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(tasks)) {
      for (Path thread : threads) {
        try {
          states.merge(readThread(thread, sink), 1, Integer::sum);
        } catch (IOException e) {
          // The thread has exited since it was listed.
        }
      }
    } catch (IOException e) {
      return;
    }
    states.forEach((state, count) -> sink.put("tikv_threads_state", Map.of("state", state), count));
  }

  /** Reports a thread's metrics, and returns its state. */
  private static String readThread(Path thread, Sink sink) throws IOException {
    String stat = Files.readString(thread.resolve("stat"));
    int nameEnd = stat.lastIndexOf(')');
    String name = tikvName(stat.substring(stat.indexOf('(') + 1, nameEnd));
    String[] fields = stat.substring(nameEnd + 2).split(" ", SYSTEM_TICKS + 2);
    double ticks = Long.parseLong(fields[USER_TICKS]) + Long.parseLong(fields[SYSTEM_TICKS]);
    Map<String, String> labels = Map.of(NAME, name, TID, thread.getFileName().toString());
    sink.put("tikv_thread_cpu_seconds_total", labels, ticks / TICKS_PER_SECOND);
    if (ticks > 0) {
      readTraffic(thread, labels, sink);
    }
    return fields[STATE];
  }

  private static void readTraffic(Path thread, Map<String, String> labels, Sink sink)
      throws IOException {
    for (String line : Files.readAllLines(thread.resolve("status"))) {
      String metric = CONTEXT_SWITCHES.get(key(line));
      if (metric != null) {
        sink.put(metric, labels, value(line));
      }
    }
    for (String line : Files.readAllLines(thread.resolve("io"))) {
      String direction = TRAFFIC.get(key(line));
      if (direction != null) {
        sink.put(
            "tikv_threads_io_bytes_total",
            Map.of(NAME, labels.get(NAME), TID, labels.get(TID), "io", direction),
            value(line));
      }
    }
  }

  private static String key(String line) {
    return line.substring(0, Math.max(0, line.indexOf(':')));
  }

  private static double value(String line) {
    return Long.parseLong(line.substring(line.indexOf(':') + 1).strip());
  }

  static String tikvName(String name) {
    for (Map.Entry<String, String> mapping : NAMES) {
      if (name.startsWith(mapping.getKey())) {
        return mapping.getValue() + name.substring(mapping.getKey().length());
      }
    }
    return name.replaceAll("[- ]", "_").replaceAll("[^A-Za-z0-9_:]", "");
  }
}
