package io.rutile.cli.pdctl;

import io.rutile.base.config.Nearest;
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
final class VerbTable {
  private final Map<String, Verb> verbs = new TreeMap<>();

  static VerbTable all() {
    VerbTable table = new VerbTable();
    ClusterVerbs.addTo(table);
    StoreVerbs.addTo(table);
    RegionVerbs.addTo(table);
    OperatorVerbs.addTo(table);
    SchedulerVerbs.addTo(table);
    ConfigVerbs.addTo(table);
    RuleVerbs.addTo(table);
    UnsafeVerbs.addTo(table);
    AccessVerbs.addTo(table);
    return table;
  }

  VerbTable add(String words, String arguments, String help, Verb.Action action) {
    if (verbs.putIfAbsent(words, new Verb(words, arguments, help, action)) != null) {
      throw new IllegalArgumentException("duplicate subcommand " + words);
    }
    return this;
  }

  Collection<Verb> verbs() {
    return verbs.values();
  }

  /**
   * Runs a command line and returns the text to print.
   *
   * @throws PdCtlException if the subcommand is unknown or misused, or PD rejects it
   */
  String run(PdHttp pd, List<String> words) {
    for (int length = words.size(); length > 0; length--) {
      Verb verb = find(words.subList(0, length));
      if (verb != null) {
        Arguments arguments = new Arguments(verb, words.subList(length, words.size()));
        String answer = verb.action().run(pd, arguments);
        String query = arguments.option("jq", "");
        return query.isEmpty() ? answer : JsonFilter.apply(query, answer);
      }
    }
    throw new PdCtlException(
        words.isEmpty()
            ? "no subcommand given\n" + help("")
            : "unknown subcommand " + String.join(" ", words) + "; " + advice(words));
  }

  /** Suggests the closest subcommand, or else points to the help. */
  private String advice(List<String> words) {
    for (int length = words.size(); length > 0; length--) {
      String typed = String.join(" ", words.subList(0, length));
      Set<String> known = beginnings(length);
      if (known.contains(typed)) {
        return "see pd-ctl help " + words.getFirst();
      }
      String meant = Nearest.to(typed, known);
      if (meant != null) {
        return "did you mean " + meant + "?";
      }
    }
    return "see pd-ctl help";
  }

  /** Returns the first {@code length} words of each subcommand that has at least that many. */
  private Set<String> beginnings(int length) {
    return verbs.keySet().stream()
        .map(words -> List.of(words.split(" ")))
        .filter(words -> words.size() >= length)
        .map(words -> String.join(" ", words.subList(0, length)))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private @Nullable Verb find(List<String> words) {
    return verbs.get(String.join(" ", words));
  }

  /**
   * Returns the help for the subcommands that begin with {@code first}, or for all if none does.
   */
  String help(String first) {
    List<Verb> wanted =
        verbs.values().stream()
            .filter(verb -> verb.words().equals(first) || verb.words().startsWith(first + " "))
            .toList();
    StringBuilder text = new StringBuilder();
    for (Verb verb : wanted.isEmpty() ? verbs.values() : wanted) {
      text.append(Texts.format("  %-70s %s%n", verb.usage(), verb.help()));
    }
    return text.toString().stripTrailing();
  }
}
