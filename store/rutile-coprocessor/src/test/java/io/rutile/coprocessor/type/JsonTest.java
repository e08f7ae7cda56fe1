package io.rutile.coprocessor.type;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.RutileException;
import io.rutile.base.testing.Seeds;
import io.rutile.coprocessor.eval.EvalException;
import java.util.HexFormat;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonTest {
  private static Json parse(String text) {
    return Json.parse(text.getBytes(UTF_8));
  }

  private static String hex(Json json) {
    return HexFormat.of().formatHex(json.toBytes());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "null | null | 0400",
        "true | true | 0401",
        "1 | 1 | 090100000000000000",
        "-0 | -0.0 | 0b0000000000000080",
        "9223372036854775806 | 9223372036854775806 | 09feffffffffffff7f",
        "9223372036854775807 | 9223372036854775807 | 0affffffffffffff7f",
        "-9223372036854775808 | -9223372036854775808 | 090000000000000080",
        "18446744073709551616 | 1.8446744073709552e19 | 0b000000000000f043",
        "1e2 | 100.0 | 0b0000000000005940",
        "\"a\\u4e2d\\n\" | \"a中\\n\" | 0c0561e4b8ad0a",
        "\"\\ud83d\\ude00\" | \"😀\" | 0c04f09f9880",
        "[] | [] | 030000000008000000",
        "{\"a\":2,\"a\":1} | {\"a\": 1}"
            + "| 01010000001c0000001300000001000914000000610100000000000000",
        "{\"b\":1,\"a\":[true,null]} | {\"a\": [true, null], \"b\": 1}"
            + "| 01020000003a0000001e00000001001f0000000100032000000009320000006162"
            + "0200000012000000040100000004000000000100000000000000",
      })
  void readsAndPrints(String text, String printed, String binary) {
    Json json = parse(text);
    assertEquals(printed, json.toString());
    assertEquals(binary, hex(json));
    assertEquals(printed, document(HexFormat.of().parseHex(binary)).toString());
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '`',
      delimiter = '|',
      value = {
        "``",
        "nul",
        "[1, 2",
        "[1,]",
        "{",
        "{\"a\"}",
        "{\"a\":1,}",
        "01",
        "1.",
        "-",
        "1e",
        "1e400",
        "\"\\x\"",
        "\"\\ud83d\"",
        "\"\\udc00\"",
        "\"\\u12\"",
        "1 2",
        "{1:2}",
        "NaN"
      })
  void rejectsInvalidJson(String text) {
    assertThrows(EvalException.class, () -> parse(text));
  }

  @Test
  void rejectsDeeplyNestedText() {
    parse("[".repeat(127) + "]".repeat(127));
    assertThrows(EvalException.class, () -> parse("[".repeat(128) + "]".repeat(128)));
    assertThrows(EvalException.class, () -> parse("[".repeat(1_000_000)));
  }

  @ParameterizedTest
  @CsvSource({
    "1e16, 1e16",
    "1e15, 1000000000000000.0",
    "0.00001, 0.00001",
    "0.000001, 1e-6",
    "123.456, 123.456",
    "-1.5e300, -1.5e300",
    "4.9e-324, 5e-324",
    "9.9e-324, 1e-323",
    "1.7976931348623157e308, 1.7976931348623157e308",
  })
  void printsShortestRoundTripNumbers(double number, String printed) {
    assertEquals(printed, Json.of(number).toString());
  }

  @Test
  void ordersTypesThenValues() {
    String[] ascending = {
      "null",
      "-1",
      "0",
      "0.5",
      "1",
      "18446744073709551615",
      "\"\"",
      "\"a\"",
      "\"b\"",
      "{}",
      "[]",
      "[1]",
      "[1, 2]",
      "[2]",
      "false",
      "true"
    };
    for (int i = 0; i < ascending.length; i++) {
      for (int j = 0; j < ascending.length; j++) {
        assertEquals(
            Integer.compare(i, j),
            Integer.signum(parse(ascending[i]).compareTo(parse(ascending[j]))),
            ascending[i] + " and " + ascending[j]);
      }
    }
    assertEquals(0, parse("1").compareTo(parse("1.0")));
  }

  @Test
  void readsTimes() {
    assertEquals("\"-12:34:56.000000\"", Json.ofDuration(-45_296_000_000_000L, 0).toString());
    byte[] datetime = HexFormat.of().parseHex("0f1c0000411042441f");
    assertEquals("\"2001-01-01 01:01:01.000001\"", document(datetime).toString());
    byte[] date = HexFormat.of().parseHex("0e0e0000000042a00f");
    assertEquals("\"1000-01-01\"", document(date).toString());
    assertEquals("\"base64:type15:Af8=\"", Json.ofOpaque(15, new byte[] {1, -1}).toString());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "\"a\" | a",
        "\"a\\nb\" | `a\nb`",
        "\"\\u4e2d\" | 中",
        "[\"a\"] | [\"a\"]",
      })
  void unquotesAndUnescapes(String text, String unquoted) {
    assertEquals(unquoted, new String(JsonQuotes.unquote(text.getBytes(UTF_8)), UTF_8));
  }

  @Test
  void anUnknownEscapeIsValidInAPathButNotInAString() {
    byte[] text = "\"\\q\"".getBytes(UTF_8);
    assertEquals("q", new String(JsonQuotes.unescape(text, 1, text.length - 1), UTF_8));
    assertThrows(EvalException.class, () -> JsonQuotes.unquote(text));
  }

  /** Any bytes must quickly yield a value or a declared exception. */
  @Seeds(3)
  void survivesCorruptDocuments(long seed) {
    Random random = new Random(seed);
    byte[] document =
        parse("{\"a\": [1, \"x\", null, {\"b\": [true, 2.5]}], \"bb\": {\"c\": []}}").toBytes();
    for (int round = 0; round < 5_000; round++) {
      byte[] corrupt = document.clone();
      for (int i = random.nextInt(3); i >= 0; i--) {
        corrupt[random.nextInt(corrupt.length)] = (byte) random.nextInt();
      }
      try {
        Json json = document(corrupt);
        json.depth();
        json.compareTo(document(document));
        assertTrue(json.text().length < 1000);
      } catch (RutileException e) {
        // Corrupt input may throw this exception.
      }
    }
  }

  /** Both elements point to the same child. Nested, that encodes 2^100 elements in a few bytes. */
  @Test
  void rejectsOverlappingValues() {
    byte[] overlapping =
        HexFormat.of()
            .parseHex(
                "03" + "02000000" + "1a000000" + "0312000000" + "0312000000" + "0000000008000000");
    assertThrows(CorruptionException.class, () -> document(overlapping).text());
    assertArrayEquals(overlapping, document(overlapping).toBytes());
  }

  private static Json document(byte[] data) {
    return Json.of(data, 0, data.length);
  }
}
