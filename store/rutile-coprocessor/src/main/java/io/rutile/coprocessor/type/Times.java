package io.rutile.coprocessor.type;

import static io.rutile.coprocessor.eval.EvalContext.IGNORE_TRUNCATE;
import static io.rutile.coprocessor.eval.EvalContext.INVALID_DATES;
import static io.rutile.coprocessor.eval.EvalContext.NO_ZERO_DATE;
import static io.rutile.coprocessor.eval.EvalContext.NO_ZERO_IN_DATE;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.eval.Zone;
import java.time.Instant;

/**
 * DATE, DATETIME and TIMESTAMP values packed in a long, like the core time in TiDB's chunks:
 *
 * <pre>
 * year 14 bits | month 4 | day 5 | hour 5 | minute 6 | second 6 | microsecond 20 | fsp 3 | type 1
 * </pre>
 *
 * <p>The last bit distinguishes TIMESTAMP from DATETIME, and a DATE has fsp 7. A TIMESTAMP is held
 * in the request's time zone. The month and day may be 0, and all zeros is the zero date. Order and
 * equality ignore the fsp and type, so use {@link #compare} rather than comparing the longs.
 *
 * <p>A failed operation returns {@link #INVALID}, and the caller raises the appropriate error or
 * warning.
 */
public final class Times {
  /** Marks an invalid time. */
  public static final long INVALID = -1;

  public static final int MAX_FSP = 6;

  private static final int DATE_BITS = 0b1110;
  private static final int DATETIME_BITS = 0;
  private static final int TIMESTAMP_BITS = 1;
  private static final int DATE_SHIFT = 41;

  /** The date bits of an out-of-range date: day 31 of month 15. */
  private static final long INVALID_DATE_BITS = 15 << 5 | 31;

  private static final long TIME_OF_DAY_MASK = 0x1ffffL << 24;
  private static final long MAX_TIMESTAMP = Integer.MAX_VALUE;

  private static final long SECONDS_PER_DAY = 86_400;

  static final long MICROS_PER_SECOND = 1_000_000;

  private static final long[] POWERS = {1, 10, 100, 1_000, 10_000, 100_000, MICROS_PER_SECOND};

  private Times() {}

  // Fields

  public static int year(long time) {
    return (int) (time >>> 50);
  }

  public static int month(long time) {
    return (int) (time >>> 46) & 0xf;
  }

  public static int day(long time) {
    return (int) (time >>> DATE_SHIFT) & 0x1f;
  }

  public static int hour(long time) {
    return (int) (time >>> 36) & 0x1f;
  }

  public static int minute(long time) {
    return (int) (time >>> 30) & 0x3f;
  }

  public static int second(long time) {
    return (int) (time >>> 24) & 0x3f;
  }

  public static int micro(long time) {
    return (int) (time >>> 4) & 0xfffff;
  }

  /** The number of fractional digits, 0 to 6; 0 for a DATE. */
  public static int fsp(long time) {
    return isDate(time) ? 0 : (int) (time >>> 1) & 7;
  }

  /** The type's number in {@link MysqlType}. */
  public static int type(long time) {
    return isDate(time)
        ? MysqlType.DATE
        : (time & 1) == TIMESTAMP_BITS ? MysqlType.TIMESTAMP : MysqlType.DATETIME;
  }

  public static boolean isDate(long time) {
    return (time & DATE_BITS) == DATE_BITS;
  }

  public static boolean isTimestamp(long time) {
    return type(time) == MysqlType.TIMESTAMP;
  }

  /** Whether this is the zero date. */
  public static boolean isZero(long time) {
    return time >>> 4 == 0;
  }

  /** Whether the month or the day is 0. */
  public static boolean hasZeroInDate(long time) {
    return month(time) == 0 || day(time) == 0;
  }

  // Order

  public static int compare(long left, long right) {
    return Long.compare(left >>> 4, right >>> 4);
  }

  /** A key that is equal for equal times, ignoring fsp and type. */
  public static long key(long time) {
    return time >>> 4;
  }

  // Construction

  /** Packs the fields from year to microsecond, without validation. */
  public static long of(long[] fields, int type, int fsp) {
    return withTypeAndFsp(packFields(fields), type, fsp);
  }

  /** Maps a two-digit year to 1970 through 2069. */
  public static long withCentury(long year) {
    return year > 99 ? year : year + (year <= 69 ? 2000 : 1900);
  }

