package io.rutile.coprocessor.type;

import static io.rutile.coprocessor.type.Characters.isDigit;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.MysqlType;

/**
 * Parses one date or datetime string: groups of digits with almost any separators, such as {@code
 * 2020-12-24 15:37:50.5}, {@code 20-1-2}, {@code 20201224153750} or {@code
 * 2020-12-24T15:37:50+08:00}.
 */
final class TimeParser {
  private static final int MAX_GROUPS = 9;
  private static final long MAX_FIELD_VALUE = 0xffff_ffffL;

  private final String text;
  private final int[] starts = new int[MAX_GROUPS + 1];
  private final int[] ends = new int[MAX_GROUPS];

  /** The number of digit groups, excluding those of a UTC offset once it has been read. */
  private int groups;

  /** The number of separators. The last group may be followed by one too. */
  private int separators;

  private boolean hasOffset;
  private int offsetSeconds;

  TimeParser(String text) {
    this.text = Whitespace.trim(text);
  }

  /**
   * Returns the time, or INVALID.
   *
   * @param type 0 to infer it from the text
   * @param round whether to round the fraction rather than truncate it
   */
  long parse(EvalContext context, int type, int fsp, boolean round) {
    if (!split() || !readOffset() || !hasPointBeforeFraction()) {
      return Times.INVALID;
    }
    int resultType = type == 0 ? inferType() : type;
    long[] fields = new long[7];
    boolean parsed =
        groups < 3 ? readCompact(fields, fsp, round) : readSeparated(fields, fsp, round);
    if (!parsed || (fields[6] == Times.MICROS_PER_SECOND && !Times.carry(fields))) {
      return Times.INVALID;
    }
    long time = Times.check(context, Times.packFields(fields), resultType, fsp);
    if (!hasOffset || time == Times.INVALID) {
      return time;
    }
    if (!Times.isValidDatetime(time)) {
      return Times.INVALID;
    }
    long second = Times.localSecond(time) - offsetSeconds;
    long local = Times.ofEpochSecond(context, second, Times.micro(time));
    return local == Times.INVALID ? local : Times.check(context, local, resultType, fsp);
  }

  /** Parses the text of a real or decimal number as a time. */
  long parseNumber(EvalContext context, int type, int fsp, boolean round) {
    if (!split() || !readOffset() || !hasPointBeforeFraction() || groups > 2) {
      return Times.INVALID;
    }
    int length = ends[0];
    long whole = length > 19 ? -1 : Long.parseUnsignedLong(text, 0, length, 10);
    if (whole < 0 && context.hasFlag(EvalContext.OVERFLOW_AS_WARNING)) {
      context.warn(EvalException.outOfRange("BIGINT", text.substring(0, length)));
    }
    long time = Times.fromNumber(context, whole, type, fsp);
    if (time == Times.INVALID) {
      return time;
    }
    if (Times.isZero(time)) {
      if (context.hasMode(EvalContext.NO_ZERO_DATE)) {
        // TiKV checks the SQL mode again, and then returns NULL instead of zero.
        context.warn(EvalException.truncated());
        return Times.INVALID;
      }
      return time;
    }
    long[] fields = Times.split(time);
    fields[6] = groups == 2 && length >= 9 && length <= 14 ? fraction(1, fsp, round) : 0;
    if (fields[6] == Times.MICROS_PER_SECOND && !Times.carry(fields)) {
      return Times.INVALID;
    }
    return Times.check(context, Times.packFields(fields), type, fsp);
  }

  /** Splits the text into groups and separators. Returns false on an unexpected character. */
  private boolean split() {
    int pos = 0;
    while (pos < text.length()) {
      int start = pos;
      pos = skipDigits(pos);
      if (pos == start || groups == MAX_GROUPS) {
        return false;
      }
      starts[groups] = start;
      ends[groups++] = pos;
      if (pos < text.length()) {
        int next = skipSeparator(pos);
        if (next == pos) {
          return false;
        }
        pos = next;
        separators++;
      }
    }
    starts[groups] = pos;
    return groups > 0;
  }

  private int skipDigits(int from) {
    int pos = from;
    while (pos < text.length() && isDigit(text.charAt(pos))) {
      pos++;
    }
    return pos;
  }

  /**
   * Returns the end of the separator at {@code from}, or {@code from} if it is not allowed there.
   */
  private int skipSeparator(int from) {
    char first = text.charAt(from);
    int pos = from;
    if (Whitespace.isAsciiSpace(first)) {
      while (groups == 3 && Whitespace.isAsciiSpace(text.charAt(pos))) {
        pos++;
      }
    } else if (first == 'T') {
      pos += groups == 3 ? 1 : 0;
    } else if (first == 'Z') {
      pos += groups == 6 || groups == 7 ? 1 : 0;
    } else {
      while (pos < text.length() && Characters.isPunctuation(text.charAt(pos))) {
        pos++;
      }
      return pos == text.length() ? from : pos;
    }
    return pos;
  }

