package io.rutile.cli.command;

import java.util.List;
import java.util.function.Predicate;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/** Registers subcommands, building their flags only when needed. */
public final class Subcommands {
  private Subcommands() {}

  /**
   * Adds subcommands to {@code line}.
   *
   * @param commands the picocli command classes
   * @param isCalled whether the named command may run; the others get a stub with just the name and
   *     description, for the help text
   */
  public static void add(CommandLine line, List<Class<?>> commands, Predicate<String> isCalled) {
    for (Class<?> command : commands) {
      Command declared = command.getAnnotation(Command.class);
      if (isCalled.test(declared.name())
          || List.of(declared.aliases()).stream().anyMatch(isCalled)) {
        line.addSubcommand(command);
      } else {
        line.addSubcommand(listed(declared));
      }
    }
  }

  private static CommandLine listed(Command declared) {
    CommandSpec spec = CommandSpec.create().name(declared.name()).aliases(declared.aliases());
    spec.usageMessage()
        .header(declared.header())
        .description(declared.description())
        .hidden(declared.hidden());
    return new CommandLine(spec);
  }
}
