package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.Reals;
import io.rutile.coprocessor.type.Whitespace;
import io.rutile.coprocessor.vector.Column;
import java.math.BigDecimal;
import java.math.RoundingMode;

/**
 * Converts non-integer interval values to the strings that {@link Interval} parses.
 *
 * @param type the type of the values
 */
record IntervalText(IntervalUnit unit, FieldType type) {
  /** Formats a real with its type's number of fractional digits. */
  String of(double value) {
    if (type.decimal() < 0) {
      return Reals.toText(value);
    }
    String text =
        new BigDecimal(value).setScale(type.decimal(), RoundingMode.HALF_EVEN).toPlainString();
    return value < 0 && !text.startsWith("-") ? "-" + text : text;
  }

  /** For a compound unit, the point separates fields: 1.5 MINUTE_SECOND is {@code '1:5'}. */
  String of(EvalContext context, Decimal value) {
    if (unit == IntervalUnit.SECOND) {
      return value.toString();
    }
    if (!unit.isCompound()) {
      return Long.toString(roundToLong(context, value));
    }
    String text = value.abs().toString();
    String delimited =
        switch (unit) {
          case HOUR_MINUTE, MINUTE_SECOND -> text.replace('.', ':');
          case YEAR_MONTH -> text.replace('.', '-');
          case DAY_HOUR -> text.replace('.', ' ');
          case DAY_MINUTE -> "0 " + text.replace('.', ':');
          case DAY_SECOND -> "0 00:" + text.replace('.', ':');
          case DAY_MICROSECOND -> "0 00:00:" + text;
          case HOUR_MICROSECOND -> "00:00:" + text;
          case HOUR_SECOND -> "00:" + text.replace('.', ':');
          case MINUTE_MICROSECOND -> "00:" + text;
          default -> text;
        };
    return value.isNegative() ? "-" + delimited : delimited;
  }

  private static long roundToLong(EvalContext context, Decimal value) {
    Decimal rounded = value.round(0, Decimal.Rounding.HALF_UP);
    if (!rounded.fitsLong()) {
      context.handleOverflow(EvalException.outOfRange("DECIMAL", ""));
    }
    return rounded.toLong();
  }

  /**
   * Converts a string value. For a simple unit, returns its numeric prefix and reports any
   * remainder as truncated.
   */
  String fromString(EvalContext context, Column texts, int row) {
    String text = TimeColumns.textAt(texts, row);
    if (unit.isCompound()) {
      return text;
    }
    if (unit == IntervalUnit.SECOND) {
      return seconds(context, texts, row);
    }
    String trimmed = Whitespace.trim(text);
    int start = trimmed.startsWith("-") || trimmed.startsWith("+") ? 1 : 0;
    int end = start;
    while (end < trimmed.length() && Character.isDigit(trimmed.charAt(end))) {
      end++;
    }
    String number = end == start ? "0" : trimmed.substring(0, end);
    if (!number.equals(trimmed)) {
      context.handleTruncation(EvalException.truncated());
    }
    return number;
  }

  /** Parses the value for SECOND, the only unit that allows a fraction and an exponent. */
  private static String seconds(EvalContext context, Column texts, int row) {
    Decimal value = Decimal.parse(texts.bytes(), texts.startAt(row), texts.endAt(row));
    if (value == null) {
      context.handleTruncation(EvalException.truncated());
      return "0";
    }
    return Decimals.handleOutcome(context, value, "").toString();
  }
}
