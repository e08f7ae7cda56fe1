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
   * @param isRequested whether the named command may run; the others get a stub with just the name
   *     and description, for the help text
   */
  public static void add(CommandLine line, List<Class<?>> commands, Predicate<String> isRequested) {
    for (Class<?> command : commands) {
      Command annotation = command.getAnnotation(Command.class);
      if (isRequested.test(annotation.name())
          || List.of(annotation.aliases()).stream().anyMatch(isRequested)) {
        line.addSubcommand(command);
      } else {
        line.addSubcommand(stub(annotation));
      }
    }
  }

  private static CommandLine stub(Command annotation) {
    CommandSpec spec = CommandSpec.create().name(annotation.name()).aliases(annotation.aliases());
    spec.usageMessage()
        .header(annotation.header())
        .description(annotation.description())
        .hidden(annotation.hidden());
    return new CommandLine(spec);
  }
}
