package io.rutile.verify.interleaving;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The exit code and output of a JVM that ran {@link InterleavingRun}. */
record InterleavingProcess(int exitCode, String output) {
  // Lincheck finds hangs itself. These timeouts only end a stuck JVM, and must allow for a busy
  // machine, where Lincheck's spinning threads are many times slower.
  private static final Duration BASE_TIMEOUT = Duration.ofMinutes(4);
  private static final Duration TIMEOUT_PER_INTERLEAVING = Duration.ofMillis(100);

  /**
   * @param directory receives the output, and any classes in it replace the real ones
   */
  static InterleavingProcess run(
      Path directory, Class<? extends Runnable> scenario, int interleavings)
      throws IOException, InterruptedException {
    List<String> command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Xmx512m",
            "-XX:+EnableDynamicAgentLoading",
            "-cp",
            directory + File.pathSeparator + System.getProperty("java.class.path"),
            InterleavingRun.class.getName(),
            scenario.getName(),
            Integer.toString(interleavings));
    Path output = directory.resolve("output");
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      Duration timeout = BASE_TIMEOUT.plus(TIMEOUT_PER_INTERLEAVING.multipliedBy(interleavings));
      assertThat(process.waitFor(timeout))
          .as(
              "%d interleavings of %s end within %s",
              interleavings, scenario.getSimpleName(), timeout)
          .isTrue();
      return new InterleavingProcess(process.exitValue(), Files.readString(output));
    } finally {
      process.destroyForcibly();
    }
  }
}
