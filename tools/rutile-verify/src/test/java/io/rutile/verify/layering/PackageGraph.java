package io.rutile.verify.layering;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** A package dependency graph that records the classes behind each edge. Not thread-safe. */
final class PackageGraph {
  private static final int CLASSES_SHOWN = 5;

  /** The class dependencies, by source and target package. */
  private final Map<String, Map<String, Set<String>>> uses = new TreeMap<>();

  void add(String fromPackage, String fromClass, String toPackage, String toClass) {
    if (!fromPackage.equals(toPackage)) {
      uses.computeIfAbsent(fromPackage, p -> new TreeMap<>())
          .computeIfAbsent(toPackage, p -> new TreeSet<>())
          .add(fromClass + " uses " + toClass);
    }
  }

  /** Describes the shortest cycle through each package that is part of one. */
  Set<String> cycles() {
    Map<Set<String>, String> found = new HashMap<>();
    for (String start : uses.keySet()) {
      Map<String, String> cameFrom = pathsFrom(start);
      if (cameFrom.containsKey(start)) {
        Set<String> members = new TreeSet<>();
        String text = "";
        String at = start;
        do {
          String before = cameFrom.get(at);
          text = "\n  " + before + " -> " + at + ": " + classes(before, at) + text;
          members.add(at);
          at = before;
        } while (!at.equals(start));
        found.putIfAbsent(members, "package cycle" + text);
      }
    }
    return new TreeSet<>(found.values());
  }

  /** Maps each reachable package to its predecessor on a shortest path. */
  private Map<String, String> pathsFrom(String start) {
    Map<String, String> cameFrom = new HashMap<>();
    Queue<String> open = new ArrayDeque<>();
    open.add(start);
    while (!open.isEmpty()) {
      String at = open.remove();
      for (String next : uses.getOrDefault(at, Map.of()).keySet()) {
        if (cameFrom.putIfAbsent(next, at) == null && !next.equals(start)) {
          open.add(next);
        }
      }
    }
    return cameFrom;
  }

  private String classes(String from, String to) {
    Set<String> all = uses.get(from).get(to);
    String shown = String.join(", ", all.stream().limit(CLASSES_SHOWN).toList());
    return all.size() > CLASSES_SHOWN
        ? shown + " and " + (all.size() - CLASSES_SHOWN) + " more"
        : shown;
  }
}