  /** Packs the fields without fsp and type. Out-of-range fields stay out of range. */
  static long packFields(long[] fields) {
    return packFields(fields[0], fields[1], fields[2], fields[3], fields[4], fields[5])
        | fields[6] << 4;
  }

  static long[] split(long time) {
    return new long[] {
      year(time), month(time), day(time), hour(time), minute(time), second(time), micro(time)
    };
  }

  private static long packFields(
      long year, long month, long day, long hour, long minute, long second) {
    boolean fits = year <= 9999 && month <= 12 && day <= 31;
    long date = fits ? (year << 4 | month) << 5 | day : INVALID_DATE_BITS;
    long timeOfDay = (Math.min(hour, 31) << 6 | Math.min(minute, 63)) << 6 | Math.min(second, 63);
    return date << DATE_SHIFT | timeOfDay << 24;
  }

  /** Sets the fsp and type. A DATE loses its time of day. */
  static long withTypeAndFsp(long fields, int type, int fsp) {
    return switch (type) {
      case MysqlType.DATE -> fields >>> DATE_SHIFT << DATE_SHIFT | DATE_BITS;
      case MysqlType.DATETIME -> fields & ~0xfL | (long) fsp << 1 | DATETIME_BITS;
      case MysqlType.TIMESTAMP -> fields & ~0xfL | (long) fsp << 1 | TIMESTAMP_BITS;
      default -> throw new IllegalArgumentException("not a time type: " + type);
    };
  }

  public static long withFsp(long time, int fsp) {
    return isDate(time) ? time : time & ~0xeL | (long) Math.min(fsp, MAX_FSP) << 1;
  }

  /** Sets the microseconds and the fsp. */
  public static long withFraction(long time, long micros, int fsp) {
    return withFsp(withMicro(time, micros), fsp);
  }

  /** Sets the fsp to 6 if there is a fraction, and otherwise to 0. */
  public static long withMinimalFsp(long time) {
    return withFsp(time, micro(time) == 0 ? 0 : MAX_FSP);
  }

  static long withDate(long time, long year, long month, long day) {
    long timeOfDay = time & ((1L << DATE_SHIFT) - 1);
    return ((year << 4 | month) << 5 | day) << DATE_SHIFT | timeOfDay;
  }

  static long withMicro(long time, long micro) {
    return time & ~(0xfffffL << 4) | micro << 4;
  }

  /**
   * Converts to the given type. Returns INVALID for a DATE or DATETIME converted to TIMESTAMP,
   * because neither denotes an instant.
   */
  public static long withType(long time, int type) {
    if (type == type(time)) {
      return time;
    }
    return type == MysqlType.TIMESTAMP ? INVALID : withTypeAndFsp(time, type, fsp(time));
  }

  /** Whether the SQL mode allows this time. May warn. */
  public static boolean isAllowed(EvalContext context, long time) {
    return check(context, time, type(time), fsp(time)) != INVALID;
  }

  /** The zero value of this type, if the SQL mode allows it. */
  public static long zero(EvalContext context, int type, int fsp) {
    return check(context, 0, type, fsp);
  }

  /**
   * Validates the fields and returns the time, or INVALID. The SQL mode governs the zero date, a
   * zero month or day, and days past the end of the month. May warn.
   */
  static long check(EvalContext context, long fields, int type, int fsp) {
    long checked =
        type == MysqlType.TIMESTAMP ? checkTimestamp(context, fields) : checkDate(context, fields);
    return checked == INVALID ? INVALID : withTypeAndFsp(checked, type, fsp);
  }

  private static long checkDate(EvalContext context, long fields) {
    long result = fields;
    if (isZero(fields) && context.hasMode(NO_ZERO_DATE)) {
      return handleForbiddenZero(context);
    }
    if (hasZeroInDate(fields) && context.hasMode(NO_ZERO_IN_DATE)) {
      result = handleForbiddenZero(context);
      if (result == INVALID || context.hasMode(NO_ZERO_DATE)) {
        return result == INVALID ? INVALID : handleForbiddenZero(context);
      }
    }
    boolean allowInvalidDates = context.hasMode(INVALID_DATES);
    if (month(fields) > 12
        || (!allowInvalidDates && day(fields) > Calendar.lastDay(year(fields), month(fields)))
        || !isValidTimeOfDay(result)) {
      return handleInvalidDate(context);
    }
    return result;
  }

