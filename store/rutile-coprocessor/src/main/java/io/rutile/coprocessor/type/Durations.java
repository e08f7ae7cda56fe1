package io.rutile.coprocessor.type;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.MysqlType;

/**
 * TIME values packed in a long: signed nanoseconds in the upper 61 bits, and the fsp (0 to 6
 * fractional digits) in the lower 3. The range is -838:59:59 to 838:59:59. Compare by {@link
 * #nanos}, because order and equality ignore the fsp.
 *
 * <p>A failed operation returns {@link #INVALID} or {@link #TOO_LARGE}.
 */
public final class Durations {
  /** Marks an invalid duration. Equal to {@link Times#INVALID}. */
  public static final long INVALID = -1;

  /** Marks a duration with too many hours. */
  public static final long TOO_LARGE = Long.MAX_VALUE;

  public static final int MAX_HOURS = 838;
  public static final long NANOS_PER_SECOND = 1_000_000_000L;
  public static final long MAX_SECONDS = (MAX_HOURS * 60 + 59) * 60 + 59;
  public static final long MAX_NANOS = MAX_SECONDS * NANOS_PER_SECOND;

  private static final int MAX_NUMBER = MAX_HOURS * 10_000 + 59 * 100 + 59;
  private static final int FSP_BITS = 3;

  /** The nanoseconds in the last fractional digit, by fsp. */
  private static final int[] UNITS = {
    1_000_000_000, 100_000_000, 10_000_000, 1_000_000, 100_000, 10_000, 1_000
  };

  private Durations() {}

  private static long pack(long nanos, int fsp) {
    return nanos << FSP_BITS | fsp;
  }

  /** Creates a duration, rounded half away from zero to {@code fsp}; INVALID if out of range. */
  public static long ofNanos(long nanos, int fsp) {
    int digits = Math.max(fsp, 0);
    if (digits > Times.MAX_FSP) {
      return INVALID;
    }
    long seconds = nanos / NANOS_PER_SECOND;
    int fraction = (int) (nanos - seconds * NANOS_PER_SECOND);
    int remainder = fraction % UNITS[digits];
    long rounded = nanos - remainder;
    if (Math.abs(remainder) >= UNITS[digits] / 2) {
      rounded += nanos < 0 ? -UNITS[digits] : UNITS[digits];
    }
    boolean fits = Math.abs(nanos) <= MAX_NANOS && Math.abs(rounded) <= MAX_NANOS;
    return fits ? pack(rounded, digits) : INVALID;
  }

  /**
   * Creates a duration. Returns INVALID if the minutes or seconds exceed 59, and TOO_LARGE if there
   * are too many hours.
   */
  public static long of(
      boolean negative, long hours, long minutes, long seconds, long nanos, int fsp) {
    if (minutes > 59 || seconds > 59) {
      return INVALID;
    }
    if (hours > MAX_HOURS) {
      return TOO_LARGE;
    }
    long total = ((hours * 60 + minutes) * 60 + seconds) * NANOS_PER_SECOND + nanos;
    return ofNanos(negative ? -total : total, fsp);
  }

  /** Returns 838:59:59, or -838:59:59 if {@code negative}. */
  public static long maxValue(boolean negative, int fsp) {
    return pack(negative ? -MAX_NANOS : MAX_NANOS, Math.max(fsp, 0));
  }

  /** The time of day of a datetime. */
  public static long of(long time) {
    int fsp = Times.isZero(time) ? 0 : Times.fsp(time);
    return ofNanos(Times.secondOfDay(time) * NANOS_PER_SECOND + Times.micro(time) * 1000L, fsp);
  }

  /** Converts a number such as -123456 (-12:34:56), or a full datetime number. */
  public static long fromNumber(EvalContext context, long number, int fsp) {
    if (Math.abs(number) <= MAX_NUMBER && number != Long.MIN_VALUE) {
      long digits = Math.abs(number);
      return of(number < 0, digits / 10_000, digits / 100 % 100, digits % 100, 0, fsp);
    }
    if (number < 10_000_000_000L) {
      return TOO_LARGE;
    }
    long time = Times.fromNumber(context, number, MysqlType.DATETIME, fsp);
    return time == Times.INVALID ? TOO_LARGE : of(time);
  }

