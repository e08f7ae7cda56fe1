package io.rutile.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One child process that follows the protocol of {@code io.rutile.cli.TestClusterServer}. Its stdin
 * stays open until it is killed, and the server exits when stdin closes, so it cannot outlive this
 * JVM. Its output is shown only if it fails to start.
 *
 * <p>Not thread-safe: its owner synchronizes.
 */
final class ServerProcess {
  private static final String READY = "ready ";
  private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
  private static final int MAX_OUTPUT_LINES = 100;

  /**
   * Environment variables that the server must not inherit. They are meant for the test's JVM, and
   * often name an agent or a debugger's port.
   */
  private static final List<String> JVM_VARIABLES =
      List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");

  /**
   * Keeps a process stopped until the script's own stdin closes. A stopped server cannot notice
   * that this JVM has died, so the script must outlive this JVM to send it SIGCONT.
   */
  private static final String PAUSE_SCRIPT =
      "trap '' HUP INT TERM; kill -s STOP $1 || exit; echo; read line; kill -s CONT $1";

  private final String name;
  private final Process process;

  /**
   * The server's readiness reports (output lines that start with {@code ready}), followed by an
   * empty element when its output ends.
   */
  private final BlockingQueue<Optional<String>> reports = new LinkedBlockingQueue<>();

  private final List<String> output = new ArrayList<>();
  private @Nullable Process pause;

  ServerProcess(String name, List<String> command) {
    this.name = name;
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().keySet().removeAll(JVM_VARIABLES);
    try {
      this.process = builder.start();
    } catch (IOException e) {
      throw new TestClusterException("failed to start " + name + ": " + e.getMessage(), e);
    }
    Thread reader = new Thread(this::readOutput, "rutile-test-" + name);
    reader.setDaemon(true);
    reader.start();
  }

  private void readOutput() {
    try (BufferedReader lines = process.inputReader(UTF_8)) {
      for (String line; (line = lines.readLine()) != null; ) {
        if (line.startsWith(READY)) {
          reports.add(Optional.of(line.substring(READY.length())));
        } else {
          recordOutput(line);
        }
      }
    } catch (IOException e) {
      // Killing the process closes the stream.
    }
    reports.add(Optional.empty());
  }

  private void recordOutput(String line) {
    synchronized (output) {
      if (output.size() < MAX_OUTPUT_LINES) {
        output.add(line);
      }
    }
  }

  void send(String line) {
    try {
      process.getOutputStream().write((line + "\n").getBytes(UTF_8));
      process.getOutputStream().flush();
    } catch (IOException e) {
      // The server has exited; awaitReport reports why.
    }
  }

  /**
   * Waits for the server's next readiness report. Kills the server and throws if it exits or times
   * out first.
   */
  String awaitReport() {
    return awaitReport(this);
  }

  /** Like {@link #awaitReport()}, but also fails as soon as {@code dependency} exits. */
  String awaitReport(ServerProcess dependency) {
    try {
      for (long second = 0; second < START_TIMEOUT.toSeconds(); second++) {
        Optional<String> report = reports.poll(1, TimeUnit.SECONDS);
        if (report != null) {
          return report.orElseThrow(() -> failure("failed to start"));
        }
        if (!dependency.isAlive()) {
          kill();
          throw dependency.failure("exited");
        }
      }
      throw failure("was not ready after " + START_TIMEOUT.toSeconds() + " s");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure("was still starting when the test was interrupted");
    }
  }

  private TestClusterException failure(String problem) {
    kill();
    synchronized (output) {
      String details = output.isEmpty() ? "" : ": " + String.join("\n", output);
      return new TestClusterException(name + " " + problem + details);
    }
  }

  boolean isAlive() {
    return process.isAlive();
  }

  boolean isPaused() {
    return pause != null && isAlive();
  }

  void pause() {
    if (pause != null) {
      return;
    }
    try {
      Process script =
          new ProcessBuilder("/bin/sh", "-c", PAUSE_SCRIPT, "pause", Long.toString(process.pid()))
              .start();
      if (script.getInputStream().read() < 0) {
        throw new IOException(new String(script.getErrorStream().readAllBytes(), UTF_8).strip());
      }
      pause = script;
    } catch (IOException e) {
      throw new TestClusterException("failed to pause " + name + ": " + e.getMessage(), e);
    }
  }

  void resume() {
    Process script = pause;
    if (script == null) {
      return;
    }
    try {
      script.getOutputStream().close();
    } catch (IOException e) {
      throw new TestClusterException("failed to resume " + name + ": " + e.getMessage(), e);
    }
    script.onExit().join();
    pause = null;
  }

  /** Sends SIGKILL and waits until the process is gone. */
  void kill() {
    process.destroyForcibly().onExit().join();
    if (pause != null) {
      pause.destroyForcibly().onExit().join();
      pause = null;
    }
  }
}
