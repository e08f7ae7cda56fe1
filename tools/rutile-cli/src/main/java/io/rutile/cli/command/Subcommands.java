package io.rutile.cli.command;

import java.util.List;
import java.util.function.Predicate;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/** Gives a command its subcommands, with their flags only where they are needed. */
public final class Subcommands {
  private Subcommands() {}

  /**
   * @param commands picocli classes
   * @param isCalled whether the command of that name may run; of others the help of {@code line}
   *     shows name and description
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
