package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.function.IntervalUnit.Field;
import io.rutile.coprocessor.type.Characters;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.type.Whitespace;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The value in {@code INTERVAL value unit}, parsed again for each row.
 *
 * <p>A non-numeric value is reported and counts as 0. A value that is too large makes the result
 * NULL. In arithmetic on a TIME, a non-numeric value also makes the result NULL.
 *
 * <p>Owned by: the thread that evaluates the call.
 */
final class Interval {
  private static final Pattern DIGITS = Pattern.compile("[0-9]+");
  private static final long MICROS_PER_SECOND = 1_000_000;
  private static final long NANOS_PER_MICRO = 1000;

  private final IntervalUnit unit;
  private final boolean forDuration;
  private long months;
  private long seconds;
  private long micros;
  private int fsp;

  Interval(IntervalUnit unit, boolean forDuration) {
    this.unit = unit;
    this.forDuration = forDuration;
  }

  long months() {
    return months;
  }

  long seconds() {
    return seconds;
  }

  long micros() {
    return micros;
  }

  /** Reads an integer. Returns false if the result is NULL. */
  boolean read(EvalContext context, long value) {
    return unit.isCompound() || value == Long.MIN_VALUE
        ? read(context, Long.toString(value))
        : setValue(context, value, value, 0, 0);
  }

  /** Reads a string. Returns false if the result is NULL. */
  boolean read(EvalContext context, String text) {
    return unit.isCompound() ? readCompound(context, text) : readSimple(context, text);
  }

  /** Reads a number for a simple unit. Only SECOND keeps a fraction. */
  private boolean readSimple(EvalContext context, String text) {
    int point = text.indexOf('.');
    int end = point < 0 ? text.length() : point;
    int sign = text.startsWith("-") ? -1 : 1;
    long whole = parse(text.substring(sign < 0 ? 1 : 0, end));
    if (whole < 0) {
      if (!reportInvalid(context, text)) {
        return false;
      }
      whole = 0;
    }
    if (end >= text.length() - 1) {
      return setValue(context, sign * whole, sign * whole, 0, 0);
    }
    int start = end + 1;
    int fractionEnd = start;
    while (fractionEnd < text.length()
        && fractionEnd - start < Times.MAX_FSP
        && Characters.isDigit(text.charAt(fractionEnd))) {
      fractionEnd++;
    }
    long fraction = microseconds(text.substring(start, fractionEnd));
    long rounded = whole + (fraction >= MICROS_PER_SECOND / 2 ? 1 : 0);
    if (unit != IntervalUnit.SECOND && !reportInvalid(context, text)) {
      return false;
    }
    return setValue(context, sign * whole, sign * rounded, sign * fraction, fractionEnd - start);
  }

  private boolean setValue(
      EvalContext context, long whole, long rounded, long fraction, int digits) {
    boolean isSecondUnit = unit == IntervalUnit.SECOND;
    long count = isSecondUnit ? whole : rounded;
    if (forDuration && (count > maxCountForDuration() || count < -maxCountForDuration())) {
      return reportOverflow(context);
    }
    months = 0;
    seconds = 0;
    micros = isSecondUnit ? fraction : 0;
    fsp = isSecondUnit ? digits : 0;
    try {
      if (unit == IntervalUnit.MICROSECOND) {
        micros = Math.multiplyExact(count, NANOS_PER_MICRO) / NANOS_PER_MICRO;
        fsp = Times.MAX_FSP;
      } else if (unit.seconds > 0) {
        seconds = Math.multiplyExact(count, unit.seconds);
      } else {
        months = Math.multiplyExact(count, unit.months);
      }
      return true;
    } catch (ArithmeticException e) {
      return reportOverflow(context);
    }
  }

  private long maxCountForDuration() {
    if (unit == IntervalUnit.MICROSECOND) {
      return Durations.MAX_SECONDS * 1000;
    }
    if (unit.seconds > 0) {
      return Durations.MAX_SECONDS / unit.seconds;
    }
    return unit == IntervalUnit.MONTH ? 1 : -1;
  }

