package io.rutile.verify.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A {@code rutile} command running as a child process, with its output in a file. Owned by: the
 * test thread.
 *
 * <p>It runs the {@link Distribution} through the launcher, as users do.
 */
public final class RutileProcess implements AutoCloseable {
  static final String JAVA_OPTIONS = "RUTILE_JAVA_OPTS";

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

  private final Process process;
  private final Path log;

  private RutileProcess(Process process, Path log) {
    this.process = process;
    this.log = log;
  }

  /** Starts {@code rutile} with {@code arguments}; its output is appended to {@code log}. */
  public static RutileProcess start(Path log, List<String> arguments) {
    return start(log, arguments, Map.of(JAVA_OPTIONS, compilerOptions()));
  }

  /** Starts a process with extra environment variables, which also select its JIT compilers. */
  public static RutileProcess start(
      Path log, List<String> arguments, Map<String, String> environment) {
    Map<String, String> mergedEnvironment = new HashMap<>(environment);
    mergedEnvironment.merge(
        JAVA_OPTIONS, ClassArchive.options(Distribution.home()), RutileProcess::join);
    return launch(log, arguments, mergedEnvironment);
  }

  /** Starts a process without adding any JVM options. */
  static RutileProcess launch(Path log, List<String> arguments, Map<String, String> environment) {
    return launch(launcher(), log, arguments, environment);
  }

  /** Starts a process with the given launcher, which may belong to another distribution. */
  public static RutileProcess launch(
      Path launcher, Path log, List<String> arguments, Map<String, String> environment) {
    List<String> command = new ArrayList<>();
    command.add(launcher.toString());
    command.addAll(arguments);
    try {
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
      builder.environment().putAll(environment);
      return new RutileProcess(builder.start(), log);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start " + command, e);
    }
  }

  /**
   * Returns the JIT options for a server, which follow those of the test's JVM. In CI's short
   * nightly run a server lives only for seconds, so C2 would take much of its CPU time.
   */
  static String compilerOptions() {
    if (Long.getLong("rutile.night.seconds", 1) == 0) {
      return " -XX:TieredStopAtLevel=1";
    }
    return ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(option -> option.startsWith("-XX:TieredStopAtLevel="))
        .map(option -> " " + option)
        .collect(Collectors.joining());
  }

  private static String join(String options, String extraOptions) {
    return options + " " + extraOptions;
  }

  static Path launcher() {
    return Distribution.home().resolve("bin/rutile");
  }

  public long pid() {
    return process.pid();
  }

  public boolean alive() {
    return process.isAlive();
  }

  public int exitCode() {
    return process.exitValue();
  }

  /** The output so far, including that of earlier processes with the same log. */
  public String output() {
    try {
      return Files.readString(log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Kills the process and its children (SIGKILL). */
  public void kill() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
    await();
  }

  /** Stops the process gracefully, and waits for it to exit. */
  public void stop() {
    stop(STOP_TIMEOUT);
  }

  void stop(Duration timeout) {
    process.destroy();
    await(timeout);
  }

  /** Suspends the process (SIGSTOP) until {@link #resume()}. */
  public void pause() {
    signal("STOP");
  }

  public void resume() {
    signal("CONT");
  }

  @Override
  public void close() {
    if (process.isAlive()) {
      kill();
    }
  }

  /** Waits for the process to exit. */
  public void await() {
    await(STOP_TIMEOUT);
  }

  private void await(Duration timeout) {
    try {
      if (!process.waitFor(timeout)) {
        throw new IllegalStateException("process " + pid() + " did not exit; see " + log);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  private void signal(String name) {
    signal(pid(), name);
  }

  static void signal(long pid, String name) {
    try {
      Process kill = new ProcessBuilder("kill", "-" + name, Long.toString(pid)).start();
      if (kill.waitFor() != 0) {
        throw new IllegalStateException("cannot send " + name + " to " + pid);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}
