package io.rutile.verify.trace;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The steps of one run, in order, as values of TLA+. A step is a record with a field {@code op}
 * that says what happened.
 *
 * <p>TLC counts in 32 bits, and the specifications only compare timestamps. So a {@link Time} is
 * written as its rank among all timestamps of the run.
 */
public final class Trace {
  /** A timestamp or another large number of which only the order counts; 0 stays 0. */
  public record Time(long value) {}

  private final List<Map<String, Object>> steps = new ArrayList<>();

  /**
   * Adds a step.
   *
   * @param fields names and values in turn: numbers, texts, booleans, {@link Time}s, and
   *     collections of those, which become sets
   */
  public void step(String op, Object... fields) {
    Map<String, Object> step = new LinkedHashMap<>();
    step.put("op", op);
    for (int i = 0; i < fields.length; i += 2) {
      step.put((String) fields[i], fields[i + 1]);
    }
    steps.add(step);
  }

  public int size() {
    return steps.size();
  }

  /** The whole run as a sequence of records, one a line. */
  public String toTla() {
    Map<Long, Integer> ranks = ranks();
    return steps.stream()
        .map(step -> text(step, ranks))
        .collect(Collectors.joining(",\n  ", "<<\n  ", " >>"));
  }

  /** One step in TLA+, counted from 1, for a person. */
  public String describe(int number) {
    return text(steps.get(number - 1), ranks());
  }

  private Map<Long, Integer> ranks() {
    TreeMap<Long, Integer> ranks = new TreeMap<>(Long::compareUnsigned);
    ranks.put(0L, 0);
    steps.forEach(step -> step.values().forEach(value -> collect(value, ranks)));
    int rank = 0;
    for (Map.Entry<Long, Integer> entry : ranks.entrySet()) {
      entry.setValue(rank++);
    }
    return ranks;
  }

  private static void collect(Object value, Map<Long, Integer> times) {
    if (value instanceof Time time) {
      times.put(time.value(), 0);
    } else if (value instanceof Collection<?> all) {
      all.forEach(element -> collect(element, times));
    }
  }

  private static String text(Object value, Map<Long, Integer> ranks) {
    return switch (value) {
      case Time time -> String.valueOf(ranks.get(time.value()));
      case Boolean truth -> truth ? "TRUE" : "FALSE";
      case Number number -> number.toString();
      case Map<?, ?> fields ->
          fields.entrySet().stream()
              .map(field -> field.getKey() + " |-> " + text(field.getValue(), ranks))
              .collect(Collectors.joining(", ", "[", "]"));
      case Collection<?> all ->
          all.stream()
              .map(element -> text(element, ranks))
              .collect(Collectors.joining(", ", "{", "}"));
      default -> '"' + value.toString() + '"';
    };
  }
}
