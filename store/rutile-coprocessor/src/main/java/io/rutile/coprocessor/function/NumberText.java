package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.type.Utf8;
import io.rutile.coprocessor.type.Whitespace;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;

/**
 * Parses the numeric prefix of a string. Trailing characters cause a warning or an error, and a
 * string without a number is 0.
 */
final class NumberText {
  private static final String INTEGER = "INTEGER";

  /** Longer than any integer, including its sign. */
  private static final int MAX_INTEGER_LENGTH = 21;

  private NumberText() {}

  /** Returns the string up to its first invalid UTF-8 byte, trimmed. */
  static String read(EvalContext context, byte[] bytes, int from, int to) {
    int end = from;
    while (end < to) {
      int codePoint = bytes[end] >= 0 ? bytes[end] : Utf8.codePoint(bytes, end, to);
      if (codePoint == Utf8.INVALID) {
        context.handleTruncation(EvalException.truncated());
        break;
      }
      end += Utf8.width(codePoint);
    }
    return Whitespace.trim(new String(bytes, from, end - from, StandardCharsets.UTF_8));
  }

  private static boolean isDigit(char c) {
    return c >= '0' && c <= '9';
  }

  private static boolean isSign(char c) {
    return c == '+' || c == '-';
  }

  /** The leading digits, with an optional sign. */
  static String integerPrefix(EvalContext context, String text) {
    int end = !text.isEmpty() && isSign(text.charAt(0)) ? 1 : 0;
    int start = end;
    while (end < text.length() && isDigit(text.charAt(end))) {
      end++;
    }
    if (end == start || end < text.length()) {
      context.handleTruncation(EvalException.truncated(INTEGER, text));
    }
    return end == start ? "0" : text.substring(0, end);
  }

  /** The leading number, with an optional fraction and exponent. */
  static String realPrefix(EvalContext context, String text) {
    boolean sawPoint = false;
    boolean sawDigit = false;
    int end = 0;
    int exponentIndex = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (isDigit(c)) {
        sawDigit = true;
        end = i + 1;
      } else if (isSign(c)) {
        if (i != 0 && (exponentIndex == 0 || i != exponentIndex + 1)) {
          break;
        }
      } else if (c == '.') {
        if (sawPoint || exponentIndex > 0) {
          break;
        }
        sawPoint = true;
        end = sawDigit ? i + 1 : end;
      } else if ((c == 'e' || c == 'E') && sawDigit && exponentIndex == 0) {
        exponentIndex = i;
      } else {
        break;
      }
    }
    if (end == 0 || end < text.length()) {
      context.handleTruncation(EvalException.truncated(INTEGER, text));
    }
    return end == 0 ? "0" : text.substring(0, end);
  }

  /** Parses a double, clamping it to the finite range. */
  static double toDouble(EvalContext context, byte[] bytes, int from, int to) {
    String number = realPrefix(context, read(context, bytes, from, to));
    double value = Double.parseDouble(number);
    if (Double.isInfinite(value)) {
      context.handleTruncation(EvalException.truncated("DOUBLE", number));
      return Math.copySign(Double.MAX_VALUE, value);
    }
    return value;
  }

  /** Parses a number and rounds it to a signed integer. */
  static long toLong(EvalContext context, byte[] text) {
    String number = rounded(context, realPrefix(context, read(context, text, 0, text.length)));
    try {
      return Long.parseLong(number);
    } catch (NumberFormatException e) {
      context.handleOverflow(EvalException.outOfRange("BIGINT", number));
      return number.startsWith("-") ? Long.MIN_VALUE : Long.MAX_VALUE;
    }
  }

  /** Parses a number and rounds it to an unsigned integer. */
  static long toUnsignedLong(EvalContext context, byte[] text) {
    String number = rounded(context, realPrefix(context, read(context, text, 0, text.length)));
    if (!number.startsWith("-")) {
      try {
        return Long.parseUnsignedLong(number);
      } catch (NumberFormatException e) {
        // Reported as an overflow below.
      }
    }
    context.handleOverflow(EvalException.outOfRange("BIGINT UNSIGNED", number));
    return number.startsWith("-") ? 0 : -1;
  }

  /** Rounds a number to an integer string. Returns it unchanged if it is far too large. */
  private static String rounded(EvalContext context, String number) {
    int exponentIndex = Math.max(number.indexOf('e'), number.indexOf('E'));
    int point = number.indexOf('.');
    if (exponentIndex < 0) {
      return point < 0
          ? number
          : new BigDecimal(number).setScale(0, RoundingMode.HALF_UP).toPlainString();
    }
    long exponent;
    try {
      exponent = Long.parseLong(number.substring(exponentIndex + 1));
    } catch (NumberFormatException e) {
      return number;
    }
    // The sign counts as a digit here.
    int length = point < 0 ? exponentIndex : point;
    if (exponent > MAX_INTEGER_LENGTH - length) {
      context.warn(EvalException.outOfRange("BIGINT", number));
      return number;
    }
    if (exponent < -length) {
      return "0";
    }
    return new BigDecimal(number).setScale(0, RoundingMode.HALF_UP).toPlainString();
  }

  /** Reads a binary literal as a big-endian integer. */
  static long ofBinary(EvalContext context, byte[] bytes, int from, int to) {
    int start = from;
    while (start < to && bytes[start] == 0) {
      start++;
    }
    if (to - start > Long.BYTES) {
      StringBuilder hex = new StringBuilder("0x");
      java.util.HexFormat.of().formatHex(hex, bytes, start, to);
      context.handleTruncation(EvalException.truncated("BINARY", hex));
      return -1;
    }
    long value = 0;
    for (int i = start; i < to; i++) {
      value = value << Byte.SIZE | bytes[i] & 0xFF;
    }
    return value;
  }
}
