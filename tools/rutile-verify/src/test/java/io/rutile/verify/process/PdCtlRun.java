package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs {@code rutile pd-ctl} subcommands as separate processes, and prints their output. */
final class PdCtlRun {
  private static final int SHOWN_CHARACTERS = 300;

  private final Path directory;
  private final String pds;
  private int runs;

  PdCtlRun(Path directory, List<String> endpoints) {
    this.directory = directory;
    this.pds = "http://" + String.join(",http://", endpoints);
  }

  /** Runs a subcommand, which must succeed, and returns its output. */
  String run(String... words) {
    List<String> command = new ArrayList<>(List.of("pd-ctl", "-u", pds));
    command.addAll(List.of(words));
    Path output = directory.resolve("pd-ctl-" + runs++ + ".out");
    try (RutileProcess process = RutileProcess.start(output, command)) {
      process.await();
      String text = process.output();
      System.out.printf(
          "pd-ctl %s%n%s%n",
          String.join(" ", words), text.substring(0, Math.min(SHOWN_CHARACTERS, text.length())));
      assertThat(process.exitCode()).as(text).isZero();
      return text;
    }
  }
}