  public static long nanos(long duration) {
    return duration >> FSP_BITS;
  }

  public static int fsp(long duration) {
    return (int) duration & 7;
  }

  public static boolean isNegative(long duration) {
    return nanos(duration) < 0;
  }

  /** Whole seconds, towards zero. */
  public static long seconds(long duration) {
    return nanos(duration) / NANOS_PER_SECOND;
  }

  /** The hours. Like the other fields, never negative. */
  public static int hour(long duration) {
    return (int) (Math.abs(seconds(duration)) / 3600);
  }

  public static int minute(long duration) {
    return (int) (Math.abs(seconds(duration)) / 60 % 60);
  }

  public static int second(long duration) {
    return (int) (Math.abs(seconds(duration)) % 60);
  }

  public static int micro(long duration) {
    return (int) (Math.abs(nanos(duration)) % NANOS_PER_SECOND / 1000);
  }

  public static long withFsp(long duration, int fsp) {
    return pack(nanos(duration), fsp);
  }

  /** Sets the fsp to 6 if there is a fraction, and otherwise to 0. */
  public static long withMinimalFsp(long duration) {
    return withFsp(duration, micro(duration) == 0 ? 0 : Times.MAX_FSP);
  }

  /** Rounds to this many fractional digits; INVALID if the result is out of range. */
  public static long round(long duration, int fsp) {
    int digits = Math.max(fsp, 0);
    // TiDB rounds ties toward positive infinity, so a negative tie goes toward zero.
    long nanos = nanos(duration);
    return digits >= fsp(duration)
        ? withFsp(duration, digits)
        : ofNanos(nanos < 0 ? nanos + 1 : nanos, digits);
  }

  /** The sum, with the larger fsp; INVALID if it is out of range. */
  public static long add(long left, long right) {
    return sum(nanos(left) + nanos(right), left, right);
  }

  /** The difference, with the larger fsp; INVALID if it is out of range. */
  public static long subtract(long left, long right) {
    return sum(nanos(left) - nanos(right), left, right);
  }

  private static long sum(long nanos, long left, long right) {
    return Math.abs(nanos) > MAX_NANOS ? INVALID : pack(nanos, Math.max(fsp(left), fsp(right)));
  }

  /** Parses any of MySQL's TIME formats, including datetimes. Returns INVALID on failure. */
  public static long parse(EvalContext context, String text, int fsp) {
    return parse(context, text, fsp, false);
  }

  /**
   * @param tooLargeIsInvalid whether an overflow gives INVALID rather than the maximum
   */
  public static long parse(EvalContext context, String text, int fsp, boolean tooLargeIsInvalid) {
    return new DurationParser(text).parse(context, Math.max(fsp, 0), true, tooLargeIsInvalid);
  }

  /** Like {@link #parse}, but does not accept a datetime. */
  public static long parseExactly(EvalContext context, String text, int fsp) {
    return new DurationParser(text).parse(context, Math.max(fsp, 0), false, false);
  }

  /** Formats as {@code [-]hh:mm:ss}, with fsp fractional digits. */
  public static String toText(long duration) {
    return format(duration, ":");
  }

  /** Formats as {@code [-]hhmmss}, with fsp fractional digits. */
  public static String toNumericText(long duration) {
    return format(duration, "");
  }

  /** Returns the signed number {@code hhmmss}, without the fraction. */
  public static long toNumber(long duration) {
    long digits = (hour(duration) * 100L + minute(duration)) * 100 + second(duration);
    return isNegative(duration) ? -digits : digits;
  }

  private static String format(long duration, String separator) {
    StringBuilder text = new StringBuilder(17);
    if (isNegative(duration)) {
      text.append('-');
    }
    Times.appendDigits(text, hour(duration), 2).append(separator);
    Times.appendDigits(text, minute(duration), 2).append(separator);
    Times.appendDigits(text, second(duration), 2);
    return Times.appendFraction(text, micro(duration), fsp(duration)).toString();
  }
}
