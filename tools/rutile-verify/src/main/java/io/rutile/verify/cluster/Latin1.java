package io.rutile.verify.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import java.util.Collection;
import java.util.List;

/**
 * Converts between bytes and Latin-1 strings. Simulated clients keep keys and values in such
 * strings, which sort in byte order.
 */
final class Latin1 {
  private Latin1() {}

  static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }

  static ByteString toByteString(String text) {
    return ByteString.copyFrom(text, ISO_8859_1);
  }

  static List<ByteString> toByteString(Collection<String> texts) {
    return texts.stream().map(Latin1::toByteString).toList();
  }

  static String text(ByteString bytes) {
    return bytes.toString(ISO_8859_1);
  }

  static String text(byte[] bytes) {
    return new String(bytes, ISO_8859_1);
  }
}
