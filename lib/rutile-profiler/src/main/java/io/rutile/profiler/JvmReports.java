package io.rutile.profiler;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.management.JMException;
import javax.management.ObjectName;

/** Human-readable diagnostic reports on the running JVM. Stateless and thread-safe. */
public final class JvmReports {
  private JvmReports() {}

  /** A histogram of live objects by class, largest first. Pauses the JVM while it runs. */
  public static String liveClasses() {
    try {
      return command("gcClassHistogram");
    } catch (JMException e) {
      throw ProfilerException.failed("failed to count live objects", e);
    }
  }

  /** A thread dump. From Java 21 on, it includes virtual threads. */
  public static String threads() {
    try {
      Path directory = Files.createTempDirectory(WorkDirectory.path(), "rutile-threads");
      Path file = directory.resolve("dump");
      try {
        // The JVM splits unquoted arguments at spaces.
        command("threadDumpToFile", '"' + file.toAbsolutePath().toString() + '"');
        return Files.readString(file);
      } catch (JMException e) { // Before Java 21, only threadPrint exists.
        return command("threadPrint");
      } finally {
        Files.deleteIfExists(file);
        Files.delete(directory);
      }
    } catch (IOException e) {
      throw ProfilerException.failed(
          "failed to write the thread dump (" + WorkDirectory.hint() + ")", e);
    } catch (JMException e) {
      throw ProfilerException.failed("failed to dump the threads", e);
    }
  }

  /** Runs a diagnostic command, as {@code jcmd} does, and returns its output. */
  private static String command(String name, String... arguments) throws JMException {
    return String.valueOf(
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                name,
                new Object[] {arguments},
                new String[] {String[].class.getName()}));
  }
}
