package io.rutile.cli.pdctl;

import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One thing that pd-ctl can do.
 *
 * @param words how it is called, for example {@code store weight}
 * @param arguments what follows: {@code <name>} for one argument, {@code <name>...} for any number,
 *     {@code --name=VALUE} or {@code --name} for an option, {@code [...]} around what may be
 *     missing. People read it, and {@link Arguments} holds what is given against it.
 * @param help what it does, for people
 * @param action gives what to print
 */
record Verb(String words, String arguments, String help, Action action) {
  private static final Pattern OPTION = Pattern.compile("--([a-z_-]+)(=[^\\s\\]]+)?");
  private static final Pattern PLACEHOLDER = Pattern.compile("<[^>]*>");

  /** Does it. */
  @FunctionalInterface
  interface Action {
    String run(PdHttp pd, Arguments arguments);
  }

  String usage() {
    return arguments.isEmpty() ? words : words + " " + arguments;
  }

  /** The options by name, and whether they have a value. */
  Map<String, Boolean> options() {
    Map<String, Boolean> options = new TreeMap<>();
    Matcher found = OPTION.matcher(arguments);
    while (found.find()) {
      options.put(found.group(1), found.group(2) != null);
    }
    return options;
  }

  /** How many arguments beside options there may be. */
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
