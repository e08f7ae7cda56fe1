package io.rutile.engine.raftlog;

import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Checks from another process whether a log's directory is locked. */
final class LockProbe {
  private static final int LOCKED = 3;

  private LockProbe() {}

  static boolean isLocked(Path directory) {
    try {
      Process probe =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-XX:TieredStopAtLevel=1",
                  "-cp",
                  System.getProperty("java.class.path"),
                  LockProbe.class.getName(),
                  directory.toString())
              .inheritIO()
              .start();
      int status = probe.waitFor();
      if (status != 0 && status != LOCKED) {
        throw new IllegalStateException("the probe exited with status " + status);
      }
      return status == LOCKED;
    } catch (java.io.IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  public static void main(String[] arguments) throws Exception {
    try (FileChannel file =
        FileChannel.open(Path.of(arguments[0], "LOCK"), StandardOpenOption.WRITE)) {
      System.exit(file.tryLock() == null ? LOCKED : 0);
    }
  }
}
