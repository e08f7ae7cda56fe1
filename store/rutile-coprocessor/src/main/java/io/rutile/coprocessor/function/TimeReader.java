package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.type.Characters;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.type.Whitespace;
import java.util.List;

/**
 * Parses one string with a {@code STR_TO_DATE} pattern.
 *
 * <p>The string may end early, leaving the missing fields 0. Whitespace between fields is ignored
 * in both the string and the pattern.
 */
final class TimeReader {
  private static final int HOUR = 3;
  private static final int HALF_DAY = 12;
  private static final char ASCII_END = 0x80;
  private static final List<String> MERIDIEMS = List.of("AM", "PM");

  /** The pattern has {@code %p}, but the string ended before it. */
  private static final char MISSING_MERIDIEM = '-';

  private final String text;
  private int at;

  /** The parsed fields, from year to microsecond. */
  private final long[] parts = new long[7];

  private boolean hasHourOf24;
  private long hourOf12;

  /** {@code A} or {@code P} once AM or PM has been read. */
  private char meridiem;

  TimeReader(String text) {
    this.text = Whitespace.trim(text);
  }

  /** The fields read so far as a DATETIME, even if parsing failed. */
  long time() {
    return Times.of(parts, MysqlType.DATETIME, 0);
  }

  /** Whether input remains after the end of the pattern. */
  boolean hasRest() {
    return at < text.length();
  }

  /** Returns false if the string does not match the pattern. */
  boolean read(String pattern) {
    String trimmed = Whitespace.trim(pattern);
    for (int i = 0; i < trimmed.length(); i++) {
      char letter = trimmed.charAt(i);
      if (Whitespace.isSpace(letter)) {
        continue;
      }
      skipSpace();
      boolean part = letter == '%';
      if (!part && letter < ASCII_END && i + 1 == trimmed.length()) {
        // TiKV ignores a final literal character in the pattern.
        return finishHour();
      }
      if (part && ++i == trimmed.length()) {
        return false;
      }
      if (at == text.length()) {
        if (part) {
          miss(trimmed.charAt(i));
        }
        return finishHour();
      }
      if (!(part ? readPart(trimmed.charAt(i)) : skip(letter))) {
        return false;
      }
    }
    skipSpace();
    return finishHour();
  }

  /** Handles a specifier that comes after the end of the string. */
  private void miss(char letter) {
    if (letter == 'p') {
      meridiem = MISSING_MERIDIEM;
    } else if (letter == 'H') {
      hasHourOf24 = true;
    } else if (letter == 'h') {
      hourOf12 = 0;
    }
  }

  /** Combines a 12-hour value with AM or PM. */
  private boolean finishHour() {
    if (meridiem == 0) {
      parts[HOUR] = hourOf12 == HALF_DAY ? 0 : parts[HOUR];
      return true;
    }
    if (hasHourOf24 || parts[HOUR] == 0) {
      return false;
    }
    if (parts[HOUR] == HALF_DAY) {
      parts[HOUR] = meridiem == 'A' ? 0 : HALF_DAY;
    } else if (meridiem == 'P') {
      parts[HOUR] += HALF_DAY;
    }
    return true;
  }

  private boolean readPart(char letter) {
    return switch (letter) {
      case 'Y' -> readYear(4);
      case 'y' -> readYear(2);
      case 'm', 'c' -> readNumber(1, 0, 12);
      case 'd', 'e' -> readNumber(2, 0, 31);
      case 'H', 'k' -> {
        hasHourOf24 = true;
        yield readNumber(HOUR, 0, 23);
      }
      case 'h', 'I', 'l' -> {
        boolean read = readNumber(HOUR, 1, HALF_DAY);
        hourOf12 = parts[HOUR];
        yield read;
      }
      case 'i' -> readNumber(4, 0, 59);
      case 's', 'S' -> readNumber(5, 0, 59);
      case 'f' -> readMicroseconds();
      case 'j' -> digits(3) > 0;
      case 'p' -> readMeridiem();
      case 'T' -> readClock(true);
      case 'r' -> readClock(false);
      case 'M' -> readMonth(false);
      case 'b' -> readMonth(true);
      case '#' -> skipAll(Characters::isDigit);
      case '.' -> skipAll(Characters::isPunctuation);
      case '@' -> skipAll(Character::isAlphabetic);
      default -> text.startsWith("%" + letter, at) && skip('%') && skip(letter);
    };
  }

  private boolean readYear(int width) {
    int start = at;
    long year = digits(width);
    parts[0] = at - start > 2 ? year : Times.withCentury(year);
    return at > start;
  }

  private boolean readNumber(int part, int min, int max) {
    long number = digits(2);
    if (number < min || number > max) {
      return false;
    }
    parts[part] = number;
    return true;
  }

  private boolean readMicroseconds() {
    int start = at;
    long micros = Math.max(digits(Times.MAX_FSP), 0);
    for (int i = at - start; i < Times.MAX_FSP; i++) {
      micros *= 10;
    }
    parts[6] = micros;
    return true;
  }

  private boolean readMonth(boolean abbreviated) {
    for (int i = 0; i < TimeFormat.MONTHS.size(); i++) {
      String name = TimeFormat.MONTHS.get(i);
      int length = abbreviated ? TimeFormat.ABBREVIATION : name.length();
      if (text.regionMatches(true, at, name, 0, length)) {
        parts[1] = i + 1L;
        at += length;
        return true;
      }
    }
    return false;
  }

  private boolean readMeridiem() {
    for (String name : MERIDIEMS) {
      if (text.regionMatches(true, at, name, 0, name.length())) {
        meridiem = name.charAt(0);
        at += name.length();
        return true;
      }
    }
    return false;
  }

  /** Reads {@code hh:mm:ss}, followed by AM or PM on a 12-hour clock. The input may end early. */
  private boolean readClock(boolean of24) {
    if (!(of24 ? readNumber(HOUR, 0, 23) : readNumber(HOUR, 1, HALF_DAY))) {
      return false;
    }
    parts[HOUR] = of24 ? parts[HOUR] : parts[HOUR] % HALF_DAY;
    for (int part = HOUR + 1; part < 6; part++) {
      skipSpace();
      if (at == text.length()) {
        return true;
      }
      if (!skip(':')) {
        return false;
      }
      skipSpace();
      if (at == text.length()) {
        return true;
      }
      if (!readNumber(part, 0, 59)) {
        return false;
      }
    }
    return of24 || readClockMeridiem();
  }

  private boolean readClockMeridiem() {
    skipSpace();
    char before = meridiem;
    if (at < text.length()) {
      if (!readMeridiem()) {
        return false;
      }
      parts[HOUR] += meridiem == 'P' ? HALF_DAY : 0;
      meridiem = before;
    }
    return true;
  }

  /** Reads a number of up to {@code max} digits, or returns -1 if there is none. */
  private long digits(int max) {
    int start = at;
    long number = 0;
    while (at < text.length() && at - start < max && Characters.isDigit(text.charAt(at))) {
      number = number * 10 + text.charAt(at++) - '0';
    }
    return at == start ? -1 : number;
  }

  private void skipSpace() {
    while (at < text.length() && Whitespace.isSpace(text.charAt(at))) {
      at++;
    }
  }

  /** Tests whether a character belongs to a class. */
  private interface Kind {
    boolean has(char c);
  }

  private boolean skipAll(Kind kind) {
    while (at < text.length() && kind.has(text.charAt(at))) {
      at++;
    }
    return true;
  }

  private boolean skip(char c) {
    boolean found = at < text.length() && text.charAt(at) == c;
    at += found ? 1 : 0;
    return found;
  }
}