  /** A TIMESTAMP must be an instant from 1970 to 2038 in the request's time zone. */
  private static long checkTimestamp(EvalContext context, long fields) {
    if (isZero(fields)) {
      return context.hasMode(NO_ZERO_DATE) ? handleForbiddenZero(context) : fields;
    }
    long second = epochSecond(context, fields);
    return second < 0 || second > MAX_TIMESTAMP ? handleInvalidDate(context) : fields;
  }

  private static long handleInvalidDate(EvalContext context) {
    if (!context.hasMode(INVALID_DATES)) {
      return INVALID;
    }
    return context.hasMode(NO_ZERO_DATE) ? handleForbiddenZero(context) : 0;
  }

  /**
   * Replaces a time that the SQL mode forbids with zero and a warning, or INVALID in strict mode.
   */
  private static long handleForbiddenZero(EvalContext context) {
    if (context.isStrict() && !context.hasFlag(IGNORE_TRUNCATE)) {
      return INVALID;
    }
    context.warn(EvalException.truncated());
    return 0;
  }

  // Instants

  /** The epoch second of the time, taken as UTC. Meaningless unless {@link #isValidDatetime}. */
  static long localSecond(long time) {
    return Calendar.epochDay(year(time), month(time), day(time)) * SECONDS_PER_DAY
        + secondOfDay(time);
  }

  public static int secondOfDay(long time) {
    return (hour(time) * 60 + minute(time)) * 60 + second(time);
  }

  /** Whether this is a valid calendar date and time of day. */
  public static boolean isValidDatetime(long time) {
    return !hasZeroInDate(time)
        && month(time) <= 12
        && day(time) <= Calendar.lastDay(year(time), month(time))
        && isValidTimeOfDay(time);
  }

  private static boolean isValidTimeOfDay(long time) {
    return hour(time) <= 23 && minute(time) <= 59 && second(time) <= 59;
  }

  /** The fields of an epoch second in UTC; INVALID before year 0 or after 9999. */
  static long ofLocalSecond(long second, long micro) {
    long date = Calendar.date(Math.floorDiv(second, SECONDS_PER_DAY));
    return date < 0 || date >= 10_000 << 9 ? INVALID : ofLocalSecondWrapping(second, micro);
  }

  /** Like {@link #ofLocalSecond}, but wraps an out-of-range year. Only for messages. */
  static long ofLocalSecondWrapping(long second, long micro) {
    long date = Calendar.date(Math.floorDiv(second, SECONDS_PER_DAY));
    return date << DATE_SHIFT | timeOfDayBits(Math.floorMod(second, SECONDS_PER_DAY)) | micro << 4;
  }

  private static long timeOfDayBits(long secondOfDay) {
    int second = (int) secondOfDay;
    return ((second / 3600 << 6 | second / 60 % 60) << 6 | second % 60) * (1L << 24);
  }

  /**
   * The earliest epoch second of this local time in the request's time zone, or {@link Zone#IN_GAP}
   * if there is none.
   */
  public static long epochSecond(EvalContext context, long time) {
    return isValidDatetime(time) ? context.zone().toEpochSecond(localSecond(time)) : Zone.IN_GAP;
  }

  /** The fields of an epoch second in the request's time zone. */
  static long ofEpochSecond(EvalContext context, long second, long micro) {
    return ofLocalSecond(second + context.zone().offsetAt(second), micro);
  }

  /** Adds a duration to today's midnight in UTC. */
  public static long today(EvalContext context, long duration, int type) {
    long midnight =
        Math.floorDiv(context.now().getEpochSecond(), SECONDS_PER_DAY) * SECONDS_PER_DAY;
    long micros = Math.floorDiv(Durations.nanos(duration), 1000L);
    long second = midnight + Math.floorDiv(micros, MICROS_PER_SECOND);
    long fields = ofLocalSecond(second, Math.floorMod(micros, MICROS_PER_SECOND));
    return check(context, fields, type, Durations.fsp(duration));
  }

  /** The current time in the request's time zone. The fraction is truncated. */
  public static long now(EvalContext context, int fsp) {
    Instant now = context.now();
    long fields = ofEpochSecond(context, now.getEpochSecond(), now.getNano() / 1000);
    return check(context, fields, MysqlType.DATETIME, fsp);
  }

  // The packed form used in rows, keys and datums

