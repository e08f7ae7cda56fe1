package io.rutile.client.internal.route;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.util.HexFormat;

/** Escapes bytes as text that is unambiguous and safe to print. */
public final class Escaped {
  private static final HexFormat HEX = HexFormat.of().withPrefix("\\x");

  private Escaped() {}

  /** Keeps printable UTF-8, doubles a backslash, and turns any other byte into {@code \xNN}. */
  public static String of(byte[] bytes) {
    StringBuilder text = new StringBuilder(bytes.length);
    CharsetDecoder decoder = UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer valid = CharBuffer.allocate(bytes.length);
    while (in.hasRemaining()) {
      CoderResult result = decoder.decode(in, valid.clear(), true);
      valid.flip().codePoints().forEach(codePoint -> append(text, codePoint));
      if (result.isError()) {
        HEX.formatHex(text, new byte[] {in.get()});
      }
    }
    return text.toString();
  }

  private static void append(StringBuilder text, int codePoint) {
    if (codePoint == '\\') {
      text.append("\\\\");
    } else if (isPrintable(codePoint)) {
      text.appendCodePoint(codePoint);
    } else {
      HEX.formatHex(text, Character.toString(codePoint).getBytes(UTF_8));
    }
  }

  /** Returns whether a terminal displays the character without side effects. */
  public static boolean isPrintable(int codePoint) {
    return switch (Character.getType(codePoint)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.UNASSIGNED,
          Character.PRIVATE_USE,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          false;
      default -> true;
    };
  }
}
