package io.rutile.cli;

import static java.util.Objects.requireNonNull;

import io.rutile.backup.storage.StorageException;
import io.rutile.base.error.RutileException;
import io.rutile.base.text.Causes;
import io.rutile.bench.load.BenchCommand;
import io.rutile.cli.backup.BackupCommand;
import io.rutile.cli.backup.LogBackupCommand;
import io.rutile.cli.backup.RestoreCommand;
import io.rutile.cli.command.HelpRequests;
import io.rutile.cli.command.Subcommands;
import io.rutile.cli.kv.KvCommand;
import io.rutile.cli.move.MoveCommand;
import io.rutile.cli.pdctl.PdCtlCommand;
import io.rutile.cli.tikvctl.TikvCtlCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * The entry point of {@code rutile}. The exit code is 0 on success or when a signal stops a server,
 * 1 on failure, 2 on a usage error, and 130 or 143 when a signal stops a tool. {@link KvCommand}
 * has further codes.
 *
 * <p>An expected failure ({@link RutileException} or an I/O error) prints one line on standard
 * error. Anything else is a bug and prints its stack trace.
 */
@Command(
    name = "rutile",
    description = "Rutile: a distributed, transactional key-value store compatible with TiKV.",
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
public final class Main implements Runnable {
  private static final List<Class<?>> COMMANDS =
      List.of(
          PlaygroundCommand.class,
          PlaygroundStoreCommand.class,
          KvCommand.class,
          TikvServerCommand.class,
          PdServerCommand.class,
          GatewayCommand.class,
          PdCtlCommand.class,
          TikvCtlCommand.class,
          BackupCommand.class,
          RestoreCommand.class,
          LogBackupCommand.class,
          MoveCommand.class,
          BenchCommand.class,
          RehearseCommand.class,
          CommandLine.HelpCommand.class,
          AutoComplete.GenerateCompletion.class);

  @Spec CommandSpec spec;

  public static void main(String[] arguments) {
    int exitCode = execute(arguments);
    // Avoid System.exit if possible: it searches every jar for a logger first.
    if (exitCode != 0 || hasOtherNonDaemonThreads()) {
      System.exit(exitCode);
    }
  }

  private static boolean hasOtherNonDaemonThreads() {
    Thread[] threads = new Thread[Thread.activeCount() + 1];
    int count = Thread.enumerate(threads);
    return Arrays.stream(threads, 0, count)
        .anyMatch(thread -> !thread.isDaemon() && thread != Thread.currentThread());
  }

  /** Runs a command and returns its exit code. */
  static int execute(String... arguments) {
    // Otherwise picocli searches every jar for Groovy.
    System.setProperty("picocli.disable.closures", "true");
    return commandLineFor(arguments).execute(arguments);
  }

  /** Returns the full command tree, with all flags. */
  public static CommandLine commandLine() {
    return commandLine(name -> true);
  }

  /**
   * Builds only the commands that the arguments name, and stubs for the rest. Building the full
   * command tree takes longer than running most commands, and scripts call the tools hundreds of
   * times. Generating shell completion needs the full tree.
   */
  static CommandLine commandLineFor(String... arguments) {
    List<String> words = List.of(arguments);
    CommandLine line =
        words.contains("generate-completion") ? commandLine() : commandLine(words::contains);
    // For kv, an argument that begins with @ is a key or value, not an argument file.
    return line.setExpandAtFiles(words.indexOf("kv") != 0);
  }

  private static CommandLine commandLine(Predicate<String> isRequested) {
    CommandLine line = new CommandLine(new Main());
    Subcommands.add(line, COMMANDS, isRequested);
    Map<String, CommandLine> tools = line.getSubcommands();
    if (isRequested.test("tikv-ctl")) {
      Subcommands.add(
          requireNonNull(tools.get("tikv-ctl")), TikvCtlCommand.SUBCOMMANDS, isRequested);
    }
    provideVersion(line);
    line.setCaseInsensitiveEnumValuesAllowed(true)
        .setParameterExceptionHandler(Main::reportUsageError)
        .setExecutionExceptionHandler((failure, command, parsed) ->
            reportFailure(failure, parsed.expandedArgs(), command.getErr()))
        .setExecutionStrategy(Main::run);
    requireNonNull(tools.get("pd-ctl")).setUnmatchedOptionsArePositionalParams(true);
    return line;
  }

  private static void provideVersion(CommandLine line) {
    line.getCommandSpec().versionProvider(new Version());
    line.getSubcommands().values().forEach(Main::provideVersion);
  }

  /** Runs the command and flushes its output, which would otherwise be lost at exit. */
  private static int run(ParseResult parsed) {
    HelpRequests.check(parsed);
    try {
      return new CommandLine.RunLast().execute(parsed);
    } finally {
      parsed.asCommandLineList().forEach(command -> command.getOut().flush());
    }
  }

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "no command given");
  }

  /** Prints a usage error with a pointer to the help. The full help would scroll the error away. */
  private static int reportUsageError(ParameterException failure, String[] arguments) {
    CommandLine command = failure.getCommandLine();
    PrintWriter err = command.getErr();
    err.println(ArgumentSecrets.redact(String.valueOf(failure.getMessage()), List.of(arguments)));
    if (arguments.length == 0) {
      command.usage(err);
    } else {
      UnmatchedArgumentException.printSuggestions(failure, err);
      if (failure instanceof UnmatchedArgumentException unmatched
          && unmatched.isUnknownOption()
          && command.getCommand() instanceof HelpRequests.AcceptsUserData) {
        err.println(HelpRequests.DASH_HINT);
      }
      err.println("See '" + command.getCommandSpec().qualifiedName() + " --help'.");
    }
    err.flush();
    return CommandLine.ExitCode.USAGE;
  }

  private static int reportFailure(Exception failure, List<String> arguments, PrintWriter err) {
    String text =
        switch (failure) {
          case StorageException storage -> "rutile: " + storage.description();
          case RutileException e -> "rutile: " + e.getMessage();
          case IOException _, UncheckedIOException _ -> "rutile: " + Causes.describe(failure);
          default -> stackTrace(failure);
        };
    err.println(ArgumentSecrets.redact(text, arguments));
    err.flush();
    return 1;
  }

  private static String stackTrace(Exception failure) {
    StringWriter trace = new StringWriter();
    failure.printStackTrace(new PrintWriter(trace));
    return trace.toString().stripTrailing();
  }
}
