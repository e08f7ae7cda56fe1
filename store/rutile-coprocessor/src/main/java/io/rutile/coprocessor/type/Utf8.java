package io.rutile.coprocessor.type;

import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.eval.EvalException;

/** Operates on UTF-8 bytes in place, without creating a {@link String}. */
public final class Utf8 {
  /** Returned by {@link #codePoint} for an invalid sequence. */
  public static final int INVALID = -1;

  private Utf8() {}

  /**
   * The code point at {@code pos}, or {@link #INVALID} for a surrogate or an overlong, truncated or
   * otherwise malformed sequence.
   */
  public static int codePoint(byte[] text, int pos, int end) {
    int first = text[pos];
    if (first >= 0) {
      return first;
    }
    int remaining = end - pos;
    if (first < (byte) 0xE0) {
      return first >= (byte) 0xC2 && remaining > 1 && isContinuation(text[pos + 1])
          ? (first & 0x1F) << 6 | text[pos + 1] & 0x3F
          : INVALID;
    }
    if (first < (byte) 0xF0) {
      if (remaining < 3 || !isContinuation(text[pos + 1]) || !isContinuation(text[pos + 2])) {
        return INVALID;
      }
      int value = (first & 0xF) << 12 | (text[pos + 1] & 0x3F) << 6 | text[pos + 2] & 0x3F;
      return value < 0x800 || value >= 0xD800 && value < 0xE000 ? INVALID : value;
    }
    if (first > (byte) 0xF4
        || remaining < 4
        || !isContinuation(text[pos + 1])
        || !isContinuation(text[pos + 2])
        || !isContinuation(text[pos + 3])) {
      return INVALID;
    }
    int value =
        (first & 7) << 18
            | (text[pos + 1] & 0x3F) << 12
            | (text[pos + 2] & 0x3F) << 6
            | text[pos + 3] & 0x3F;
    return value < 0x10000 || value > 0x10FFFF ? INVALID : value;
  }

  /** The number of bytes that the code point takes. */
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
  public static int malformedWidth(byte[] text, int pos, int end) {
    int first = text[pos] & 0xFF;
    if (first < 0xC2 || first > 0xF4 || pos + 1 == end) {
      return 1;
    }
    int second = text[pos + 1] & 0xFF;
    int min = first == 0xE0 ? 0xA0 : first == 0xF0 ? 0x90 : 0x80;
    int max = first == 0xED ? 0x9F : first == 0xF4 ? 0x8F : 0xBF;
    if (first < 0xE0 || second < min || second > max) {
      return 1;
    }
    return first >= 0xF0 && pos + 2 < end && isContinuation(text[pos + 2]) ? 3 : 2;
  }

  public static boolean isValid(byte[] text, int from, int to) {
    int pos = from;
    while (pos < to) {
      if (text[pos] >= 0) {
        pos++;
        continue;
      }
      int codePoint = codePoint(text, pos, to);
      if (codePoint == INVALID) {
        return false;
      }
      pos += width(codePoint);
    }
    return true;
  }

  /** The number of characters. Throws if the text is not valid UTF-8. */
  public static int count(byte[] text, int from, int to) {
    int count = 0;
    int pos = from;
    while (pos < to) {
      pos += text[pos] >= 0 ? 1 : width(requireCodePoint(text, pos, to));
      count++;
    }
    return count;
  }

  /** Throws if the text is not valid UTF-8. */
  public static void requireValid(byte[] text, int from, int to) {
    if (!isValid(text, from, to)) {
      throw invalid();
    }
  }

  private static int requireCodePoint(byte[] text, int pos, int to) {
    int codePoint = codePoint(text, pos, to);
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
    int pos = from;
    for (long i = 0; i < number && pos < to; i++) {
      do {
        pos++;
      } while (pos < to && isContinuation(text[pos]));
    }
    return pos;
  }

  /** The byte offset of the last {@code number} characters. */
  public static int offsetFromEnd(byte[] text, int from, int to, long number) {
    int pos = to;
    for (long i = 0; i < number && pos > from; i++) {
      do {
        pos--;
      } while (pos > from && isContinuation(text[pos]));
    }
    return pos;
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

  private static boolean isContinuation(byte value) {
    return (value & 0xC0) == 0x80;
  }
}
