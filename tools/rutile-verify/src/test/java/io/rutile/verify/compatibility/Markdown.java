package io.rutile.verify.compatibility;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the generators of the reference pages share. */
final class Markdown {
  private Markdown() {}

  static String row(String... cells) {
    return Stream.of(cells)
        .map(cell -> cell.replace("|", "\\|"))
        .collect(Collectors.joining(" | ", "| ", " |\n"));
  }

  /** The names as code, separated by commas. */
  static String code(Stream<String> names) {
    return names.collect(Collectors.joining("`, `", "`", "`"));
  }

  /** Groups the items that have equal keys, in order of first appearance. */
  static <T> Collection<List<T>> groups(Collection<T> items, Function<T, Object> key) {
    return items.stream()
        .collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()))
        .values();
  }
}
