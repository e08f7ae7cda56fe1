package io.rutile.verify.fuzz;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;

/** Packs several byte strings into one input. All but the last have a two-byte length prefix. */
final class Parts {
  private Parts() {}

  static byte[] join(byte[]... parts) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (int i = 0; i < parts.length; i++) {
      if (i < parts.length - 1) {
        out.write(parts[i].length >>> 8);
        out.write(parts[i].length);
      }
      out.writeBytes(parts[i]);
    }
    return out.toByteArray();
  }

  /** Splits any input into exactly {@code count} parts; missing parts are empty. */
  static byte[][] split(byte[] input, int count) {
    byte[][] parts = new byte[count][];
    int at = 0;
    for (int i = 0; i < count - 1; i++) {
      int length = 0;
      if (input.length - at >= 2) {
        length = (input[at] & 0xFF) << 8 | (input[at + 1] & 0xFF);
        at += 2;
      }
      int end = Math.min(input.length, at + length);
      parts[i] = Arrays.copyOfRange(input, at, end);
      at = end;
    }
    parts[count - 1] = Arrays.copyOfRange(input, at, input.length);
    return parts;
  }
}
