package io.rutile.bench.oltp;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/** The CPU time and context switches of one thread, from Linux's {@code /proc}. */
record ThreadUse(String name, double cpuMicros, long contextSwitches) {
  /** Reads the live threads of a process, keyed by thread ID. */
  static Map<String, ThreadUse> of(long pid) throws IOException {
    Map<String, ThreadUse> found = new HashMap<>();
    try (Stream<Path> threads = Files.list(Path.of("/proc", Long.toString(pid), "task"))) {
      for (Path thread : threads.toList()) {
        try {
          String[] schedule = Files.readString(thread.resolve("schedstat")).strip().split(" ", -1);
          found.put(
              thread.getFileName().toString(),
              new ThreadUse(
                  Files.readString(thread.resolve("comm")).strip(),
                  Long.parseLong(schedule[0]) / 1e3,
                  Long.parseLong(schedule[2])));
        } catch (NoSuchFileException ended) {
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
