package io.rutile.coprocessor.type;

import static io.rutile.coprocessor.type.Characters.isDigit;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.MysqlType;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Parses one TIME string: {@code [-][days ]hh[:mm[:ss]][.fraction]}, {@code hhmmss}, or a full
 * datetime, whose time of day is used.
 */
final class DurationParser {
  private static final int FULL_DATETIME_LENGTH = 12;
  private static final long MAX_FIELD_VALUE = 0xffff_ffffL;
  private static final long NONE = -1;

  private final String text;
  private int pos;

  DurationParser(String text) {
    this.text = Whitespace.trim(text);
  }

  /**
   * Returns the duration, or INVALID. May warn that the text was truncated or the duration clamped.
   *
   * @param acceptDatetime whether to accept a datetime
   * @param tooLargeIsInvalid whether an overflow gives INVALID rather than the maximum
   */
  long parse(EvalContext context, int fsp, boolean acceptDatetime, boolean tooLargeIsInvalid) {
    if (text.isEmpty()) {
      return Durations.INVALID;
    }
    boolean negative = skip('-');
    skipBlanks();
    int start = pos;
    boolean maybeDatetime = acceptDatetime && looksLikeDatetime();
    pos = start;
    long[] fields = readFields();
    skipBlanks();
    long nanos = fields == null ? NONE : readFraction(fsp);
    boolean hasTrailing = pos < text.length();
    if (fields == null
        || nanos == NONE
        || (hasTrailing && (maybeDatetime || bytesFrom(start) >= FULL_DATETIME_LENGTH))) {
      return maybeDatetime ? timeOfDay(context, start, fsp) : Durations.INVALID;
    }
    long duration = Durations.of(negative, fields[0], fields[1], fields[2], nanos, fsp);
    if (duration == Durations.TOO_LARGE) {
      if (tooLargeIsInvalid || !context.hasFlag(EvalContext.OVERFLOW_AS_WARNING)) {
        return Durations.INVALID;
      }
      context.warn(new EvalException(EvalException.DATA_OUT_OF_RANGE, "DURATION OVERFLOW"));
      return Durations.maxValue(negative, fsp);
    }
    if (duration != Durations.INVALID && hasTrailing && shouldWarnOnTruncation(context)) {
      context.warn(EvalException.truncated());
    }
    return duration;
  }

  private static boolean shouldWarnOnTruncation(EvalContext context) {
    return context.hasFlag(EvalContext.TRUNCATE_AS_WARNING)
        && !context.hasFlag(EvalContext.IGNORE_TRUNCATE);
  }

  private int bytesFrom(int start) {
    return text.substring(start).getBytes(StandardCharsets.UTF_8).length;
  }

  private long timeOfDay(EvalContext context, int start, int fsp) {
    long time = Times.parse(context, text.substring(start), MysqlType.DATETIME, fsp);
    return time == Times.INVALID ? Durations.INVALID : Durations.of(time);
  }

  /**
   * Whether the text starts like a datetime: 12 or 14 digits, or three groups of digits followed by
   * a {@code T} or a space.
   */
  private boolean looksLikeDatetime() {
    int digits = skipDigits();
    if (digits == 12 || digits == 14) {
      return true;
    }
    return digits > 0
        && skipPunctuation()
        && skipDigits() > 0
        && skipPunctuation()
        && skipDigits() > 0
        && (skip('T') || skip(' '));
  }

  /** Reads the hours, minutes and seconds. Returns null if they are invalid. */
  private long @Nullable [] readFields() {
    int start = pos;
    long days = readNumber();
    if (days != NONE && skipBlanks()) {
      long[] fields = readColonSeparated(false);
      if (fields != null) {
        fields[0] += days * 24;
        if (fields[0] <= MAX_FIELD_VALUE) {
          return fields;
        }
      }
    }
    pos = start;
    long[] fields = readColonSeparated(true);
    if (fields != null) {
      return fields;
    }
    pos = start;
    long digits = readNumber();
    return digits == NONE ? null : new long[] {digits / 10_000, digits / 100 % 100, digits % 100};
  }

  private long @Nullable [] readColonSeparated(boolean needsColon) {
    long[] fields = {readNumber(), 0, 0};
    for (int i = 1; i < 3 && fields[i - 1] != NONE; i++) {
      int before = pos;
      skipBlanks();
      if (!skip(':')) {
        pos = before;
        return needsColon && i == 1 ? null : fields;
      }
      skipBlanks();
      fields[i] = readNumber();
    }
    return fields[0] == NONE || fields[1] == NONE || fields[2] == NONE ? null : fields;
  }

  /** Returns nanoseconds, reading one digit more than {@code fsp} for rounding. */
  private long readFraction(int fsp) {
    if (!skip('.')) {
      return 0;
    }
    int start = pos;
    int length = Math.min(skipDigits(), fsp + 1);
    if (length == 0) {
      return NONE;
    }
    long nanos = Long.parseLong(text, start, start + length, 10);
    for (int i = length; i < 9; i++) {
      nanos *= 10;
    }
    return nanos;
  }

  private long readNumber() {
    int start = pos;
    int length = skipDigits();
    long number = 0;
    for (int i = start; i < start + length && number <= MAX_FIELD_VALUE; i++) {
      number = number * 10 + text.charAt(i) - '0';
    }
    return length == 0 || number > MAX_FIELD_VALUE ? NONE : number;
  }

  private int skipDigits() {
    int start = pos;
    while (pos < text.length() && isDigit(text.charAt(pos))) {
      pos++;
    }
    return pos - start;
  }

  private boolean skipBlanks() {
    int start = pos;
    while (pos < text.length() && (text.charAt(pos) == ' ' || text.charAt(pos) == '\t')) {
      pos++;
    }
    return pos > start;
  }

  private boolean skipPunctuation() {
    boolean found = pos < text.length() && Characters.isPunctuation(text.charAt(pos));
    pos += found ? 1 : 0;
    return found;
  }

  private boolean skip(char c) {
    boolean found = pos < text.length() && text.charAt(pos) == c;
    pos += found ? 1 : 0;
    return found;
  }
}
