package io.rutile.bench.oltp;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The resources that processes have used, from Linux's {@code /proc}. An unknown figure is NaN.
 *
 * @param cpuMicros the CPU time, excluding the JIT compiler's threads
 * @param systemCalls the number of read and write system calls; the kernel counts no others
 * @param writtenBytes the bytes sent to the disk, in whole pages
 */
record Cost(
    double cpuMicros,
    double jitMicros,
    double contextSwitches,
    double systemCalls,
    double allocatedBytes,
    double writtenBytes) {
  private static final double NOT_AVAILABLE = Double.NaN;
  private static final Cost UNKNOWN =
      new Cost(
          NOT_AVAILABLE, NOT_AVAILABLE, NOT_AVAILABLE, NOT_AVAILABLE, NOT_AVAILABLE, NOT_AVAILABLE);

  /**
   * Reads the current totals of the processes. CPU time and context switches are summed over the
   * live threads, so threads that have exited are not counted.
   */
  static Cost of(List<Long> pids) {
    double[] micros = new double[2];
    double switches = 0;
    double calls = 0;
    double written = 0;
    try {
      for (long pid : pids) {
        Path process = Path.of("/proc", Long.toString(pid));
        List<String> io = Files.readAllLines(process.resolve("io"));
        calls += parseField(io, "syscr:") + parseField(io, "syscw:");
        written += parseField(io, "write_bytes:");
        for (ThreadUsage thread : ThreadUsage.of(pid).values()) {
          micros[thread.isJit() ? 1 : 0] += thread.cpuMicros();
          switches += thread.isJit() ? 0 : thread.contextSwitches();
        }
      }
    } catch (IOException e) {
      return UNKNOWN;
    }
    return pids.isEmpty()
        ? UNKNOWN
        : new Cost(micros[0], micros[1], switches, calls, NOT_AVAILABLE, written);
  }

  /** Returns the number on the line that starts with {@code name}. */
  static double parseField(List<String> lines, String name) {
    return lines.stream()
        .filter(line -> line.startsWith(name))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
        .findFirst()
        .orElse(NOT_AVAILABLE);
  }

  Cost withAllocatedBytes(double bytes) {
    return new Cost(cpuMicros, jitMicros, contextSwitches, systemCalls, bytes, writtenBytes);
  }

  /** Returns the average cost of the transactions since {@code before}. */
  Cost perTransaction(Cost before, long transactions) {
    return new Cost(
        (cpuMicros - before.cpuMicros) / transactions,
        (jitMicros - before.jitMicros) / transactions,
        (contextSwitches - before.contextSwitches) / transactions,
        (systemCalls - before.systemCalls) / transactions,
        (allocatedBytes - before.allocatedBytes) / transactions,
        (writtenBytes - before.writtenBytes) / transactions);
  }
}
