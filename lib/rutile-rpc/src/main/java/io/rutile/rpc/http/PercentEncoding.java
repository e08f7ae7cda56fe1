package io.rutile.rpc.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.HexFormat;

/** Encodes binary keys in URLs like Go's {@code url.QueryEscape}, where a plus sign is a space. */
public final class PercentEncoding {
  private static final String ILLEGAL_IN_URI = "\"<>[\\]^`{|}";

  private PercentEncoding() {}

  public static String encode(byte[] bytes) {
    return URLEncoder.encode(new String(bytes, ISO_8859_1), ISO_8859_1);
  }

  /**
   * Decodes a key. Unescaped characters stand for their UTF-8 bytes.
   *
   * @throws HttpException with status 400 for a malformed escape
   */
  public static byte[] decode(String text) {
    try {
      return URLDecoder.decode(new String(text.getBytes(UTF_8), ISO_8859_1), ISO_8859_1)
          .getBytes(ISO_8859_1);
    } catch (IllegalArgumentException e) {
      throw new HttpException(400, "invalid percent-encoding: " + text);
    }
  }

  /**
   * Escapes the bytes that a client such as curl left unescaped in a request target, so that the
   * target keeps its meaning when it is decoded or forwarded.
   *
   * @param target the request target, with one character per byte
   */
  static String normalize(String target) {
    StringBuilder escaped = new StringBuilder(target.length());
    for (int i = 0; i < target.length(); i++) {
      char c = target.charAt(i);
      if (c <= ' ' || c >= 0x7F || ILLEGAL_IN_URI.indexOf(c) >= 0) {
        escaped.append('%').append(HexFormat.of().toHexDigits((byte) c));
      } else {
        escaped.append(c);
      }
    }
    return escaped.toString();
  }
}
