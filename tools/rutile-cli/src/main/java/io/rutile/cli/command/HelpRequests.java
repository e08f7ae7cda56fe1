package io.rutile.cli.command;

import java.util.Arrays;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Distinguishes a help or version option from a value that only looks like one. Picocli reads
 * {@code -hello} as {@code -h} and ignores the rest, so the command would do nothing and succeed.
 */
public final class HelpRequests {
  /** A command whose operands are the user's data, which can be any text. */
  public interface AcceptsUserData {}

  public static final String DASH_HINT =
      "To pass a key or value that begins with a dash, put -- before it and after all options.";

  private HelpRequests() {}

  /**
   * @throws ParameterException if a help or version option may have been meant as a value
   */
  public static void check(ParseResult parsed) {
    List<String> arguments = parsed.expandedArgs();
    for (CommandLine command : parsed.asCommandLineList()) {
      for (OptionSpec option : command.getParseResult().matchedOptions()) {
        if (option.usageHelp() || option.versionHelp()) {
          check(command, option, arguments);
        }
      }
    }
  }

  private static void check(CommandLine command, OptionSpec option, List<String> arguments) {
    if (Arrays.stream(option.names()).noneMatch(arguments::contains)) {
      throw new ParameterException(
          command, option.shortestName() + " must be an argument of its own. " + DASH_HINT);
    }
    if (command.getCommand() instanceof AcceptsUserData
        && !command.getParseResult().matchedPositionals().isEmpty()) {
      throw new ParameterException(
          command, option.longestName() + " cannot be used with a key. " + DASH_HINT);
    }
  }
}
