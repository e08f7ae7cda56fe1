package io.rutile.cli.tikvctl;

import io.rutile.base.text.Texts;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * The escaped notation of keys and values in tikv-ctl: printable ASCII as is, {@code \n \r \t \"
 * \\}, and three octal digits for any other byte. Input may also contain Go's other escapes, such
 * as {@code \xHH}, and unescaped bytes.
 */
public final class KeyText {
  private KeyText() {}

  static String escape(byte[] bytes) {
    StringBuilder text = new StringBuilder();
    for (byte b : bytes) {
      switch (b) {
        case '\n' -> text.append("\\n");
        case '\r' -> text.append("\\r");
        case '\t' -> text.append("\\t");
        case '"' -> text.append("\\\"");
        case '\\' -> text.append("\\\\");
        default -> {
          if (b >= 0x20 && b < 0x7F) {
            text.append((char) b);
          } else {
            text.append(Texts.format("\\%03o", b & 0xFF));
          }
        }
      }
    }
    return text.toString();
  }

  /**
   * @throws TikvCtlException if the text is not valid hexadecimal
   */
  public static byte[] ofHex(String hex) {
    try {
      return HexFormat.of().parseHex(hex);
    } catch (IllegalArgumentException e) {
      throw new TikvCtlException(hex + " is not valid hexadecimal: " + e.getMessage());
    }
  }

  /**
   * @throws TikvCtlException if an escape sequence is invalid
   */
  public static byte[] unescape(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    ByteArrayOutputStream out = new ByteArrayOutputStream(bytes.length);
    int position = 0;
    while (position < bytes.length) {
      byte b = bytes[position++];
      if (b != '\\') {
        out.write(b);
        continue;
      }
      char kind = position < bytes.length ? (char) bytes[position++] : ' ';
      switch (kind) {
        case 'a' -> out.write(0x07);
        case 'b' -> out.write('\b');
        case 'f' -> out.write('\f');
        case 'v' -> out.write(0x0B);
        case 'n' -> out.write('\n');
        case 'r' -> out.write('\r');
        case 't' -> out.write('\t');
        case '"', '\'', '\\' -> out.write(kind);
        case 'x' -> {
          out.write(parseEscapedByte(text, bytes, position, 2, 16));
          position += 2;
        }
        default -> {
          out.write(parseEscapedByte(text, bytes, position - 1, 3, 8));
          position += 2;
        }
      }
    }
    return out.toByteArray();
  }

  private static int parseEscapedByte(String text, byte[] bytes, int from, int digits, int radix) {
    int value = 0;
    for (int i = from; i < from + digits; i++) {
      int digit = i < bytes.length ? Character.digit((char) bytes[i], radix) : -1;
      if (digit < 0) {
        throw new TikvCtlException("\"" + text + "\" contains an invalid escape sequence");
      }
      value = value * radix + digit;
    }
    if (value > 0xFF) {
      throw new TikvCtlException("\"" + text + "\" contains an octal escape greater than \\377");
    }
    return value;
  }
}
