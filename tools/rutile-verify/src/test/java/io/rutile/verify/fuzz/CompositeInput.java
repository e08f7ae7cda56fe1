package io.rutile.verify.fuzz;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;

/** Packs several byte strings into one input. All but the last have a two-byte length prefix. */
final class CompositeInput {
  private CompositeInput() {}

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
    int offset = 0;
    for (int i = 0; i < count - 1; i++) {
      int length = 0;
      if (input.length - offset >= 2) {
        length = (input[offset] & 0xFF) << 8 | (input[offset + 1] & 0xFF);
        offset += 2;
      }
      int end = Math.min(input.length, offset + length);
      parts[i] = Arrays.copyOfRange(input, offset, end);
      offset = end;
    }
    parts[count - 1] = Arrays.copyOfRange(input, offset, input.length);
    return parts;
  }
}
