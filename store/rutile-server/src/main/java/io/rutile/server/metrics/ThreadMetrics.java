package io.rutile.server.metrics;

import io.rutile.base.metric.Readings;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Per-thread CPU time, disk I/O and context switches from {@code /proc}, including RocksDB's and
 * the garbage collector's threads. Threads are named after their TiKV counterparts, since TiKV's
 * dashboards select by name. For a thread that has not used a whole tick, only the CPU time is
 * read, which saves most of the system calls.
 *
 * <p>The read pool has extra threads for its suspended reads. They are added to the series of its
 * first threads, one per slot, because TiKV's alert takes the number of series for the capacity.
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
          Map.entry("query-", "cop_normal_"),
          Map.entry("snap-install-", "region_worker_"),
          Map.entry("gc-task-", "gc_worker_task_"),
          Map.entry("backup-", "bkwkr_"));

  private static final Map<String, String> CONTEXT_SWITCHES =
      Map.of(
          "voluntary_ctxt_switches", "tikv_thread_voluntary_context_switches",
          "nonvoluntary_ctxt_switches", "tikv_thread_nonvoluntary_context_switches");

  private static final Map<String, String> TRAFFIC =
      Map.of("read_bytes", "read", "write_bytes", "write");

  private static final Pattern READ_THREAD =
      Pattern.compile("(unified_read_po_|cop_normal_)(\\d+)");

  private record Series(String metric, Map<String, String> labels) {}

  private final Path tasks;
  private final IntSupplier readSlots;

  public ThreadMetrics(IntSupplier readSlots) {
    this(Path.of("/proc/self/task"), readSlots);
  }

  ThreadMetrics(Path tasks, IntSupplier readSlots) {
    this.tasks = tasks;
    this.readSlots = readSlots;
  }

  @Override
  public void read(Sink sink) {
    if (!Files.isDirectory(tasks)) {
      return;
    }
    Map<String, Integer> states = new HashMap<>();
    Map<Series, Double> values = new HashMap<>();
    Map<String, String> tids = new HashMap<>();
    Sink collector =
        (metric, labels, value) -> {
          values.put(new Series(metric, labels), value);
          tids.put(labels.get(NAME), labels.get(TID));
        };
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(tasks)) {
      for (Path thread : threads) {
        try {
          states.merge(readThread(thread, collector), 1, Integer::sum);
        } catch (IOException e) {
          // The thread has exited since it was listed.
        }
      }
    } catch (IOException e) {
      return;
    }
    states.forEach((state, count) -> sink.put("tikv_threads_state", Map.of("state", state), count));
    Map<Series, Double> sums = new HashMap<>();
    values.forEach((series, value) -> sums.merge(bySlot(series, tids), value, Double::sum));
    // A rounding error could make a sum fall, which Prometheus would take for a counter reset.
    sums.replaceAll((_, sum) -> Math.rint(sum * TICKS_PER_SECOND) / TICKS_PER_SECOND);
    sums.forEach((series, sum) -> sink.put(series.metric, series.labels, sum));
  }

  /** Maps a series of a read thread to that of its slot, and any other to itself. */
  private Series bySlot(Series series, Map<String, String> tids) {
    Matcher thread = READ_THREAD.matcher(series.labels.getOrDefault(NAME, ""));
    if (!thread.matches()) {
      return series;
    }
    String name = thread.group(1) + Integer.parseInt(thread.group(2)) % readSlots.getAsInt();
    Map<String, String> labels = new HashMap<>(series.labels);
    labels.put(NAME, name);
    labels.put(TID, tids.getOrDefault(name, ""));
    return new Series(series.metric, labels);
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