  /**
   * Reads the digit groups of a compound unit, with any separators. The last group is the unit's
   * last field.
   */
  private boolean readCompound(EvalContext context, String text) {
    List<String> groups = new ArrayList<>();
    for (Matcher matcher = DIGITS.matcher(text);
        groups.size() <= unit.fieldCount && matcher.find(); ) {
      groups.add(matcher.group());
    }
    boolean hasTooManyGroups = groups.size() > unit.fieldCount;
    if (hasTooManyGroups && !reportInvalid(context, text)) {
      return false;
    }
    long[] fields = new long[Field.values().length];
    int field = unit.lastField.ordinal() + 1 - groups.size();
    for (int i = 0; i < groups.size() && !hasTooManyGroups; i++, field++) {
      boolean isFraction = field == Field.MICROSECOND.ordinal();
      fields[field] = isFraction ? microseconds(groups.get(i)) : parse(groups.get(i));
      if (fields[field] < 0) {
        if (!reportInvalid(context, text)) {
          return false;
        }
        fields[field] = 0;
      }
    }
    fsp = unit.lastField == Field.MICROSECOND && !hasTooManyGroups ? Times.MAX_FSP : 0;
    return setFields(fields, Whitespace.trim(text).startsWith("-")) || reportOverflow(context);
  }

  /** Returns false on overflow. */
  private boolean setFields(long[] fields, boolean negative) {
    int sign = negative ? -1 : 1;
    try {
      long dayAndHourSeconds =
          Math.addExact(Math.multiplyExact(fields[2], 86_400), Math.multiplyExact(fields[3], 3600));
      long remainingSeconds = Math.addExact(Math.multiplyExact(fields[4], 60), fields[5]);
      seconds = sign * Math.addExact(dayAndHourSeconds, remainingSeconds);
      micros = sign * Math.multiplyExact(fields[6], NANOS_PER_MICRO) / NANOS_PER_MICRO;
      months = sign * Math.addExact(Math.multiplyExact(fields[0], 12), fields[1]);
    } catch (ArithmeticException e) {
      return false;
    }
    return !forDuration
        || (months == 0
            && Math.abs(seconds) <= Durations.MAX_SECONDS
            && Math.abs(micros) <= Durations.MAX_SECONDS * MICROS_PER_SECOND);
  }

  /** The interval as a TIME, or INVALID if it is too long; a month has 30 days. */
  long toDuration(EvalContext context) {
    long total = (months * 30 * 86_400 + seconds) * MICROS_PER_SECOND + micros;
    long duration = Durations.ofNanos(total * NANOS_PER_MICRO, fsp);
    if (duration == Durations.INVALID) {
      context.handleInvalidTime(EvalException.truncated("NANOS", total * NANOS_PER_MICRO));
    }
    return duration;
  }

  /** Reports an invalid value. Returns false if that makes the result NULL. */
  private boolean reportInvalid(EvalContext context, String text) {
    context.handleInvalidTime(EvalException.incorrectTime(text));
    return !forDuration;
  }

  private static boolean reportOverflow(EvalContext context) {
    context.handleInvalidTime(EvalException.datetimeOverflow());
    return false;
  }

  /** Parses ASCII digits with an optional plus sign. Returns -1 if they are invalid or overflow. */
  private static long parse(String digits) {
    if (digits.startsWith("-") || digits.chars().anyMatch(digit -> digit > '9')) {
      return -1;
    }
    try {
      return Long.parseLong(digits);
    } catch (NumberFormatException e) {
      return -1;
    }
  }

  /** Parses a fraction as microseconds, padded to six digits. More digits give a larger number. */
  private static long microseconds(String digits) {
    return parse(digits + "0".repeat(Math.max(0, Times.MAX_FSP - digits.length())));
  }
}
