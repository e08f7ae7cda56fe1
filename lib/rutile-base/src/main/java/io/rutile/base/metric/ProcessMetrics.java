package io.rutile.base.metric;

import com.sun.management.ThreadMXBean;
import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The process's CPU time, memory, open files and start time, under the standard Prometheus names.
 * Values that come from {@code /proc} are omitted on systems without it.
 */
public final class ProcessMetrics implements Readings {
  private static final Path STATUS = Path.of("/proc/self/status");
  private static final double MILLIS_PER_SECOND = 1e3;
  private static final int BYTES_PER_KB = 1024;

  private static final Map<String, String> STATUS_LINES =
      Map.of(
          "VmRSS", "process_resident_memory_bytes",
          "VmSize", "process_virtual_memory_bytes",
          "Threads", "process_threads");

  @Override
  public void read(Sink sink) {
    readUsage(sink);
    sink.put(
        "process_start_time_seconds",
        Map.of(),
        ManagementFactory.getRuntimeMXBean().getStartTime() / MILLIS_PER_SECOND);
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
      sink.put("process_open_fds", Map.of(), system.getOpenFileDescriptorCount());
      sink.put("process_max_fds", Map.of(), system.getMaxFileDescriptorCount());
    }
    if (ManagementFactory.getThreadMXBean() instanceof ThreadMXBean threads) {
      sink.put(
          "jvm_memory_allocated_bytes_total", Map.of(), threads.getTotalThreadAllocatedBytes());
    }
  }

  /**
   * Reports only CPU time, memory and threads. It skips the count of open files, which costs more
   * than all of these together.
   */
  public static void readUsage(Sink sink) {
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
      double cpuNanos = system.getProcessCpuTime();
      sink.put("process_cpu_seconds_total", Map.of(), cpuNanos / TimeUnit.SECONDS.toNanos(1));
    }
    if (Files.isReadable(STATUS)) {
      readStatus(sink);
    }
  }

  private static void readStatus(Sink sink) {
    try {
      for (String line : Files.readAllLines(STATUS)) {
        int colon = line.indexOf(':');
        String metric = colon < 0 ? null : STATUS_LINES.get(line.substring(0, colon));
        if (metric != null) {
          String value = line.substring(colon + 1).strip();
          boolean kilobytes = value.endsWith(" kB");
          long number = Long.parseLong(kilobytes ? value.substring(0, value.length() - 3) : value);
          sink.put(metric, Map.of(), (double) (kilobytes ? number * BYTES_PER_KB : number));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
