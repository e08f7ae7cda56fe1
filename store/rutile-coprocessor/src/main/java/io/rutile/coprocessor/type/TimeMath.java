package io.rutile.coprocessor.type;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.eval.Zone;

/**
 * Date and time arithmetic. A failed operation returns {@link Times#INVALID}. The methods that add
 * intervals also report the error to the context, because they can fail for several reasons.
 */
public final class TimeMath {
  private static final long SECONDS_PER_DAY = 86_400;
  public static final long MICROS_PER_SECOND = 1_000_000;

  private static final long NANOS_PER_SECOND = 1_000_000_000;

  /** Exceeds the difference between any two times. */
  private static final long MAX_SECONDS = 10_000 * 365 * SECONDS_PER_DAY;

  /** MySQL's YEARWEEK for days before the first week of year 0. */
  public static final long INVALID_YEAR_WEEK = 0xffff_ffffL;

  private TimeMath() {}

  /**
   * Adds a duration, which may be negative. As in TiKV, the result is a TIMESTAMP, so it is invalid
   * before 1970 or after 2038.
   */
  public static long add(EvalContext context, long time, long duration) {
    return shift(context, time, Durations.nanos(duration) / 1000);
  }

  public static long subtract(EvalContext context, long time, long duration) {
    return shift(context, time, -Durations.nanos(duration) / 1000);
  }

  private static long shift(EvalContext context, long time, long micros) {
    boolean isTimestamp = Times.isTimestamp(time);
    long start =
        isTimestamp ? Times.epochSecond(context, time) : normalizedLocalSecond(context, time);
    if (start == Zone.IN_GAP) {
      return Times.INVALID;
    }
    long sum = start * MICROS_PER_SECOND + Times.micro(time) + micros;
    long second = Math.floorDiv(sum, MICROS_PER_SECOND);
    long micro = Math.floorMod(sum, MICROS_PER_SECOND);
    long fields =
        isTimestamp
            ? Times.ofEpochSecond(context, second, micro)
            : Times.ofLocalSecond(second, micro);
    return fields == Times.INVALID
        ? fields
        : Times.check(context, fields, MysqlType.TIMESTAMP, Times.fsp(time));
  }

  /**
   * Normalizes out-of-range fields: day 0 precedes the 1st, April 31 is May 1, and month 0 is the
   * previous December.
   */
  private static long normalizedLocalSecond(EvalContext context, long time) {
    if (Times.isValidDatetime(time)) {
      return Times.localSecond(time);
    }
    boolean monthIsZero = Times.month(time) == 0;
    int year = Times.year(time) - (monthIsZero ? 1 : 0);
    if (year < 0) {
      return Zone.IN_GAP;
    }
    long day = Calendar.epochDay(year, monthIsZero ? 12 : Times.month(time), Times.day(time));
    long second = day * SECONDS_PER_DAY + Times.secondOfDay(time);
    long fields = Times.ofLocalSecond(second, 0);
    boolean valid =
        fields != Times.INVALID
            && Times.check(context, fields, Times.type(time), 0) != Times.INVALID;
    return valid ? second : Zone.IN_GAP;
  }

  /**
   * Adds an interval's seconds to a DATE or DATETIME. A result in year 0 has a zero month and day.
   */
  public static long addSeconds(EvalContext context, long time, long seconds, long micros) {
    if (seconds > MAX_SECONDS || seconds < -MAX_SECONDS) {
      return reportOverflow(context);
    }
    if (!Times.isValidDatetime(time)) {
      context.handleInvalidTime(EvalException.truncated());
      return Times.INVALID;
    }
    long sum = (Times.localSecond(time) + seconds) * MICROS_PER_SECOND + Times.micro(time) + micros;
    long second = Math.floorDiv(sum, MICROS_PER_SECOND);
    long micro = Math.floorMod(sum, MICROS_PER_SECOND);
    long fields = Times.ofLocalSecond(second, micro);
    int type = Times.type(time);
    int fsp = Times.fsp(time);
    long result = fields == Times.INVALID ? fields : Times.check(context, fields, type, fsp);
    if (result == Times.INVALID) {
      long wrapped = Times.withTypeAndFsp(Times.ofLocalSecondWrapping(second, micro), type, fsp);
      context.handleInvalidTime(EvalException.incorrectTime(Times.toText(wrapped)));
      return result;
    }
    return Times.year(result) == 0 ? Times.withDate(result, 0, 0, 0) : result;
  }

  /** Adds an interval's months to a DATE or DATETIME, clamping the day to the end of the month. */
  public static long addMonths(EvalContext context, long time, long months) {
    long month = Times.month(time) - 1 + months;
    long year = Times.year(time) + Math.floorDiv(month, 12L);
    if (year < 0 || year > 9999) {
      return reportOverflow(context);
    }
    if (year == 0) {
      return Times.withDate(time, 0, 0, 0);
    }
    long newMonth = Math.floorMod(month, 12L) + 1;
    long day = Math.min(Times.day(time), Calendar.lastDay(year, newMonth));
    return Times.withDate(time, year, newMonth, day);
  }

