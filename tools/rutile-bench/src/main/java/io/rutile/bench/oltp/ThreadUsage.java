package io.rutile.bench.oltp;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/** The CPU time and context switches of one thread, from Linux's {@code /proc}. */
record ThreadUsage(String name, double cpuMicros, long contextSwitches) {
  /** Reads the live threads of a process, keyed by thread ID. */
  static Map<String, ThreadUsage> of(long pid) throws IOException {
    Map<String, ThreadUsage> found = new HashMap<>();
    try (Stream<Path> threads = Files.list(Path.of("/proc", Long.toString(pid), "task"))) {
      for (Path thread : threads.toList()) {
        try {
          String[] schedstat = Files.readString(thread.resolve("schedstat")).strip().split(" ", -1);
          found.put(
              thread.getFileName().toString(),
              new ThreadUsage(
                  Files.readString(thread.resolve("comm")).strip(),
                  Long.parseLong(schedstat[0]) / 1e3,
                  Long.parseLong(schedstat[2])));
        } catch (NoSuchFileException e) {
          // The thread ended after it was listed.
        }
      }
    }
    return found;
  }

  boolean isJit() {
    return name.contains("CompilerThre");
  }
}
