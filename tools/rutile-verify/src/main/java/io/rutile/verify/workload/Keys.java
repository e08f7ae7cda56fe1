package io.rutile.verify.workload;

import java.nio.charset.StandardCharsets;
import java.util.List;

/** Workload keys, which span the four regions that {@link #SPLITS} creates. */
public final class Keys {
  /** The first letters of keys, one for each region. */
  private static final String LETTERS = "bhpw";

  /** The split keys, as raw keys. */
  public static final List<byte[]> SPLITS = List.of(bytes("f"), bytes("m"), bytes("t"));

  private Keys() {}

  /** The key with this name and number. Consecutive numbers are in different regions. */
  public static byte[] key(String name, int number) {
    return bytes(LETTERS.charAt(number % LETTERS.length()) + "/" + name + "/" + number);
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
