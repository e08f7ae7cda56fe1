package io.rutile.cli.pdctl;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jline.reader.Candidate;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.ParsedLine;
import org.jline.reader.UserInterruptException;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;

/** The interactive shell of pd-ctl, with history and completion. */
final class Shell {
  private static final String PROMPT = "» ";
  private static final String HISTORY = ".rutile_pd_ctl_history";

  private final SubcommandTable table;
  private final PdHttp pd;

  Shell(SubcommandTable table, PdHttp pd) {
    this.table = table;
    this.pd = pd;
  }

  void run() {
    try (Terminal terminal = TerminalBuilder.builder().system(true).dumb(true).build()) {
      run(terminal, Path.of(System.getProperty("user.home"), HISTORY));
    } catch (IOException e) {
      throw new UncheckedIOException("failed to open the terminal", e);
    }
  }

  void run(Terminal terminal, Path history) {
    LineReader reader =
        LineReaderBuilder.builder()
            .terminal(terminal)
            .appName("pd-ctl")
            .variable(LineReader.HISTORY_FILE, isWritable(history) ? history : null)
            .completer((r, line, candidates) -> complete(line, candidates))
            .build();
    while (true) {
      try {
        reader.readLine(PROMPT);
        List<String> words = reader.getParsedLine().words();
        if (!handle(words.stream().filter(word -> !word.isEmpty()).toList(), terminal)) {
          return;
        }
      } catch (UserInterruptException e) {
        terminal.writer().println("type exit to leave the shell");
      } catch (EndOfFileException e) {
        return;
      }
    }
  }

  /**
   * Returns whether the history file can be written. If it cannot, as in a read-only home
   * directory, JLine prints a stack trace after every command.
   */
  private static boolean isWritable(Path file) {
    return Files.isWritable(Files.exists(file) ? file : file.resolveSibling("."));
  }

  /** Runs one line. Returns false to exit the shell. */
  private boolean handle(List<String> words, Terminal terminal) {
    if (words.isEmpty()) {
      return true;
    }
    switch (words.getFirst()) {
      case "exit", "quit" -> {
        return false;
      }
      case "help" -> terminal.writer().println(table.help(words.size() > 1 ? words.get(1) : ""));
      default -> {
        try {
          terminal.writer().println(table.run(pd, words));
        } catch (PdCtlException e) {
          terminal.writer().println("Failed! " + e.getMessage());
        }
      }
    }
    terminal.writer().flush();
    return true;
  }

  /** Suggests the next word of every subcommand that begins with the words before the cursor. */
  private void complete(ParsedLine line, List<Candidate> candidates) {
    List<String> before = line.words().subList(0, line.wordIndex());
    String prefix = before.isEmpty() ? "" : String.join(" ", before) + " ";
    for (Subcommand subcommand : table.subcommands()) {
      if (subcommand.name().startsWith(prefix)) {
        String next = subcommand.name().substring(prefix.length()).split(" ")[0];
        if (candidates.stream().noneMatch(candidate -> candidate.value().equals(next))) {
          candidates.add(new Candidate(next));
        }
      }
    }
  }
}
