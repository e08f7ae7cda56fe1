package io.rutile.verify.soak;

import io.rutile.verify.process.Loopback;
import io.rutile.verify.process.ServerProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Measures one server's resource use from outside its process. Requires Linux. */
record ServerProbe(ServerProcess server, Loopback http, Samples samples) {
  static final String CPU = "CPU ms";
  static final String DISK = "disk MiB";
  private static final String HEAP = "live heap MiB";
  private static final String NATIVE = "native MiB";
  private static final String FILES = "open files";
  static final List<String> GAUGES = List.of(HEAP, NATIVE, FILES);

  /** The stores' background work, and the metrics that count it. */
  static final Map<String, String> CYCLES =
      Map.of(
          "splits",
          "tikv_raftstore_admin_cmd_total.*split.*",
          "merges",
          "tikv_raftstore_admin_cmd_total.*commit.merge.*",
          "log truncations",
          "tikv_raftstore_admin_cmd_total.*compact.*",
          "compactions",
          "tikv_engine_event_total.*compaction.*",
          "collected versions",
          "tikv_gc_compaction_filtered.*");

  private static final double MIB = 1 << 20;

  void sample() throws IOException {
    long pid = server.pid().orElseThrow();
    add(CPU, cpuMillis(ProcessHandle.of(pid).orElseThrow()));
    add(NATIVE, nativeBytes(pid) / MIB);
    add(DISK, size(server.data().toFile()) / MIB);
    try (var files = Files.list(Path.of("/proc/" + pid + "/fd"))) {
      add(FILES, (double) files.count());
    }
  }

  /**
   * Runs a full GC. Saves the class histogram and the metrics, including CPU by thread, so that a
   * drift can be explained later.
   */
  void inspect(Path directory) throws IOException, InterruptedException {
    String name = "%s-%05d".formatted(server.name, samples.elapsed().toSeconds());
    String metrics = http.get(server.httpAddress(), "/metrics");
    Files.writeString(directory.resolve(name + ".metrics"), metrics);
    for (var cycle : CYCLES.entrySet()) {
      add(cycle.getKey(), sum(metrics, cycle.getValue()));
    }
    Path memory = directory.resolve(name + ".memory");
    Process jcmd =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                Long.toString(server.pid().orElseThrow()),
                "GC.class_histogram\nVM.native_memory")
            .redirectErrorStream(true)
            .redirectOutput(memory.toFile())
            .start();
    if (!jcmd.waitFor(1, TimeUnit.MINUTES) || jcmd.exitValue() != 0) {
      jcmd.destroyForcibly();
      throw new IOException("jcmd failed; see " + memory);
    }
    add(HEAP, sum(Files.readString(memory), "Total +\\d+") / MIB);
  }

  /**
   * Resident anonymous memory outside the heap. The JVM maps a small heap below 4 GiB, and
   * everything else above.
   */
  private static double nativeBytes(long pid) throws IOException {
    String mappings = Files.readString(Path.of("/proc/" + pid + "/smaps"));
    Matcher above = Pattern.compile("(?m)^\\p{XDigit}{9,}-").matcher(mappings);
    if (!above.find() || above.start() == 0) {
      throw new IllegalStateException("process " + pid + " has no heap below 4 GiB");
    }
    return sum(mappings.substring(above.start()), "Anonymous:") * 1024;
  }

  static double cpuMillis(ProcessHandle process) {
    return (double) process.info().totalCpuDuration().orElseThrow().toMillis();
  }

  private void add(String measure, double value) throws IOException {
    samples.add(server.name, measure, value);
  }

  /** Adds up the numbers that follow a pattern at the start of a line. */
  private static double sum(String text, String label) {
    Matcher lines = Pattern.compile("(?m)^" + label + "\\h+(\\d\\S*)").matcher(text);
    return lines.results().mapToDouble(line -> Double.parseDouble(line.group(1))).sum();
  }

  /**
   * Returns the size of a file or directory, excluding RocksDB's info log, which rotates at a fixed
   * size. A concurrently deleted file counts as empty.
   */
  private static long size(File file) {
    File[] children = file.listFiles(child -> !child.getName().startsWith("LOG"));
    return children == null
        ? file.length()
        : Arrays.stream(children).mapToLong(ServerProbe::size).sum();
  }
}
