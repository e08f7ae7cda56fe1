package io.rutile.coprocessor.type;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.rutile.coprocessor.eval.EvalException;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonEditsTest {
  private static Json parse(String text) {
    return Json.parse(text.getBytes(UTF_8));
  }

  private static JsonPath path(String text) {
    return JsonPath.compile(text.getBytes(UTF_8));
  }

  /** The result must have the same encoding as a document parsed from the expected text. */
  private static void assertJson(String expected, Json actual) {
    assertEquals(expected, actual.toString());
    assertArrayEquals(parse(expected).toBytes(), actual.toBytes());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"a\": [1, null]} | $.a[0] | {\"a\": [\"x\", null]} | {\"a\": [1, null]}",
        "{\"a\": [1, null]} | $.a[1] | {\"a\": [1, \"x\"]} | {\"a\": [1, null]}",
        "{\"a\": [1]} | $.a[7] | {\"a\": [1, \"x\"]} | {\"a\": [1, \"x\"]}",
        "{\"a\": [1]} | $.a[last-7] | {\"a\": [1, \"x\"]} | {\"a\": [1, \"x\"]}",
        "{\"b\": 1} | $.a | {\"a\": \"x\", \"b\": 1} | {\"a\": \"x\", \"b\": 1}",
        "{\"b\": 1} | $.b[1] | {\"b\": [1, \"x\"]} | {\"b\": [1, \"x\"]}",
        "{\"b\": 1} | $.b.c | {\"b\": 1} | {\"b\": 1}",
        "{\"b\": 1} | $.a.c | {\"b\": 1} | {\"b\": 1}",
        "1 | $ | \"x\" | 1",
        "1 | $[0] | \"x\" | 1",
      })
  void writes(String document, String path, String set, String inserted) {
    Json old = parse(document);
    Json value = parse("\"x\"");
    assertJson(set, JsonEdits.write(old, path(path), value, JsonEdits.Mode.SET));
    assertJson(inserted, JsonEdits.write(old, path(path), value, JsonEdits.Mode.INSERT));
    boolean exists = !path(path).select(old).isEmpty();
    Json replaced = JsonEdits.write(old, path(path), value, JsonEdits.Mode.REPLACE);
    assertJson(exists ? set : old.toString(), replaced);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "[1, [2, 3], 4] | $[1][0] | [1, [3], 4]",
        "[1, [2, 3], 4] | $[last] | [1, [2, 3]]",
        "{\"a\": {\"b\": true}} | $.a.b | {\"a\": {}}",
        "{\"a\": 1} | $.a[0] | {\"a\": 1}",
        "{\"a\": 1} | $.b | {\"a\": 1}",
      })
  void removes(String document, String path, String expected) {
    assertJson(expected, JsonEdits.remove(parse(document), path(path)));
  }

  @Test
  void editsRequireASinglePath() {
    assertThrows(EvalException.class, () -> JsonEdits.checkSingle(path("$[*]")));
    assertThrows(EvalException.class, () -> JsonEdits.checkSingle(path("$[0 to 1]")));
    assertThrows(EvalException.class, () -> JsonEdits.checkRemovable(path("$")));
  }

  private static List<Json> parseAll(String... texts) {
    return Arrays.stream(texts).map(JsonEditsTest::parse).toList();
  }

  @Test
  void merges() {
    assertJson("[1, 2]", JsonEdits.merge(parseAll("1", "2")));
    assertJson("[1, 2, 3]", JsonEdits.merge(parseAll("[1, 2]", "3")));
    assertJson("[{}]", JsonEdits.merge(parseAll("[]", "{}")));
    assertJson(
        "{\"a\": [1, 2], \"b\": 3}", JsonEdits.merge(parseAll("{\"a\":1}", "{\"a\":2,\"b\":3}")));
    assertJson(
        "[{\"a\": 1, \"b\": 2}, 3, {\"a\": 4}]",
        JsonEdits.merge(parseAll("{\"a\":1}", "{\"b\":2}", "3", "{\"a\":4}")));
  }

  @Test
  void mergesPatches() {
    assertJson("2", JsonEdits.mergePatch(parse("{}"), parse("2")));
    assertJson("{\"a\": {}}", JsonEdits.mergePatch(parse("1"), parse("{\"a\":{\"b\":null}}")));
    assertJson(
        "{\"b\": {\"c\": 3, \"d\": 2}}",
        JsonEdits.mergePatch(
            parse("{\"a\":1,\"b\":{\"c\":1,\"d\":2}}"), parse("{\"a\":null,\"b\":{\"c\":3}}")));
  }

  @Test
  void searches() {
    assertEquals(true, JsonSearch.contains(parse("[1,[2,3]]"), parse("[2]")));
    assertEquals(true, JsonSearch.contains(parse("{\"a\":[1,2]}"), parse("{\"a\":[2]}")));
    assertEquals(false, JsonSearch.contains(parse("1"), parse("[1]")));
    assertEquals(false, JsonSearch.isMemberOf(parse("[2]"), parse("[1,[2,3]]")));
    assertEquals(true, JsonSearch.isMemberOf(parse("[2,3]"), parse("[1,[2,3]]")));
    assertJson("[\"a\", \"b\"]", JsonSearch.keys(parse("{\"b\":1,\"a\":2}")));
  }
}
