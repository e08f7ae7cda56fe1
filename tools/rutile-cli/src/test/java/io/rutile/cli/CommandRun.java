package io.rutile.cli;

import java.io.BufferedWriter;
import java.io.PrintWriter;
import java.io.StringWriter;
import picocli.CommandLine;

/** One command: how it ended and what it printed. */
public record CommandRun(int exitCode, String out, String err) {
  public static CommandRun of(String... arguments) {
    return of(Main.commandLine(), arguments);
  }

  static CommandRun of(CommandLine commands, String... arguments) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    CommandLine line = commands.setOut(asOfAProcess(out)).setErr(asOfAProcess(err));
    return new CommandRun(line.execute(arguments), out.toString(), err.toString());
  }

  /** It holds back what does not end a line, which is lost unless somebody flushes. */
  private static PrintWriter asOfAProcess(StringWriter text) {
    return new PrintWriter(new BufferedWriter(text), true);
  }
}
