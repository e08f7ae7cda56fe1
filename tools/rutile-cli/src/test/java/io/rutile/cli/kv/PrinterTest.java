package io.rutile.cli.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.cli.tikvctl.KeyText;
import io.rutile.client.Bytes;
import io.rutile.client.Tuple;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class PrinterTest {
  /** An ANSI escape, DEL, a C1 control, a bidirectional override, separators, and an astral tag. */
  private static final String HOSTILE =
      "\u001b[2J\u007f\u009b\u202e\u2028\t\r\n\"\\ Zoë 日本 😀" + Character.toString(0xE0041);

  private static final String VERY_LONG = "x".repeat(200_000);

  private static String line(Printer.Format format, Bytes key) throws IOException {
    StringWriter out = new StringWriter();
    new Printer(format, out).bytes("key", key).endLine();
    assertThat(out.toString()).endsWith("\n");
    return out.toString().substring(0, out.toString().length() - 1);
  }

  private static Bytes parse(Printer.Format format, String line) {
    return switch (format) {
      case ESCAPED -> Bytes.of(KeyText.unescape(line));
      case HEX -> Bytes.fromHex(line);
      case TUPLE -> TupleText.parse(line);
      case JSON -> {
        JsonNode json = JsonMapper.shared().readTree(line);
        yield json.has("key")
            ? Bytes.of(json.get("key").asString())
            : Bytes.fromHex(json.get("key_hex").asString());
      }
    };
  }

  @ParameterizedTest
  @EnumSource
  void outputHasNoControlCharactersAndLosesNothing(Printer.Format format) throws IOException {
    Random random = new Random(1);
    for (int i = 0; i < 500; i++) {
      byte[] noise = new byte[random.nextInt(4)];
      random.nextBytes(noise);
      Bytes key = Bytes.of(HOSTILE).concat(Bytes.of(noise));

      String line = line(format, key);

      assertThat(line).doesNotContainPattern("[\\p{C}\\p{Zl}\\p{Zp}]");
      assertThat(parse(format, line)).isEqualTo(key);
    }
  }

  @Test
  void tuplesAreReadBackAsTheyArePrinted() throws IOException {
    Tuple tuple =
        Tuple.of(
            HOSTILE,
            Bytes.of(HOSTILE),
            null,
            -7,
            BigInteger.TEN.pow(30),
            1e-9,
            -0.0f,
            Double.NaN,
            Float.NEGATIVE_INFINITY,
            true,
            new UUID(1, -1),
            Tuple.of(Tuple.of(), null));

    assertThat(line(Printer.Format.TUPLE, tuple.pack())).isEqualTo(tuple.toString());
    assertThat(TupleText.parse(tuple.toString())).isEqualTo(tuple.pack());
    assertThat(TupleText.parse("( 'a' ,1,)")).isEqualTo(Tuple.of("a", 1).pack());
    assertThat(line(Printer.Format.TUPLE, Bytes.of("(1)"))).isEqualTo("\\x281)");
    assertThat(TupleText.formatValue(Bytes.of("&"))).isEqualTo("&");
    assertThat(TupleText.formatValue(Bytes.ofLong(0))).isEqualTo("\\x00".repeat(8));
    assertThat(TupleText.formatValue(Tuple.of(VERY_LONG).pack()))
        .contains(VERY_LONG)
        .startsWith("(");
  }

  @Test
  void printableTextStaysReadable() throws IOException {
    assertThat(line(Printer.Format.ESCAPED, Bytes.of("Zoë 日本"))).isEqualTo("Zoë 日本");
    assertThat(line(Printer.Format.JSON, Bytes.of("\"日本\""))).isEqualTo("{\"key\":\"\\\"日本\\\"\"}");
  }
}
