package io.rutile.verify.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs the packaging scripts and other host programs. */
final class Programs {
  static final Path PROJECT = Path.of("../..").toAbsolutePath().normalize();
  static final Path DISTRIBUTION = PROJECT.resolve("tools/rutile-cli/target/rutile");

  /** Disables the optimizing compiler, from which short-lived servers gain nothing. */
  static final String QUICK_START = "RUTILE_JAVA_OPTS=-XX:TieredStopAtLevel=1";

  private Programs() {}

  /** A program's exit code and output, including its standard error. */
  record Result(int exitCode, String output) {}

  static Result tryRun(Object... command) throws IOException, InterruptedException {
    Process process = builder(command).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Result(process.waitFor(), output);
  }

  /** Runs a program that must succeed, and returns its output. */
  static String run(Object... command) throws IOException, InterruptedException {
    Result result = tryRun(command);
    assertThat(result.exitCode()).as("%s: %s", Arrays.toString(command), result.output()).isZero();
    return result.output();
  }

  static Process start(Path log, Object... command) throws IOException {
    return builder(command).redirectOutput(log.toFile()).start();
  }

  /** As {@link #start}, but the program writes to a pipe, and the log is appended to. */
  static Process startPiped(Path log, Object... command) throws IOException {
    ProcessBuilder copy =
        builder("cat").redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    return ProcessBuilder.startPipeline(List.of(builder(command), copy)).getFirst();
  }

  /** Kills a process and its descendants. */
  static void kill(Process process) {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
  }

  private static ProcessBuilder builder(Object... command) {
    List<String> words = Arrays.stream(command).map(String::valueOf).toList();
    return new ProcessBuilder(words).redirectErrorStream(true);
  }

  /** Sends SIGTERM, after which systemd and Kubernetes expect status 0. */
  static void stop(Process server) throws InterruptedException {
    server.destroy();
    assertThat(server.waitFor(75, TimeUnit.SECONDS)).as("stopped in time").isTrue();
    assertThat(server.exitValue()).isZero();
  }

  /** Skips the test unless all of these are on the PATH. */
  static void assumeInstalled(String... programs) throws IOException, InterruptedException {
    for (String program : programs) {
      assumeTrue(
          tryRun("sh", "-c", "command -v " + program).exitCode() == 0,
          program + " is not installed");
    }
  }

  /** Builds the package of one format in {@code directory}, without AOT caches. */
  static Path makePackage(String format, Path directory) throws IOException, InterruptedException {
    Path distribution = Files.createSymbolicLink(directory.resolve("rutile"), DISTRIBUTION);
    Path script = PROJECT.resolve("tools/rutile-cli/src/packaging/make-packages");
    String output = run("env", "RUTILE_TRAIN=no", script, distribution, version(), format);
    return Path.of(output.lines().toList().getLast());
  }

  /** The project's version, from the root POM. */
  static String version() throws IOException {
    Matcher version =
        Pattern.compile("<version>(.+)</version>")
            .matcher(Files.readString(PROJECT.resolve("pom.xml")));
    assertThat(version.find()).isTrue();
    return version.group(1);
  }
}