  /**
   * Decodes TiDB's packed form, in which a TIMESTAMP is in UTC. Returns INVALID if the request's
   * time zone or SQL mode does not allow the time.
   */
  public static long fromPacked(EvalContext context, long packed, int type, int fsp) {
    int digits = Math.max(fsp, 0);
    if (digits > MAX_FSP) {
      return INVALID;
    }
    if (packed == 0) {
      return zero(context, type, digits);
    }
    long date = packed >>> 41;
    long month = date >>> 5;
    long timeOfDay = packed >>> 24 & 0x1ffff;
    long fields =
        ((month / 13 << 4 | month % 13) << 5 | date & 0x1f) << DATE_SHIFT
            | timeOfDay << 24
            | (packed & 0xfffff) << 4;
    if (type != MysqlType.TIMESTAMP) {
      return fields | (type == MysqlType.DATE ? DATE_BITS : (long) digits << 1);
    }
    if (!isValidDatetime(fields)) {
      return INVALID;
    }
    long second = localSecond(fields);
    long local = plusSeconds(fields, context.zone().offsetAt(second));
    // An ambiguous local time can matter only at the ends of the range.
    boolean inRange = second > SECONDS_PER_DAY && second <= MAX_TIMESTAMP;
    return inRange || local == INVALID
        ? withTypeAndFsp(local, type, digits)
        : check(context, local, type, digits);
  }

  /** Adds an offset of less than a day, which may be negative. */
  private static long plusSeconds(long fields, int seconds) {
    long timeOfDay = (long) secondOfDay(fields) + seconds;
    return timeOfDay >= 0 && timeOfDay < SECONDS_PER_DAY
        ? fields & ~TIME_OF_DAY_MASK | timeOfDayBits(timeOfDay)
        : ofLocalSecond(localSecond(fields) + seconds, micro(fields));
  }

  /** Encodes in TiDB's packed form; INVALID for a TIMESTAMP that the request's time zone skips. */
  public static long toPacked(EvalContext context, long time) {
    if (isZero(time)) {
      return 0;
    }
    long fields = time;
    if (isTimestamp(time)) {
      long second = epochSecond(context, time);
      if (second == Zone.IN_GAP) {
        return INVALID;
      }
      fields = ofLocalSecond(second, micro(time));
    }
    long date = (year(fields) * 13L + month(fields)) << 5 | day(fields);
    return date << 41 | (fields >>> 24 & 0x1ffff) << 24 | micro(fields);
  }

  // Numbers

  /** Converts a number such as 20200131 or 200131235959. Two-digit years are 1970 to 2069. */
  public static long fromNumber(EvalContext context, long number, int type, int fsp) {
    long digits = number == 0 ? 0 : expandTo14Digits(number);
    return digits == INVALID ? INVALID : check(context, fromDigits(digits), type, Math.max(fsp, 0));
  }

  /** Converts a number, inferring the type from its length. */
  public static long fromNumber(EvalContext context, long number) {
    boolean hasTimeOfDay = number >= 101_000_000;
    return fromNumber(context, number, hasTimeOfDay ? MysqlType.DATETIME : MysqlType.DATE, 0);
  }

  /** Expands a number to the 14 digits of YYYYMMDDhhmmss. */
  private static long expandTo14Digits(long number) {
    if (number < 101) {
      return INVALID;
    }
    if (number <= 691_231) {
      return (number + 20_000_000) * 1_000_000;
    }
    if (number < 700_101) {
      return INVALID;
    }
    if (number <= 991_231) {
      return (number + 19_000_000) * 1_000_000;
    }
    if (number <= 99_991_231) {
      return number * 1_000_000;
    }
    if (number < 101_000_000) {
      return INVALID;
    }
    if (number <= 691_231_235_959L) {
      return number + 20_000_000_000_000L;
    }
    if (number < 700_101_000_000L) {
      return INVALID;
    }
    if (number <= 991_231_235_959L) {
      return number + 19_000_000_000_000L;
    }
    return number < 1_000_000_000_000L ? INVALID : number;
  }

  private static long fromDigits(long digits) {
    // TiKV keeps 32 bits of the date.
    long date = digits / 1_000_000 & 0xffff_ffffL;
    long timeOfDay = digits % 1_000_000;
    return packFields(
        date / 10_000,
        date / 100 % 100,
        date % 100,
        timeOfDay / 10_000,
        timeOfDay / 100 % 100,
        timeOfDay % 100);
  }

