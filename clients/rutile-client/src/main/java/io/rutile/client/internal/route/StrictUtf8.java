package io.rutile.client.internal.route;

import static java.nio.charset.StandardCharsets.UTF_8;

/** UTF-8 encoding that rejects malformed strings instead of replacing characters. */
public final class StrictUtf8 {
  private StrictUtf8() {}

  /**
   * @throws IllegalArgumentException for an unpaired surrogate, which the JDK turns into a '?'
   */
  public static byte[] encode(String text) {
    byte[] bytes = text.getBytes(UTF_8);
    if (!text.equals(new String(bytes, UTF_8))) {
      throw new IllegalArgumentException("a string has an unpaired surrogate");
    }
    return bytes;
  }
}
