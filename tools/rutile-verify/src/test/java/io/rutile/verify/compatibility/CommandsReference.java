package io.rutile.verify.compatibility;

import static io.rutile.verify.compatibility.Markdown.code;
import static io.rutile.verify.compatibility.Markdown.row;

import io.rutile.cli.Main;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Renders the commands. Flags that all subcommands share are listed once, under their parent. */
final class CommandsReference {
  /** The subcommands of these tools are listed without their flags, which {@code --help} has. */
  private static final Set<String> SUMMARIZED = Set.of("tikv-ctl", "bench");

  private CommandsReference() {}

  static String page() {
    StringBuilder page =
        new StringBuilder(
            "Flags take precedence over the configuration file. `rutile help COMMAND` and `--help`"
                + " print a command's usage.\n");
    for (CommandSpec command : subcommands(Main.commandLine().getCommandSpec())) {
      if (!command.name().equals("help")) {
        describe(command, "##", List.of(), page);
      }
    }
    return page.toString();
  }

  private static void describe(
      CommandSpec command, String heading, List<String> listedAbove, StringBuilder page) {
    page.append(
        "\n" + heading + " `" + command.qualifiedName() + "`\n\n" + summary(command) + "\n");
    List<String> own = arguments(command);
    own.removeAll(listedAbove);
    page.append(table("argument", own));

    List<CommandSpec> subcommands = subcommands(command);
    if (SUMMARIZED.contains(command.name())) {
      page.append("\nEach subcommand lists its flags with `--help`.\n");
      page.append(
          table(
              "subcommand",
              subcommands.stream()
                  .map(child -> row("`" + child.name() + "`", summary(child)))
                  .toList()));
      return;
    }
    List<String> shared = subcommands.size() > 1 ? arguments(subcommands.getFirst()) : List.of();
    for (CommandSpec child : subcommands) {
      shared = shared.stream().filter(arguments(child)::contains).toList();
    }
    page.append(table("flag of every subcommand", shared));
    for (CommandSpec child : subcommands) {
      describe(child, heading + "#", shared, page);
    }
  }

  private static List<CommandSpec> subcommands(CommandSpec command) {
    return command.subcommands().values().stream()
        .distinct()
        .map(CommandLine::getCommandSpec)
        .filter(child -> !child.usageMessage().hidden())
        .toList();
  }

  /** A table row for each argument, except the flags for help and the version. */
  private static List<String> arguments(CommandSpec command) {
    List<String> rows = new ArrayList<>();
    for (ArgSpec argument : command.args()) {
      if (argument instanceof OptionSpec flag && (flag.usageHelp() || flag.versionHelp())) {
        continue;
      }
      rows.add(
          row(
              code(names(argument)),
              argument.hidden() && argument.description().length == 0
                  ? "Accepted and ignored."
                  : String.join(" ", argument.description())));
    }
    return rows;
  }

  /** An argument's names. A flag shows its parameter if the description refers to it. */
  private static Stream<String> names(ArgSpec argument) {
    String label = argument.paramLabel();
    if (!(argument instanceof OptionSpec flag)) {
      return Stream.of(label);
    }
    boolean referredTo = List.of(String.join(" ", flag.description()).split("\\W")).contains(label);
    return Stream.of(flag.names()).map(name -> referredTo ? name + " " + label : name);
  }

  private static String table(String column, List<String> rows) {
    return rows.isEmpty()
        ? ""
        : "\n| " + column + " | description |\n|---|---|\n" + String.join("", rows);
  }

  private static String summary(CommandSpec command) {
    return String.join(" ", command.usageMessage().description())
        .replace("%n", " ")
        .replaceAll(" +", " ")
        .strip();
  }
}
