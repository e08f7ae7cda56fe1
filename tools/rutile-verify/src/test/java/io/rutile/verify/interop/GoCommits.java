package io.rutile.verify.interop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A running instance of the Go client program in {@code src/test/go}, whose source documents the
 * line protocol.
 */
final class GoCommits implements AutoCloseable {
  private static final Path SOURCE = Path.of("src/test/go");
  private static final long MAX_MINUTES = 10;

  enum Outcome {
    COMMITTED,
    UNDETERMINED,
    FAILED
  }

  /** The outcome that the client reported for the transaction that writes under {@code key}. */
  record Report(String key, Outcome outcome, String error) {}

  private final String name;
  private final Path log;
  private final Process process;
  private final Writer commands;
  private final BufferedReader replies;

  /** Builds the program with {@code go} from the PATH, and returns the executable. */
  static Path build(Path directory) throws IOException, InterruptedException {
    Path executable = directory.resolve("commits").toAbsolutePath();
    Path output = directory.resolve("go-build.out");
    Process go =
        new ProcessBuilder("go", "build", "-buildvcs=false", "-o", executable.toString())
            .directory(SOURCE.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean built = go.waitFor(MAX_MINUTES, TimeUnit.MINUTES) && go.exitValue() == 0;
      assertThat(built).as("go build: %s", Files.readString(output)).isTrue();
    } finally {
      go.destroyForcibly();
    }
    return executable;
  }

  /**
   * @param unary whether the client uses unary calls instead of BatchCommands
   */
  GoCommits(Path executable, String pdEndpoint, boolean unary) throws IOException {
    name = unary ? "unary" : "batch";
    log = executable.resolveSibling(name + ".log");
    process =
        new ProcessBuilder(executable.toString(), "-pd=" + pdEndpoint, "-unary=" + unary)
            .redirectError(log.toFile())
            .start();
    commands = process.outputWriter(UTF_8);
    replies = process.inputReader(UTF_8);
    // Reading from a pipe cannot be interrupted, so a program that hangs has to be killed.
    CompletableFuture.delayedExecutor(MAX_MINUTES, TimeUnit.MINUTES)
        .execute(process::destroyForcibly);
  }

  /**
   * Runs transactions and pauses them just before the requests that decide their outcome.
   *
   * @param backoff how long the client retries before it gives up
   */
  void begin(String prefix, Duration backoff) throws IOException {
    send("begin " + prefix + "/" + name + " " + backoff.toMillis());
    assertThat(nextLine()).isEqualTo("paused");
  }

  void resume() throws IOException {
    send("resume");
  }

  List<Report> awaitReports() throws IOException {
    List<Report> reports = new ArrayList<>();
    for (String line = nextLine(); !line.equals("done"); line = nextLine()) {
      String[] fields = line.split(" ", 3);
      Outcome outcome = Outcome.valueOf(fields[1].toUpperCase(Locale.ROOT));
      reports.add(new Report(fields[0], outcome, fields.length > 2 ? fields[2] : ""));
    }
    return reports;
  }

  private void send(String command) throws IOException {
    commands.write(command + "\n");
    commands.flush();
  }

  private String nextLine() throws IOException {
    String line = replies.readLine();
    if (line == null) {
      throw new AssertionError("the Go client ended:\n" + Files.readString(log));
    }
    return line;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
