package io.rutile.cli.pdctl;

import io.rutile.base.config.SpellingSuggestions;
import io.rutile.base.text.Texts;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The table of all subcommands. The longest name that is a prefix of the input wins. */
final class SubcommandTable {
  private final Map<String, Subcommand> subcommands = new TreeMap<>();

  static SubcommandTable all() {
    SubcommandTable table = new SubcommandTable();
    ClusterCommands.addTo(table);
    StoreCommands.addTo(table);
    RegionCommands.addTo(table);
    OperatorCommands.addTo(table);
    SchedulerCommands.addTo(table);
    ConfigCommands.addTo(table);
    RuleCommands.addTo(table);
    UnsafeCommands.addTo(table);
    AccessCommands.addTo(table);
    return table;
  }

  SubcommandTable add(String name, String arguments, String help, Subcommand.Action action) {
    if (subcommands.putIfAbsent(name, new Subcommand(name, arguments, help, action)) != null) {
      throw new IllegalArgumentException("duplicate subcommand " + name);
    }
    return this;
  }

  Collection<Subcommand> subcommands() {
    return subcommands.values();
  }

  /**
   * Runs a command line and returns the text to print.
   *
   * @throws PdCtlException if the subcommand is unknown or misused, or PD rejects it
   */
  String run(PdHttp pd, List<String> words) {
    for (int length = words.size(); length > 0; length--) {
      Subcommand subcommand = find(words.subList(0, length));
      if (subcommand != null) {
        Arguments arguments = new Arguments(subcommand, words.subList(length, words.size()));
        String response = subcommand.action().run(pd, arguments);
        String query = arguments.option("jq", "");
        return query.isEmpty() ? response : JsonFilter.apply(query, response);
      }
    }
    throw new PdCtlException(
        words.isEmpty()
            ? "no subcommand given\n" + help("")
            : "unknown subcommand " + String.join(" ", words) + "; " + suggest(words));
  }

  /** Suggests the closest subcommand, or else points to the help. */
  private String suggest(List<String> words) {
    for (int length = words.size(); length > 0; length--) {
      String typed = String.join(" ", words.subList(0, length));
      Set<String> known = prefixes(length);
      if (known.contains(typed)) {
        return "see pd-ctl help " + words.getFirst();
      }
      String suggestion = SpellingSuggestions.closestMatch(typed, known);
      if (suggestion != null) {
        return "did you mean " + suggestion + "?";
      }
    }
    return "see pd-ctl help";
  }

  /** Returns the first {@code length} words of each subcommand that has at least that many. */
  private Set<String> prefixes(int length) {
    return subcommands.keySet().stream()
        .map(words -> List.of(words.split(" ")))
        .filter(words -> words.size() >= length)
        .map(words -> String.join(" ", words.subList(0, length)))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private @Nullable Subcommand find(List<String> words) {
    return subcommands.get(String.join(" ", words));
  }

  /** Returns the help for the subcommands that begin with {@code first}, or for all if none do. */
  String help(String first) {
    List<Subcommand> matching =
        subcommands.values().stream()
            .filter(subcommand ->
                subcommand.name().equals(first) || subcommand.name().startsWith(first + " "))
            .toList();
    StringBuilder text = new StringBuilder();
    for (Subcommand subcommand : matching.isEmpty() ? subcommands.values() : matching) {
      text.append(Texts.format("  %-70s %s%n", subcommand.usage(), subcommand.help()));
    }
    return text.toString().stripTrailing();
  }
}
