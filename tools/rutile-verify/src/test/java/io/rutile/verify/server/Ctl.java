package io.rutile.verify.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.cli.Main;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.stream.Stream;

/**
 * The result of one {@code tikv-ctl} run.
 *
 * @param code the exit code
 */
record Ctl(int code, String out, String err) {
  static Ctl run(String... arguments) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    String[] command =
        Stream.concat(Stream.of("tikv-ctl"), Stream.of(arguments)).toArray(String[]::new);
    int code =
        Main.commandLine()
            .setOut(new PrintWriter(out))
            .setErr(new PrintWriter(err))
            .execute(command);
    return new Ctl(code, normalizeNewlines(out), normalizeNewlines(err));
  }

  /** Runs a command, which must succeed, and returns its output. */
  static String runOk(String... arguments) {
    Ctl run = run(arguments);
    assertThat(run.err).isEmpty();
    assertThat(run.code).isZero();
    return run.out;
  }

  private static String normalizeNewlines(StringWriter text) {
    return text.toString().replace(System.lineSeparator(), "\n");
  }
}
