package io.rutile.coprocessor.type;

import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.eval.EvalException;
import java.nio.charset.StandardCharsets;

/** JSON_QUOTE and JSON_UNQUOTE. */
public final class JsonQuotes {
  private JsonQuotes() {}

  /** Quotes the text. Control characters without a one-letter escape are left unchanged. */
  public static byte[] quote(byte[] text) {
    ByteWriter out = new ByteWriter(text.length + 16);
    out.writeByte('"');
    for (byte b : text) {
      int letter =
          switch (b) {
            case '"', '\\' -> b;
            case 0x07 -> 'a';
            case '\b' -> 'b';
            case '\t' -> 't';
            case '\n' -> 'n';
            case 0x0B -> 'v';
            case '\f' -> 'f';
            case '\r' -> 'r';
            default -> 0;
          };
      if (letter == 0) {
        out.writeByte(b);
      } else {
        out.writeByte('\\').writeByte(letter);
      }
    }
    return out.writeByte('"').toByteArray();
  }

  /** Unquotes the text if it is quoted, in which case it must be a valid JSON string. */
  public static byte[] unquote(byte[] text) {
    Json.requireUtf8(text);
    int last = text.length - 1;
    if (last < 1 || text[0] != '"' || text[last] != '"') {
      return text;
    }
    Json.parse(text);
    return unescape(text, 1, last);
  }

  /**
   * Resolves escape sequences in UTF-8. As in TiKV, an escaped surrogate is rejected even as part
   * of a valid pair. An unknown escape yields the escaped character.
   */
  static byte[] unescape(byte[] text, int from, int to) {
    ByteWriter out = new ByteWriter(to - from);
    for (int pos = from; pos < to; pos++) {
      if (text[pos] != '\\') {
        out.writeByte(text[pos]);
        continue;
      }
      if (++pos == to) {
        throw new EvalException(EvalException.UNKNOWN, "Incomplete escaped sequence");
      }
      switch (text[pos]) {
        case 'b' -> out.writeByte('\b');
        case 'f' -> out.writeByte('\f');
        case 'n' -> out.writeByte('\n');
        case 'r' -> out.writeByte('\r');
        case 't' -> out.writeByte('\t');
        case 'u' -> {
          Utf8.write(out, character(text, pos + 1, to));
          pos += 4;
        }
        default -> out.writeByte(text[pos]);
      }
    }
    return out.toByteArray();
  }

  private static int character(byte[] text, int from, int to) {
    if (to - from >= 4) {
      String digits = new String(text, from, 4, StandardCharsets.ISO_8859_1);
      try {
        int character = Integer.parseUnsignedInt(digits, 16);
        if (character < Character.MIN_SURROGATE || character > Character.MAX_SURROGATE) {
          return character;
        }
      } catch (NumberFormatException e) {
        // Rejected below.
      }
    }
    throw new EvalException(EvalException.UNKNOWN, "Invalid unicode escape sequence");
  }
}
