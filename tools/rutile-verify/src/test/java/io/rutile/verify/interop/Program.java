package io.rutile.verify.interop;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A running program from the TiDB ecosystem. A system property gives its path. */
final class Program implements AutoCloseable {
  static final String TIDB = "rutile.tidb";
  static final String BR = "rutile.br";
  static final String CDC = "rutile.cdc";

  private static final long MAX_RUN_MINUTES = 10;

  private final Process process;
  private final Path output;

  /** Starts the program in {@code directory}, where its output goes too. */
  Program(String property, Path directory, String... arguments) throws IOException {
    assertThat(System.getProperty(property)).as("-D%s=PATH", property).isNotBlank();
    List<String> command = new ArrayList<>(List.of(System.getProperty(property)));
    command.addAll(List.of(arguments));
    output = Files.createTempFile(Files.createDirectories(directory), property + "-", ".out");
    process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
  }

  /** Waits for a successful exit and returns what the program printed. */
  String finish() throws InterruptedException {
    try {
      assertThat(process.waitFor(MAX_RUN_MINUTES, TimeUnit.MINUTES)).as(this::output).isTrue();
      assertThat(process.exitValue()).as(this::output).isZero();
      return output();
    } finally {
      close();
    }
  }

  void requireAlive() {
    assertThat(process.isAlive()).as(this::output).isTrue();
  }

  private String output() {
    try {
      return Files.readString(output);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
