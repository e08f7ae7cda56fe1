package io.rutile.cli.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.cli.tikvctl.KeyText;
import io.rutile.client.Bytes;
import java.io.IOException;
import java.io.StringWriter;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class PrinterTest {
  /** An ANSI escape, DEL, a C1 control, a bidirectional override, separators, and an astral tag. */
  private static final String HOSTILE =
      "\u001b[2J\u007f\u009b\u202e\u2028\t\r\n\"\\ Zoë 日本 😀" + Character.toString(0xE0041);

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
  void printableTextStaysReadable() throws IOException {
    assertThat(line(Printer.Format.ESCAPED, Bytes.of("Zoë 日本"))).isEqualTo("Zoë 日本");
    assertThat(line(Printer.Format.JSON, Bytes.of("\"日本\""))).isEqualTo("{\"key\":\"\\\"日本\\\"\"}");
  }
}
