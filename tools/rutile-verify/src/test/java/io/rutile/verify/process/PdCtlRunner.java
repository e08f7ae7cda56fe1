package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs {@code rutile pd-ctl} subcommands as separate processes, and prints their output. */
final class PdCtlRunner {
  private static final int MAX_PRINTED_CHARS = 300;

  private final Path directory;
  private final String pdUrls;
  private int runs;

  PdCtlRunner(Path directory, List<String> endpoints) {
    this.directory = directory;
    this.pdUrls = "http://" + String.join(",http://", endpoints);
  }

  /** Runs a subcommand, which must succeed, and returns its output. */
  String run(String... arguments) {
    List<String> command = new ArrayList<>(List.of("pd-ctl", "-u", pdUrls));
    command.addAll(List.of(arguments));
    Path output = directory.resolve("pd-ctl-" + runs++ + ".out");
    try (RutileProcess process = RutileProcess.start(output, command)) {
      process.await();
      String text = process.output();
      System.out.printf(
          "pd-ctl %s%n%s%n",
          String.join(" ", arguments),
          text.substring(0, Math.min(MAX_PRINTED_CHARS, text.length())));
      assertThat(process.exitCode()).as(text).isZero();
      return text;
    }
  }
}
