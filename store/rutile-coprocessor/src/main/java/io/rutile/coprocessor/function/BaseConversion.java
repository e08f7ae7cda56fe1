package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.type.Whitespace;
import io.rutile.coprocessor.vector.Column;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * CONV, which converts a number between bases 2 to 36. A negative source base reads the number as
 * signed, and a negative target base keeps its sign.
 */
final class BaseConversion {
  private BaseConversion() {}

  static void evaluate(EvalContext context, Column[] arguments, int row, Column result) {
    long from = arguments[1].longAt(row);
    long to = arguments[2].longAt(row);
    if (!isBase(from) || !isBase(to)) {
      result.appendNull();
      return;
    }
    String text = Whitespace.trim(new String(arguments[0].bytesAt(row), StandardCharsets.UTF_8));
    boolean negative = text.startsWith("-");
    int start = negative || text.startsWith("+") ? 1 : 0;
    int end = start;
    while (end < text.length() && isDigit(text.charAt(end), (int) Math.abs(from))) {
      end++;
    }
    String converted =
        start == end ? "0" : convert(text.substring(start, end), negative, (int) from, (int) to);
    result.appendBytes(converted.getBytes(StandardCharsets.US_ASCII));
  }

  private static boolean isBase(long base) {
    return base >= -36 && base <= 36 && Math.abs(base) >= 2;
  }

  private static boolean isDigit(char c, int base) {
    return c < 128 && Character.digit(c, base) >= 0;
  }

  private static String convert(String digits, boolean negative, int from, int to) {
    long value;
    try {
      value = Long.parseUnsignedLong(digits, Math.abs(from));
    } catch (NumberFormatException e) {
      throw EvalException.outOfRange("BIGINT UNSIGNED", "conv(" + digits + ")");
    }
    if (from < 0 && value < 0) {
      value = negative ? Long.MIN_VALUE : Long.MAX_VALUE;
    }
    boolean keepSign = to < 0;
    if (negative && !keepSign && value > 0) {
      value = -value;
    }
    String text = Long.toUnsignedString(value, Math.abs(to)).toUpperCase(Locale.ROOT);
    return negative && keepSign ? "-" + text : text;
  }
}
