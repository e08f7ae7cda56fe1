package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.function.IntervalUnit.Part;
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
 * <p>A non-numeric value is reported and counts as 0, and one that is too large makes the result
 * NULL. In arithmetic on a TIME, both make it NULL.
 *
 * <p>Owned by: the thread that evaluates the call.
 */
final class Interval {
  private static final Pattern DIGITS = Pattern.compile("[0-9]+");
  private static final long MICROS_PER_SECOND = 1_000_000;
  private static final long NANOS_PER_MICRO = 1000;

  private final IntervalUnit unit;
  private final boolean forTime;
  private long months;
  private long seconds;
  private long micros;
  private int fsp;

  Interval(IntervalUnit unit, boolean forTime) {
    this.unit = unit;
    this.forTime = forTime;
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
        : keep(context, value, value, 0, 0);
  }

  /** Returns false if the result is NULL. */
  boolean read(EvalContext context, String text) {
    return unit.isCompound() ? readCompound(context, text) : readOne(context, text);
  }

  /** Reads a number for a simple unit. Only SECOND keeps a fraction. */
  private boolean readOne(EvalContext context, String text) {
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
      return keep(context, sign * whole, sign * whole, 0, 0);
    }
    int start = end + 1;
    int stop = start;
    while (stop < text.length()
        && stop - start < Times.MAX_FSP
        && Characters.isDigit(text.charAt(stop))) {
      stop++;
    }
    long fraction = microseconds(text.substring(start, stop));
    long rounded = whole + (fraction >= MICROS_PER_SECOND / 2 ? 1 : 0);
    if (unit != IntervalUnit.SECOND && !reportInvalid(context, text)) {
      return false;
    }
    return keep(context, sign * whole, sign * rounded, sign * fraction, stop - start);
  }

  private boolean keep(EvalContext context, long whole, long rounded, long fraction, int digits) {
    boolean second = unit == IntervalUnit.SECOND;
    long count = second ? whole : rounded;
    if (forTime && (count > maxCountForTime() || count < -maxCountForTime())) {
      return overflow(context);
    }
    months = 0;
    seconds = 0;
    micros = second ? fraction : 0;
    fsp = second ? digits : 0;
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
      return overflow(context);
    }
  }

  private long maxCountForTime() {
    if (unit == IntervalUnit.MICROSECOND) {
      return Durations.MAX_SECONDS * 1000;
    }
    if (unit.seconds > 0) {
      return Durations.MAX_SECONDS / unit.seconds;
    }
    return unit == IntervalUnit.MONTH ? 1 : -1;
  }

  /** Reads digit groups with any separators for a compound unit, aligned to its last field. */
  private boolean readCompound(EvalContext context, String text) {
    List<String> groups = new ArrayList<>();
    for (Matcher matcher = DIGITS.matcher(text); groups.size() <= unit.parts && matcher.find(); ) {
      groups.add(matcher.group());
    }
    boolean tooMany = groups.size() > unit.parts;
    if (tooMany && !reportInvalid(context, text)) {
      return false;
    }
    long[] parts = new long[Part.values().length];
    int place = unit.last.ordinal() + 1 - groups.size();
    for (int i = 0; i < groups.size() && !tooMany; i++, place++) {
      boolean fraction = place == Part.MICROSECOND.ordinal();
      parts[place] = fraction ? microseconds(groups.get(i)) : parse(groups.get(i));
      if (parts[place] < 0) {
        if (!reportInvalid(context, text)) {
          return false;
        }
        parts[place] = 0;
      }
    }
    fsp = unit.last == Part.MICROSECOND && !tooMany ? Times.MAX_FSP : 0;
    return sum(parts, Whitespace.trim(text).startsWith("-")) || overflow(context);
  }

  /** Returns false on overflow. */
  private boolean sum(long[] parts, boolean negative) {
    int sign = negative ? -1 : 1;
    try {
      long hours =
          Math.addExact(Math.multiplyExact(parts[2], 86_400), Math.multiplyExact(parts[3], 3600));
      long minutes = Math.addExact(Math.multiplyExact(parts[4], 60), parts[5]);
      seconds = sign * Math.addExact(hours, minutes);
      micros = sign * Math.multiplyExact(parts[6], NANOS_PER_MICRO) / NANOS_PER_MICRO;
      months = sign * Math.addExact(Math.multiplyExact(parts[0], 12), parts[1]);
    } catch (ArithmeticException e) {
      return false;
    }
    return !forTime
        || (months == 0
            && Math.abs(seconds) <= Durations.MAX_SECONDS
            && Math.abs(micros) <= Durations.MAX_SECONDS * MICROS_PER_SECOND);
  }

  /** The interval as a TIME, or INVALID if it is too long; a month has 30 days. */
  long toDuration(EvalContext context) {
    long total = (months * 30 * 86_400 + seconds) * MICROS_PER_SECOND + micros;
    long duration = Durations.ofNanos(total * NANOS_PER_MICRO, fsp);
    if (duration == Durations.INVALID) {
      context.invalidTime(EvalException.truncated("NANOS", total * NANOS_PER_MICRO));
    }
    return duration;
  }

  /** Reports an invalid value. Returns false if that makes the result NULL. */
  private boolean reportInvalid(EvalContext context, String text) {
    context.invalidTime(EvalException.incorrectTime(text));
    return !forTime;
  }

  private static boolean overflow(EvalContext context) {
    context.invalidTime(EvalException.datetimeOverflow());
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

  /** Pads a fraction to six digits. A longer one is read as a larger number. */
  private static long microseconds(String digits) {
    return parse(digits + "0".repeat(Math.max(0, Times.MAX_FSP - digits.length())));
  }
}
