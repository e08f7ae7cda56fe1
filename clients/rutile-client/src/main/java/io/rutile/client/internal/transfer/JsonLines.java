package io.rutile.client.internal.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Utf8;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.MalformedJsonException;
import io.rutile.client.internal.route.Entry;
import io.rutile.client.internal.route.Escaped;
import io.rutile.client.internal.route.StrictUtf8;
import java.io.IOException;
import java.io.StringReader;
import java.util.HexFormat;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * An entry as one line of JSON: {@code {"key":"a","value_hex":"00ff"}}. Each field is text or, with
 * the suffix {@code _hex}, hexadecimal. Only printable UTF-8 is written as text, so a line is safe
 * for terminals and a key or value at most doubles in length.
 */
public final class JsonLines {
  private static final String EXAMPLE_LINE = "{\"key\":\"...\",\"value\":\"...\"}";
  private static final String HEX_SUFFIX = "_hex";
  private static final int MAX_QUOTED_NAME_LENGTH = 40;

  private JsonLines() {}

  /** Formats an entry as a line, including the line feed. */
  public static byte[] format(byte[] key, byte[] value) {
    StringBuilder line = new StringBuilder(key.length + value.length + EXAMPLE_LINE.length());
    appendField(line.append('{'), "key", key);
    appendField(line.append(','), "value", value);
    return line.append("}\n").toString().getBytes(UTF_8);
  }

  private static void appendField(StringBuilder line, String name, byte[] bytes) {
    int nameEnd = line.append('"').append(name).length();
    if (!Utf8.isWellFormed(bytes) || !appendText(line.append("\":\""), new String(bytes, UTF_8))) {
      line.setLength(nameEnd);
      line.append(HEX_SUFFIX).append("\":\"").append(HexFormat.of().formatHex(bytes));
    }
    line.append('"');
  }

  /** Appends text with JSON escapes. Stops and returns false at the first unprintable character. */
  private static boolean appendText(StringBuilder line, String text) {
    int copied = 0;
    for (int i = 0; i < text.length(); ) {
      int c = text.codePointAt(i);
      int escape = c > '\\' ? -1 : "\"\\\n\r\t".indexOf(c);
      if (escape >= 0) {
        line.append(text, copied, i).append('\\').append("\"\\nrt".charAt(escape));
        copied = i + 1;
      } else if ((c < ' ' || c > '~') && !Escaped.isPrintable(c)) {
        return false;
      }
      i += Character.charCount(c);
    }
    line.append(text.substring(copied));
    return true;
  }

  /**
   * @throws IllegalArgumentException if the line is invalid; the message says why
   */
  public static Entry parse(String line) {
    byte[] key = null;
    byte[] value = null;
    try (JsonReader json = new JsonReader(new StringReader(line))) {
      json.setStrictness(Strictness.STRICT);
      if (json.peek() != JsonToken.BEGIN_OBJECT) {
        throw new IllegalArgumentException("expected one object per line, as in " + EXAMPLE_LINE);
      }
      json.beginObject();
      while (json.hasNext()) {
        String name = json.nextName();
        switch (name) {
          case "key", "key" + HEX_SUFFIX -> key = readField(json, name, key);
          case "value", "value" + HEX_SUFFIX -> value = readField(json, name, value);
          default -> throw unknownField(name);
        }
      }
      json.endObject();
      if (json.peek() != JsonToken.END_DOCUMENT) {
        throw new MalformedJsonException("more follows the object");
      }
    } catch (IOException e) {
      // Gson has no exception type for this.
      if (String.valueOf(e.getMessage()).startsWith("Unpaired surrogate")) {
        throw new IllegalArgumentException("a string is not valid Unicode", e);
      }
      throw new IllegalArgumentException(
          "incomplete or invalid JSON; expected one object per line, as in " + EXAMPLE_LINE, e);
    }
    if (key == null || value == null) {
      throw new IllegalArgumentException("\"" + (key == null ? "key" : "value") + "\" is missing");
    }
    return new Entry(key, value);
  }

  private static IllegalArgumentException unknownField(String name) {
    String shortened = name.substring(0, Math.min(name.length(), MAX_QUOTED_NAME_LENGTH));
    return new IllegalArgumentException(
        "unknown field \""
            + Escaped.of(shortened.getBytes(UTF_8))
            + "\"; expected key or key_hex, and value or value_hex");
  }

  private static byte[] readField(JsonReader json, String name, byte @Nullable [] previousValue)
      throws IOException {
    if (previousValue != null) {
      throw new IllegalArgumentException("the " + name.replace(HEX_SUFFIX, "") + " is given twice");
    }
    if (json.peek() != JsonToken.STRING) {
      String actualType = json.peek().name().replace("BEGIN_", "").toLowerCase(Locale.ROOT);
      throw new IllegalArgumentException(
          "\"" + name + "\" must be a string, not a JSON " + actualType);
    }
    String text = json.nextString();
    try {
      return name.endsWith(HEX_SUFFIX) ? HexFormat.of().parseHex(text) : StrictUtf8.encode(text);
    } catch (IllegalArgumentException e) {
      String expected =
          name.endsWith(HEX_SUFFIX) ? "hexadecimal, two digits per byte" : "valid Unicode";
      throw new IllegalArgumentException("\"" + name + "\" is not " + expected, e);
    }
  }
}
