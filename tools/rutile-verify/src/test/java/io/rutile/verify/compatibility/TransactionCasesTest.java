package io.rutile.verify.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.txn.golden.GoldenScripts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that {@code transaction-cases.md} lists every case of the specification, and that the
 * tests that it cites exist.
 */
class TransactionCasesTest {
  private static final Path ROOT = Path.of("../..");
  private static final Path PAGE = Path.of("src/test/resources/transaction-cases.md");
  private static final Pattern ROW = Pattern.compile("\\| ([A-Z]\\d+[a-z]?) \\|.*\\| (.+) \\|");
  private static final Pattern CITATION = Pattern.compile("`([^`]+)`");
  private static final Pattern TEST = Pattern.compile("(\\w+)\\.(\\w+)");
  private static final String NOT_APPLICABLE = "not there: ";

  @Test
  void everyCaseIsListedOnce() throws IOException {
    List<String> expected = new ArrayList<>();
    addNumberedCases(expected, "S", 16);
    addNumberedCases(expected, "W", 12);
    expected.addAll(List.of("W13a", "W13b", "W13c", "W13d", "W13e"));
    IntStream.rangeClosed(14, 17).forEach(row -> expected.add("W" + row));
    addNumberedCases(expected, "I", 9);
    addNumberedCases(expected, "E", 10);
    addNumberedCases(expected, "T", 33);
    addNumberedCases(expected, "P", 14);
    List<String> listed = Files.readAllLines(PAGE).stream().flatMap(this::cases).toList();
    assertThat(listed).containsExactlyElementsOf(expected);
  }

  private static void addNumberedCases(List<String> cases, String letter, int last) {
    IntStream.rangeClosed(1, last).forEach(number -> cases.add(letter + number));
  }

  private Stream<String> cases(String line) {
    Matcher row = ROW.matcher(line);
    return row.matches() ? Stream.of(row.group(1)) : Stream.empty();
  }

  @Test
  void everyCitedTestExists() throws IOException {
    Map<String, String> sources = testSources();
    List<String> missing = new ArrayList<>();
    for (String line : Files.readAllLines(PAGE)) {
      Matcher row = ROW.matcher(line);
      if (!row.matches() || row.group(2).startsWith(NOT_APPLICABLE)) {
        continue;
      }
      List<String> citations =
          CITATION.matcher(row.group(2)).results().map(r -> r.group(1)).toList();
      if (citations.isEmpty()) {
        missing.add(row.group(1) + " cites no test");
      }
      citations.stream()
          .filter(citation -> !exists(citation, sources))
          .forEach(citation -> missing.add(row.group(1) + ": " + citation));
    }
    assertThat(missing).isEmpty();
  }

  private static boolean exists(String citation, Map<String, String> sources) {
    int script = citation.indexOf(".txt: ");
    if (script >= 0) {
      return GoldenScripts.read(citation.substring(0, script + 4))
          .contains("## " + citation.substring(script + 6));
    }
    Matcher test = TEST.matcher(citation);
    return test.matches()
        && sources.getOrDefault(test.group(1), "").contains(" " + test.group(2) + "(");
  }

  /** The test classes of all modules, by simple name. */
  private static Map<String, String> testSources() throws IOException {
    Map<String, String> sources = new TreeMap<>();
    try (Stream<Path> modules = Files.walk(ROOT, 2)) {
      for (Path tests :
          modules
              .map(module -> module.resolve("src/test/java"))
              .filter(Files::isDirectory)
              .toList()) {
        try (Stream<Path> files = Files.walk(tests)) {
          for (Path file : files.filter(path -> path.toString().endsWith(".java")).toList()) {
            String name = file.getFileName().toString();
            sources.put(name.substring(0, name.length() - 5), Files.readString(file));
          }
        }
      }
    }
    return sources;
  }
}
