package io.rutile.verify.trace;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The steps of one run, as TLA+ values. A step is a record whose {@code op} field names the action.
 *
 * <p>TLC's integers have 32 bits, and the specifications only compare timestamps, so a {@link Time}
 * is written as its rank among all timestamps of the run.
 */
public final class Trace {
  /** A timestamp or other large number for which only the order matters. Zero is written as 0. */
  public record Time(long value) {}

  private final List<Map<String, Object>> steps = new ArrayList<>();

  /**
   * Adds a step.
   *
   * @param fields alternating names and values. A value is a number, string, boolean or {@link
   *     Time}, or a collection of those, which becomes a set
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

  /** The whole run as a sequence of records, one per line. */
  public String toTla() {
    Map<Long, Integer> ranks = ranks();
    return steps.stream()
        .map(step -> text(step, ranks))
        .collect(Collectors.joining(",\n  ", "<<\n  ", " >>"));
  }

  /** Formats the step with the given 1-based number, for a failure message. */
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
      case Boolean flag -> flag ? "TRUE" : "FALSE";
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
