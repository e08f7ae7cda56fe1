package io.rutile.cli;

import java.io.BufferedWriter;
import java.io.PrintWriter;
import java.io.StringWriter;
import picocli.CommandLine;

/** The exit code and output of a command that ran in this JVM. */
public record CommandRun(int exitCode, String out, String err) {
  public static CommandRun of(String... arguments) {
    return of(Main.commandLineFor(arguments), arguments);
  }

  static CommandRun of(CommandLine commands, String... arguments) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    CommandLine line = commands.setOut(buffered(out)).setErr(buffered(err));
    return new CommandRun(line.execute(arguments), out.toString(), err.toString());
  }

  /**
   * Buffers like a process's stdout, so an unterminated line is lost unless the command flushes.
   */
  private static PrintWriter buffered(StringWriter text) {
    return new PrintWriter(new BufferedWriter(text), true);
  }
}