  private static long reportOverflow(EvalContext context) {
    context.handleInvalidTime(EvalException.datetimeOverflow());
    return Times.INVALID;
  }

  /** The microseconds from one time to the other, ignoring time zones. */
  public static long microsBetween(long from, long to) {
    long seconds =
        (dayNumber(to) - dayNumber(from)) * SECONDS_PER_DAY
            + Times.secondOfDay(to)
            - Times.secondOfDay(from);
    return seconds * MICROS_PER_SECOND + Times.micro(to) - Times.micro(from);
  }

  /** Days since 1970-01-01. */
  public static long epochDay(long time) {
    return Calendar.epochDay(Times.year(time), Times.month(time), Times.day(time));
  }

  /** {@code TO_DAYS}. */
  public static long dayNumber(long time) {
    return Calendar.dayNumber(Times.year(time), Times.month(time), Times.day(time));
  }

  /** Converts a {@code TO_DAYS} number to a DATE; the zero date before year 1 or after 9999. */
  public static long ofDayNumber(EvalContext context, long dayNumber) {
    boolean inRange = dayNumber > 365 && dayNumber < 3_652_425;
    long fields =
        inRange ? Times.ofLocalSecond(Calendar.epochDayOf(dayNumber) * SECONDS_PER_DAY, 0) : 0;
    return Times.check(context, fields, MysqlType.DATE, 0);
  }

  /**
   * Returns midnight on the last day of the month. If the day is 0, the result is a TIMESTAMP, as
   * for {@link #add}.
   */
  public static long lastDay(long time) {
    long day = Calendar.lastDay(Times.year(time), Times.month(time));
    long[] fields = {Times.year(time), Times.month(time), day, 0, 0, 0, 0};
    int type = Times.day(time) == 0 ? MysqlType.TIMESTAMP : Times.type(time);
    return Times.of(fields, type, Times.fsp(time));
  }

  public static long dayOfYear(long time) {
    return epochDay(time) - Calendar.epochDay(Times.year(time), 1, 0);
  }

  /** 0 for Sunday to 6 for Saturday. */
  public static int weekdayFromSunday(long time) {
    return (Calendar.weekday(epochDay(time)) + 1) % 7;
  }

  /** {@code WEEK}. */
  public static long week(long time, long mode) {
    return Math.floorMod(
        Calendar.yearWeek(Times.year(time), Times.month(time), Times.day(time), mode), 100);
  }

  /** {@code YEARWEEK}; {@link #INVALID_YEAR_WEEK} for days before the first week of year 0. */
  public static long yearWeek(long time, long mode) {
    long yearWeek =
        Calendar.yearWeek(
            Times.year(time), Times.month(time), Times.day(time), mode | Calendar.WEEK_YEAR);
    return yearWeek < 0 ? INVALID_YEAR_WEEK : yearWeek;
  }

  /** Converts a Unix time to a DATETIME in the request's time zone. */
  public static long ofUnixTime(EvalContext context, long second, long nanos, int fsp) {
    long unit = NANOS_PER_SECOND;
    for (int i = 0; i < fsp; i++) {
      unit /= 10;
    }
    long rounded = (nanos + unit / 2) / unit * unit;
    long roundedSecond = second + rounded / NANOS_PER_SECOND;
    long micro = rounded % NANOS_PER_SECOND / 1000;
    long fields = Times.ofEpochSecond(context, roundedSecond, micro);
    return Times.check(context, fields, MysqlType.DATETIME, fsp);
  }

  /**
   * The earliest Unix time, in microseconds, of this local time in the request's time zone. Returns
   * the time of the transition for a local time in a gap, and 0 for an invalid date. (TiKV fails
   * for times in a gap in zones more than 12 hours from UTC.)
   */
  public static long unixMicros(EvalContext context, long time) {
    if (!Times.isValidDatetime(time)) {
      return 0;
    }
    long local = Times.localSecond(time);
    long second = context.zone().toEpochSecond(local);
    return second == Zone.IN_GAP
        ? context.zone().gapTransition(local) * MICROS_PER_SECOND
        : second * MICROS_PER_SECOND + Times.micro(time);
  }

  /** Whether this local time falls in a gap of the request's time zone. */
  public static boolean isInGap(EvalContext context, long time) {
    return Times.isValidDatetime(time)
        && context.zone().toEpochSecond(Times.localSecond(time)) == Zone.IN_GAP;
  }

  /** The number of whole months between the times; negative if {@code to} is earlier. */
  public static long monthsBetween(long from, long to) {
    if (Times.compare(from, to) > 0) {
      return -monthsBetween(to, from);
    }
    long months = (Times.year(to) - Times.year(from)) * 12L + Times.month(to) - Times.month(from);
    long dayBits = (1L << 46) - 1;
    return Times.key(to & dayBits) < Times.key(from & dayBits) ? months - 1 : months;
  }
}