  /** YYYYMMDD of a DATE, else YYYYMMDDhhmmss; the fraction is left out. */
  public static long toNumber(long time) {
    long date = (year(time) * 100L + month(time)) * 100 + day(time);
    if (isDate(time)) {
      return date;
    }
    return date * 1_000_000 + (hour(time) * 100L + minute(time)) * 100 + second(time);
  }

  /** The digits of {@link #toNumber} and, after a point, those of the fraction. */
  public static String toNumericText(long time) {
    if (isZero(time)) {
      return "0";
    }
    StringBuilder text = new StringBuilder(21);
    appendDigits(text, toNumber(time), isDate(time) ? 8 : 14);
    return appendFraction(text, micro(time), fsp(time)).toString();
  }

  // Text

  /** Formats as MySQL does, with fsp fractional digits. */
  public static String toText(long time) {
    StringBuilder text = new StringBuilder(26);
    appendDigits(text, year(time), 4).append('-');
    appendDigits(text, month(time), 2).append('-');
    appendDigits(text, day(time), 2);
    if (isDate(time)) {
      return text.toString();
    }
    appendDigits(text.append(' '), hour(time), 2).append(':');
    appendDigits(text, minute(time), 2).append(':');
    appendDigits(text, second(time), 2);
    return appendFraction(text, micro(time), fsp(time)).toString();
  }

  /** Appends a number with leading zeros. */
  public static StringBuilder appendDigits(StringBuilder text, long number, int width) {
    if (width < 2) {
      return text.append(number);
    }
    long rest = number / 100;
    if (width > 2) {
      appendDigits(text, rest, width - 2);
    } else if (rest > 0) {
      text.append(rest);
    }
    int pair = (int) (number - rest * 100);
    return text.append((char) ('0' + pair / 10)).append((char) ('0' + pair % 10));
  }

  static StringBuilder appendFraction(StringBuilder text, long micros, int fsp) {
    return fsp == 0 ? text : appendDigits(text.append('.'), micros / POWERS[MAX_FSP - fsp], fsp);
  }

  /** Parses any of MySQL's date and time formats; see {@link TimeParser}. */
  public static long parse(EvalContext context, String text, int type, int fsp) {
    return new TimeParser(text).parse(context, type, Math.max(fsp, 0), true);
  }

  /** Parses the text of a real or decimal number as a time. */
  public static long parseNumber(EvalContext context, String text, int type, int fsp) {
    return new TimeParser(text).parseNumber(context, type, Math.max(fsp, 0), true);
  }

  // Rounding

  /** Rounds half up to this many fractional digits; INVALID if the result is not a valid time. */
  public static long round(EvalContext context, long time, int fsp) {
    int digits = Math.max(fsp, 0);
    if (isDate(time) || isZero(time)) {
      return time;
    }
    if (digits > fsp(time)) {
      return withFsp(time, digits);
    }
    long micro = roundMicros(micro(time), digits);
    if (micro < MICROS_PER_SECOND) {
      return check(context, withMicro(time, micro), type(time), digits);
    }
    long[] fields = split(time);
    fields[6] = micro;
    return carry(fields)
        ? check(context, packFields(fields), type(time), digits)
        : zero(context, type(time), digits);
  }

  /** Rounds half up to {@code fsp} digits. A seven-digit value has one extra digit to round off. */
  static long roundMicros(long micros, int fsp) {
    if (micros >= MICROS_PER_SECOND) {
      return (micros + 5) / 10;
    }
    if (micros == 0 || fsp == MAX_FSP) {
      return micros;
    }
    long unit = POWERS[MAX_FSP - fsp];
    return (micros + unit / 2) / unit * unit;
  }

  /**
   * Propagates overflow from the microseconds upward. Returns false if the receiving field is a
   * zero day, month or year, or is itself too large.
   */
  static boolean carry(long[] fields) {
    long[] limits = {
      Long.MAX_VALUE, 12, Calendar.lastDay(fields[0], fields[1]), 24, 60, 60, MICROS_PER_SECOND
    };
    for (int i = 6; i > 0; i--) {
      if (fields[i] >= limits[i] + (i < 3 ? 1 : 0)) {
        fields[i] -= limits[i];
        if ((i < 4 && fields[i - 1] == 0) || fields[i - 1] > limits[i - 1]) {
          return false;
        }
        fields[i - 1]++;
      }
    }
    return true;
  }
}
