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
  private static final int WHOLE_DATE_LENGTH = 12;
  private static final long LARGEST_PART = 0xffff_ffffL;
  private static final long NONE = -1;

  private final String text;
  private int at;

  DurationParser(String text) {
    this.text = Whitespace.trim(text);
  }

  /**
   * Returns the duration, or INVALID. May warn that the text was truncated or the duration clamped.
   *
   * @param times whether to accept a datetime
   * @param tooLargeIsInvalid whether an overflow gives INVALID rather than the maximum
   */
  long parse(EvalContext context, int fsp, boolean times, boolean tooLargeIsInvalid) {
    if (text.isEmpty()) {
      return Durations.INVALID;
    }
    boolean negative = skip('-');
    skipBlanks();
    int start = at;
    boolean maybeDatetime = times && looksLikeTime();
    at = start;
    long[] parts = readParts();
    skipBlanks();
    long nanos = parts == null ? NONE : readFraction(fsp);
    boolean rest = at < text.length();
    if (parts == null
        || nanos == NONE
        || (rest && (maybeDatetime || bytesFrom(start) >= WHOLE_DATE_LENGTH))) {
      return maybeDatetime ? timeOfDay(context, start, fsp) : Durations.INVALID;
    }
    long duration = Durations.of(negative, parts[0], parts[1], parts[2], nanos, fsp);
    if (duration == Durations.TOO_LARGE) {
      if (tooLargeIsInvalid || !context.has(EvalContext.OVERFLOW_AS_WARNING)) {
        return Durations.INVALID;
      }
      context.warn(new EvalException(EvalException.DATA_OUT_OF_RANGE, "DURATION OVERFLOW"));
      return Durations.longest(negative, fsp);
    }
    if (duration != Durations.INVALID && rest && warnsOfTruncation(context)) {
      context.warn(EvalException.truncated());
    }
    return duration;
  }

  private static boolean warnsOfTruncation(EvalContext context) {
    return context.has(EvalContext.TRUNCATE_AS_WARNING)
        && !context.has(EvalContext.IGNORE_TRUNCATE);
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
  private boolean looksLikeTime() {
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
  private long @Nullable [] readParts() {
    int start = at;
    long days = readNumber();
    if (days != NONE && skipBlanks()) {
      long[] parts = readClock(false);
      if (parts != null) {
        parts[0] += days * 24;
        if (parts[0] <= LARGEST_PART) {
          return parts;
        }
      }
    }
    at = start;
    long[] parts = readClock(true);
    if (parts != null) {
      return parts;
    }
    at = start;
    long digits = readNumber();
    return digits == NONE ? null : new long[] {digits / 10_000, digits / 100 % 100, digits % 100};
  }

  private long @Nullable [] readClock(boolean needsColon) {
    long[] parts = {readNumber(), 0, 0};
    for (int i = 1; i < 3 && parts[i - 1] != NONE; i++) {
      int before = at;
      skipBlanks();
      if (!skip(':')) {
        at = before;
        return needsColon && i == 1 ? null : parts;
      }
      skipBlanks();
      parts[i] = readNumber();
    }
    return parts[0] == NONE || parts[1] == NONE || parts[2] == NONE ? null : parts;
  }

  /** Returns nanoseconds, reading one digit more than {@code fsp} for rounding. */
  private long readFraction(int fsp) {
    if (!skip('.')) {
      return 0;
    }
    int start = at;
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
    int start = at;
    int length = skipDigits();
    long number = 0;
    for (int i = start; i < start + length && number <= LARGEST_PART; i++) {
      number = number * 10 + text.charAt(i) - '0';
    }
    return length == 0 || number > LARGEST_PART ? NONE : number;
  }

  private int skipDigits() {
    int start = at;
    while (at < text.length() && isDigit(text.charAt(at))) {
      at++;
    }
    return at - start;
  }

  private boolean skipBlanks() {
    int start = at;
    while (at < text.length() && (text.charAt(at) == ' ' || text.charAt(at) == '\t')) {
      at++;
    }
    return at > start;
  }

  private boolean skipPunctuation() {
    boolean found = at < text.length() && Characters.isPunctuation(text.charAt(at));
    at += found ? 1 : 0;
    return found;
  }

  private boolean skip(char c) {
    boolean found = at < text.length() && text.charAt(at) == c;
    at += found ? 1 : 0;
    return found;
  }
}