  /** Whether the separator after this group is a single character of {@code allowed}. */
  private boolean isSeparator(int group, String allowed) {
    return starts[group + 1] - ends[group] == 1 && allowed.indexOf(text.charAt(ends[group])) >= 0;
  }

  /** Reads {@code Z}, {@code +hh}, {@code +hhmm} or {@code +hh:mm} after the seconds. */
  private boolean readOffset() {
    if (groups >= 6 && separators == groups) {
      hasOffset = true;
      return true;
    }
    int hour;
    if (groups >= 8 && isSeparator(groups - 3, "+-") && isSeparator(groups - 2, ":")) {
      hour = groups - 2;
    } else if (groups == 8 && isSeparator(5, ".") && isSeparator(6, "+-")) {
      hour = 7;
    } else if (groups == 7 && isSeparator(5, "+-")) {
      hour = 6;
    } else {
      return groups < 8;
    }
    boolean separateMinutes = hour + 1 < groups;
    groups = hour;
    hasOffset = true;
    int length = ends[hour] - starts[hour];
    long hours = number(starts[hour], Math.min(ends[hour], starts[hour] + 2));
    long minutes = 0;
    if (length == 4) {
      minutes = number(starts[hour] + 2, ends[hour]);
    } else if (length != 2 || (separateMinutes && ends[hour + 1] - starts[hour + 1] != 2)) {
      return false;
    } else if (separateMinutes) {
      minutes = number(starts[hour + 1], ends[hour + 1]);
    }
    boolean west = isSeparator(hour - 1, "-");
    long inMinutes = hours * 60 + minutes;
    offsetSeconds = (int) (west ? -inMinutes : inMinutes) * 60;
    return minutes <= 59 && inMinutes <= 14 * 60 && !(west && inMinutes == 0);
  }

  private boolean hasPointBeforeFraction() {
    return (groups != 2 && groups != 7) || isSeparator(groups - 2, ".");
  }

  private int inferType() {
    int length = ends[0] - starts[0];
    boolean date = groups == 1 ? length == 8 || length == 6 || length == 5 : groups == 3;
    return date ? MysqlType.DATE : MysqlType.DATETIME;
  }

  /**
   * Reads {@code [YY]YYMMDD[hh[mm[ss]]]}, with an optional fraction after the minutes or seconds.
   */
  private boolean readCompact(long[] fields, int fsp, boolean round) {
    int length = ends[0];
    boolean fourDigitYear = length == 14 || length == 8;
    if (length < 5 || length > 14 || length == 13) {
      return false;
    }
    int pos = fourDigitYear ? 4 : 2;
    fields[0] = fourDigitYear ? number(0, 4) : Times.withCentury(number(0, 2));
    for (int field = 1; pos < length; field++, pos += 2) {
      fields[field] = number(pos, Math.min(pos + 2, length));
    }
    if (groups == 2) {
      fields[6] = fraction(1, fsp, round);
      return length == 10 || length == 12 || length == 14;
    }
    return true;
  }

  /** Reads separate year, month and day groups, and any time-of-day groups. */
  private boolean readSeparated(long[] fields, int fsp, boolean round) {
    boolean allZero = true;
    for (int i = 0; i < Math.min(groups, 6); i++) {
      fields[i] = number(starts[i], ends[i]);
      if (fields[i] > MAX_FIELD_VALUE) {
        return false;
      }
      allZero &= fields[i] == 0;
    }
    if (groups == 7) {
      fields[6] = fraction(6, fsp, round);
    }
    if (ends[0] - starts[0] == 2 && !(allZero && fields[6] == 0)) {
      fields[0] = Times.withCentury(fields[0]);
    }
    return true;
  }

  /** Converts a fractional group to microseconds. Rounding may yield a whole second. */
  private long fraction(int group, int fsp, boolean round) {
    int length = Math.min(ends[group] - starts[group], round ? fsp + 1 : fsp);
    long digits = number(starts[group], starts[group] + length);
    for (int i = length; i < Times.MAX_FSP; i++) {
      digits *= 10;
    }
    return round ? Times.roundMicros(digits, fsp) : digits;
  }

  /** Returns more than {@link #MAX_FIELD_VALUE} on overflow. */
  private long number(int start, int end) {
    long number = 0;
    for (int i = start; i < end && number <= MAX_FIELD_VALUE; i++) {
      number = number * 10 + text.charAt(i) - '0';
    }
    return number;
  }
}
