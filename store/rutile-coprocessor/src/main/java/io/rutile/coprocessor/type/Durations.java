package io.rutile.coprocessor.type;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.MysqlType;

/**
 * TIME as one long: nanoseconds in the upper 61 bits, with their sign, and the fsp (0 to 6 digits
 * of the fraction) in the lower 3. It reaches from -838:59:59 to 838:59:59. Use {@link #compare}
 * and {@link #nanos}: the fsp has no part in order and equality.
 *
 * <p>Where a duration cannot be had the result is {@link #INVALID} or {@link #TOO_LARGE}.
 */
public final class Durations {
  /** No duration; the same as {@link Times#INVALID}. */
  public static final long INVALID = -1;

  /** No duration, since there would be too many hours. */
  public static final long TOO_LARGE = Long.MAX_VALUE;

  public static final int MAX_HOURS = 838;
  public static final long NANOS_PER_SECOND = 1_000_000_000L;
  public static final long MAX_SECONDS = (MAX_HOURS * 60 + 59) * 60 + 59;
  public static final long MAX_NANOS = MAX_SECONDS * NANOS_PER_SECOND;

  private static final int MAX_NUMBER = MAX_HOURS * 10_000 + 59 * 100 + 59;
  private static final int FSP_BITS = 3;

  /** Nanoseconds in the last digit of a fraction. */
  private static final int[] UNITS = {
    1_000_000_000, 100_000_000, 10_000_000, 1_000_000, 100_000, 10_000, 1_000
  };

  private Durations() {}

  private static long pack(long nanos, int fsp) {
    return nanos << FSP_BITS | fsp;
  }

  /** Rounded to {@code fsp} digits, half away from zero; INVALID if it is out of range. */
  public static long ofNanos(long nanos, int fsp) {
    int digits = Math.max(fsp, 0);
    if (digits > Times.MAX_FSP) {
      return INVALID;
    }
    long seconds = nanos / NANOS_PER_SECOND;
    int fraction = (int) (nanos - seconds * NANOS_PER_SECOND);
    int cut = fraction % UNITS[digits];
    long rounded = nanos - cut;
    if (Math.abs(cut) >= UNITS[digits] / 2) {
      rounded += nanos < 0 ? -UNITS[digits] : UNITS[digits];
    }
    boolean fits = Math.abs(nanos) <= MAX_NANOS && Math.abs(rounded) <= MAX_NANOS;
    return fits ? pack(rounded, digits) : INVALID;
  }

  /** INVALID for minutes and seconds above 59, TOO_LARGE for too many hours. */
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

  /** 838:59:59 or -838:59:59. */
  public static long longest(boolean negative, int fsp) {
    return pack(negative ? -MAX_NANOS : MAX_NANOS, Math.max(fsp, 0));
  }

  /** The clock of a time. */
  public static long of(long time) {
    int fsp = Times.isZero(time) ? 0 : Times.fsp(time);
    return ofNanos(Times.secondOfDay(time) * NANOS_PER_SECOND + Times.micro(time) * 1000L, fsp);
  }

  /** From a number such as -123456 for -12:34:56, or one that is a whole date and time. */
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

  /** The part of the hours; always positive, as are the other parts. */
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

  /** With six digits of the fraction if any is not 0, else with none. */
  public static long withNeededFsp(long duration) {
    return withFsp(duration, micro(duration) == 0 ? 0 : Times.MAX_FSP);
  }

  /** With this many digits of the fraction; INVALID if it rounds up beyond the longest. */
  public static long round(long duration, int fsp) {
    int digits = Math.max(fsp, 0);
    // TiDB rounds a half upwards, so a negative one towards zero.
    long nanos = nanos(duration);
    return digits >= fsp(duration)
        ? withFsp(duration, digits)
        : ofNanos(nanos < 0 ? nanos + 1 : nanos, digits);
  }

  /** With the greater fsp; INVALID if it is out of range. */
  public static long add(long left, long right) {
    return sum(nanos(left) + nanos(right), left, right);
  }

  /** With the greater fsp; INVALID if it is out of range. */
  public static long subtract(long left, long right) {
    return sum(nanos(left) - nanos(right), left, right);
  }

  private static long sum(long nanos, long left, long right) {
    return Math.abs(nanos) > MAX_NANOS ? INVALID : pack(nanos, Math.max(fsp(left), fsp(right)));
  }

  /**
   * Reads MySQL's many ways to write a TIME, dates with times among them; INVALID if it is none.
   */
  public static long parse(EvalContext context, String text, int fsp) {
    return parse(context, text, fsp, false);
  }

  /**
   * The same.
   *
   * @param tooLargeIsInvalid whether a duration that is too long is none, instead of the longest
   */
  public static long parse(EvalContext context, String text, int fsp, boolean tooLargeIsInvalid) {
    return new DurationParser(text).parse(context, Math.max(fsp, 0), true, tooLargeIsInvalid);
  }

  /** The same for a text that may be no date. */
  public static long parseOnly(EvalContext context, String text, int fsp) {
    return new DurationParser(text).parse(context, Math.max(fsp, 0), false, false);
  }

  /** As {@code [-]hh:mm:ss}, with as many digits of the fraction as its fsp says. */
  public static String toText(long duration) {
    return print(duration, ":");
  }

  /** As {@code [-]hhmmss}, with as many digits of the fraction as its fsp says. */
  public static String toNumericText(long duration) {
    return print(duration, "");
  }

  /** {@code hhmmss} with its sign; the fraction is left out. */
  public static long toNumber(long duration) {
    long digits = (hour(duration) * 100L + minute(duration)) * 100 + second(duration);
    return isNegative(duration) ? -digits : digits;
  }

  private static String print(long duration, String separator) {
    StringBuilder text = new StringBuilder(17);
    if (isNegative(duration)) {
      text.append('-');
    }
    Times.digits(text, hour(duration), 2).append(separator);
    Times.digits(text, minute(duration), 2).append(separator);
    Times.digits(text, second(duration), 2);
    return Times.fraction(text, micro(duration), fsp(duration)).toString();
  }
}
