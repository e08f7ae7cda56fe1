package io.rutile.coprocessor.type;

import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.eval.EvalException;

/** Operates on UTF-8 bytes in place, without creating a {@link String}. */
public final class Utf8 {
  /** Returned by {@link #codePoint} for an invalid sequence. */
  public static final int INVALID = -1;

  private Utf8() {}

  /**
   * The code point at {@code at}, or {@link #INVALID} for a surrogate or an overlong, truncated or
   * otherwise malformed sequence.
   */
  public static int codePoint(byte[] text, int at, int end) {
    int first = text[at];
    if (first >= 0) {
      return first;
    }
    int rest = end - at;
    if (first < (byte) 0xE0) {
      return first >= (byte) 0xC2 && rest > 1 && isTail(text[at + 1])
          ? (first & 0x1F) << 6 | text[at + 1] & 0x3F
          : INVALID;
    }
    if (first < (byte) 0xF0) {
      if (rest < 3 || !isTail(text[at + 1]) || !isTail(text[at + 2])) {
        return INVALID;
      }
      int value = (first & 0xF) << 12 | (text[at + 1] & 0x3F) << 6 | text[at + 2] & 0x3F;
      return value < 0x800 || value >= 0xD800 && value < 0xE000 ? INVALID : value;
    }
    if (first > (byte) 0xF4
        || rest < 4
        || !isTail(text[at + 1])
        || !isTail(text[at + 2])
        || !isTail(text[at + 3])) {
      return INVALID;
    }
    int value =
        (first & 7) << 18
            | (text[at + 1] & 0x3F) << 12
            | (text[at + 2] & 0x3F) << 6
            | text[at + 3] & 0x3F;
    return value < 0x10000 || value > 0x10FFFF ? INVALID : value;
  }

  /** How many bytes a character takes. */
  public static int width(int codePoint) {
    if (codePoint < 0x80) {
      return 1;
    }
    if (codePoint < 0x800) {
      return 2;
    }
    return codePoint < 0x10000 ? 3 : 4;
  }

  /**
   * The number of bytes that one replacement character stands for in an invalid sequence: the valid
   * prefix of a truncated character, or a single byte.
   */
  public static int malformedWidth(byte[] text, int at, int end) {
    int first = text[at] & 0xFF;
    if (first < 0xC2 || first > 0xF4 || at + 1 == end) {
      return 1;
    }
    int second = text[at + 1] & 0xFF;
    int min = first == 0xE0 ? 0xA0 : first == 0xF0 ? 0x90 : 0x80;
    int max = first == 0xED ? 0x9F : first == 0xF4 ? 0x8F : 0xBF;
    if (first < 0xE0 || second < min || second > max) {
      return 1;
    }
    return first >= 0xF0 && at + 2 < end && isTail(text[at + 2]) ? 3 : 2;
  }

  public static boolean isValid(byte[] text, int from, int to) {
    int at = from;
    while (at < to) {
      if (text[at] >= 0) {
        at++;
        continue;
      }
      int codePoint = codePoint(text, at, to);
      if (codePoint == INVALID) {
        return false;
      }
      at += width(codePoint);
    }
    return true;
  }

  /** The number of characters. Throws if the text is not valid UTF-8. */
  public static int count(byte[] text, int from, int to) {
    int count = 0;
    int at = from;
    while (at < to) {
      at += text[at] >= 0 ? 1 : width(requireCodePoint(text, at, to));
      count++;
    }
    return count;
  }

  /** Throws if the text is not valid UTF-8. */
  public static void require(byte[] text, int from, int to) {
    if (!isValid(text, from, to)) {
      throw invalid();
    }
  }

  private static int requireCodePoint(byte[] text, int at, int to) {
    int codePoint = codePoint(text, at, to);
    if (codePoint == INVALID) {
      throw invalid();
    }
    return codePoint;
  }

  private static EvalException invalid() {
    return new EvalException(EvalException.UNKNOWN, "encoding failed");
  }

  /** The byte offset of the character at index {@code number} in valid text, or the end. */
  public static int offset(byte[] text, int from, int to, long number) {
    int at = from;
    for (long i = 0; i < number && at < to; i++) {
      do {
        at++;
      } while (at < to && isTail(text[at]));
    }
    return at;
  }

  /** The byte offset of the last {@code number} characters. */
  public static int offsetFromEnd(byte[] text, int from, int to, long number) {
    int at = to;
    for (long i = 0; i < number && at > from; i++) {
      do {
        at--;
      } while (at > from && isTail(text[at]));
    }
    return at;
  }

  /** Writes a code point, which must not be a surrogate. */
  public static void write(ByteWriter out, int character) {
    if (character < 0x80) {
      out.writeByte(character);
    } else if (character < 0x800) {
      out.writeByte(0xC0 | character >> 6).writeByte(0x80 | character & 0x3F);
    } else if (character < 0x10000) {
      out.writeByte(0xE0 | character >> 12)
          .writeByte(0x80 | character >> 6 & 0x3F)
          .writeByte(0x80 | character & 0x3F);
    } else {
      out.writeByte(0xF0 | character >> 18)
          .writeByte(0x80 | character >> 12 & 0x3F)
          .writeByte(0x80 | character >> 6 & 0x3F)
          .writeByte(0x80 | character & 0x3F);
    }
  }

  private static boolean isTail(byte value) {
    return (value & 0xC0) == 0x80;
  }
}
