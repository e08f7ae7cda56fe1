package io.rutile.cli.pdctl;

import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A pd-ctl subcommand.
 *
 * @param name the subcommand's name, for example {@code store weight}
 * @param arguments the argument syntax: {@code <name>} for one argument, {@code <name>...} for any
 *     number, {@code --name=VALUE} or {@code --name} for an option, and {@code [...]} around
 *     optional parts. The help shows it, and {@link Arguments} validates the input against it.
 * @param help a one-line description
 */
record Subcommand(String name, String arguments, String help, Action action) {
  private static final Pattern OPTION = Pattern.compile("--([a-z_-]+)(=[^\\s\\]]+)?");
  private static final Pattern PLACEHOLDER = Pattern.compile("<[^>]*>");

  /** Runs the subcommand and returns the text to print. */
  @FunctionalInterface
  interface Action {
    String run(PdHttp pd, Arguments arguments);
  }

  String usage() {
    return arguments.isEmpty() ? name : name + " " + arguments;
  }

  /** Maps the name of each option to whether it takes a value. */
  Map<String, Boolean> options() {
    Map<String, Boolean> options = new TreeMap<>();
    Matcher matcher = OPTION.matcher(arguments);
    while (matcher.find()) {
      options.put(matcher.group(1), matcher.group(2) != null);
    }
    return options;
  }

  /** Returns the maximum number of positional arguments. */
  int maxArguments() {
    String plain = PLACEHOLDER.matcher(OPTION.matcher(arguments).replaceAll("")).replaceAll("X");
    int count = 0;
    for (String bracketed : plain.split("\\s+")) {
      String word = bracketed.replaceAll("^\\[+|]+$", "");
      if (word.endsWith("X...") && word.indexOf(',') < 0) {
        return Integer.MAX_VALUE;
      }
      count += word.isEmpty() || word.equals("|") ? 0 : 1;
    }
    return count;
  }
}
