package io.rutile.coprocessor.type;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.rutile.coprocessor.eval.EvalException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class JsonPathTest {
  private static final Json DOCUMENT =
      parse("{\"a\": [1, [2, 3], {\"b\": 4}], \"b\": {\"a\": 5, \"k k\": 6}, \"中\": 7}");

  private static Json parse(String text) {
    return Json.parse(text.getBytes(UTF_8));
  }

  private static JsonPath path(String text) {
    return JsonPath.compile(text.getBytes(UTF_8));
  }

  private static String extract(Json document, String... paths) {
    List<JsonPath> compiled = Arrays.stream(paths).map(JsonPathTest::path).toList();
    return String.valueOf(JsonPath.extract(document, compiled));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "$.a[0] | 1",
        "$.a[last] | {\"b\": 4}",
        "$.a[last - 1][1] | 3",
        "$.a[1 to last] | [[2, 3], {\"b\": 4}]",
        "$.a[0 to 100] | [1, [2, 3], {\"b\": 4}]",
        "$.a[5] | null",
        "$.a[last-5] | null",
        "$.a[*] | [1, [2, 3], {\"b\": 4}]",
        "$.b.* | [5, 6]",
        " $ .b . \"k k\" | 6",
        "$.b.\"\\u0061\" | 5",
        "$.中 | 7",
        "$**.b | [{\"a\": 5, \"k k\": 6}, 4]",
        // A non-array acts as a one-element array, except for the wildcard.
        "$.b[0].a[0] | 5",
        "$.b[0 to 3].a | [5]",
        "$.b[last] | null",
        "$.b[*] | null",
        // Each value is reached many times, but selected once.
        "$**[0]**[0].a | [[1, [2, 3], {\"b\": 4}], 5]",
      })
  void findsValues(String path, String expected) {
    assertEquals(expected, extract(DOCUMENT, path));
  }

  @Test
  void joinsSeveralPaths() {
    assertEquals("[1, 1]", extract(DOCUMENT, "$.a[0]", "$.a[0]"));
    assertEquals("[7]", extract(DOCUMENT, "$.x", "$.中"));
    assertEquals("null", extract(parse("[]"), "$[0 to 1]"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "a",
        "$$",
        "$ ",
        "$.",
        "$.1",
        "$.\"\"",
        "$.\"a",
        "$.a b",
        "$.a-b",
        "$[",
        "$[a]",
        "$[-1]",
        "$[1 to 0]",
        "$[last to last-1]x",
        "$[last-1 to last-2]",
        "$[last+1]",
        "$[4294967296]",
        "$[0to 1]",
        "$*",
        "$**",
        "$.a**",
        "$.\"\\ud83d\""
      })
  void rejectsInvalidPaths(String path) {
    assertThrows(EvalException.class, () -> path(path));
  }

  /** Without deduplication, each leg would multiply the number of matches. */
  @Test
  void repeatedWildcardsDoNotBlowUp() {
    Json deep = parse("[".repeat(100) + "{\"a\": 1}" + "]".repeat(100));
    JsonPath path = path("$" + "**[0]".repeat(1000) + ".a");
    assertTimeoutPreemptively(
        Duration.ofSeconds(20), () -> assertEquals(1, path.select(deep).size()));
  }
}
