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
  private static final int MAX_CLASSES_SHOWN = 5;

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
      Map<String, String> predecessors = pathsFrom(start);
      if (predecessors.containsKey(start)) {
        Set<String> members = new TreeSet<>();
        String text = "";
        String current = start;
        do {
          String previous = predecessors.get(current);
          text = "\n  " + previous + " -> " + current + ": " + classes(previous, current) + text;
          members.add(current);
          current = previous;
        } while (!current.equals(start));
        found.putIfAbsent(members, "package cycle" + text);
      }
    }
    return new TreeSet<>(found.values());
  }

  /** Maps each reachable package to its predecessor on a shortest path. */
  private Map<String, String> pathsFrom(String start) {
    Map<String, String> predecessors = new HashMap<>();
    Queue<String> queue = new ArrayDeque<>();
    queue.add(start);
    while (!queue.isEmpty()) {
      String current = queue.remove();
      for (String next : uses.getOrDefault(current, Map.of()).keySet()) {
        if (predecessors.putIfAbsent(next, current) == null && !next.equals(start)) {
          queue.add(next);
        }
      }
    }
    return predecessors;
  }

  private String classes(String from, String to) {
    Set<String> all = uses.get(from).get(to);
    String shown = String.join(", ", all.stream().limit(MAX_CLASSES_SHOWN).toList());
    return all.size() > MAX_CLASSES_SHOWN
        ? shown + " and " + (all.size() - MAX_CLASSES_SHOWN) + " more"
        : shown;
  }
}
