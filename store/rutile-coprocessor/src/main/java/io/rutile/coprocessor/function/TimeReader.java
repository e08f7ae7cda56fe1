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
  private int pos;

  /** The parsed fields, from year to microsecond. */
  private final long[] fields = new long[7];

  private boolean hasHour24;
  private long hour12;

  /** {@code A} or {@code P} once AM or PM has been read. */
  private char meridiem;

  TimeReader(String text) {
    this.text = Whitespace.trim(text);
  }

  /** The fields read so far as a DATETIME, even if parsing failed. */
  long time() {
    return Times.of(fields, MysqlType.DATETIME, 0);
  }

  /** Whether input remains after the end of the pattern. */
  boolean hasRemaining() {
    return pos < text.length();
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
      boolean isSpecifier = letter == '%';
      if (!isSpecifier && letter < ASCII_END && i + 1 == trimmed.length()) {
        // TiKV ignores a final literal character in the pattern.
        return finishHour();
      }
      if (isSpecifier && ++i == trimmed.length()) {
        return false;
      }
      if (pos == text.length()) {
        if (isSpecifier) {
          handleMissingField(trimmed.charAt(i));
        }
        return finishHour();
      }
      if (!(isSpecifier ? readSpecifier(trimmed.charAt(i)) : skip(letter))) {
        return false;
      }
    }
    skipSpace();
    return finishHour();
  }

  /** Handles a specifier that comes after the end of the string. */
  private void handleMissingField(char letter) {
    if (letter == 'p') {
      meridiem = MISSING_MERIDIEM;
    } else if (letter == 'H') {
      hasHour24 = true;
    } else if (letter == 'h') {
      hour12 = 0;
    }
  }

  /** Combines a 12-hour value with AM or PM. */
  private boolean finishHour() {
    if (meridiem == 0) {
      fields[HOUR] = hour12 == HALF_DAY ? 0 : fields[HOUR];
      return true;
    }
    if (hasHour24 || fields[HOUR] == 0) {
      return false;
    }
    if (fields[HOUR] == HALF_DAY) {
      fields[HOUR] = meridiem == 'A' ? 0 : HALF_DAY;
    } else if (meridiem == 'P') {
      fields[HOUR] += HALF_DAY;
    }
    return true;
  }

  private boolean readSpecifier(char letter) {
    return switch (letter) {
      case 'Y' -> readYear(4);
      case 'y' -> readYear(2);
      case 'm', 'c' -> readNumber(1, 0, 12);
      case 'd', 'e' -> readNumber(2, 0, 31);
      case 'H', 'k' -> {
        hasHour24 = true;
        yield readNumber(HOUR, 0, 23);
      }
      case 'h', 'I', 'l' -> {
        boolean parsed = readNumber(HOUR, 1, HALF_DAY);
        hour12 = fields[HOUR];
        yield parsed;
      }
      case 'i' -> readNumber(4, 0, 59);
      case 's', 'S' -> readNumber(5, 0, 59);
      case 'f' -> readMicroseconds();
      case 'j' -> readDigits(3) > 0;
      case 'p' -> readMeridiem();
      case 'T' -> readTimeOfDay(true);
      case 'r' -> readTimeOfDay(false);
      case 'M' -> readMonth(false);
      case 'b' -> readMonth(true);
      case '#' -> skipAll(Characters::isDigit);
      case '.' -> skipAll(Characters::isPunctuation);
      case '@' -> skipAll(Character::isAlphabetic);
      default -> text.startsWith("%" + letter, pos) && skip('%') && skip(letter);
    };
  }

  private boolean readYear(int width) {
    int start = pos;
    long year = readDigits(width);
    fields[0] = pos - start > 2 ? year : Times.withCentury(year);
    return pos > start;
  }

  private boolean readNumber(int field, int min, int max) {
    long number = readDigits(2);
    if (number < min || number > max) {
      return false;
    }
    fields[field] = number;
    return true;
  }

  private boolean readMicroseconds() {
    int start = pos;
    long micros = Math.max(readDigits(Times.MAX_FSP), 0);
    for (int i = pos - start; i < Times.MAX_FSP; i++) {
      micros *= 10;
    }
    fields[6] = micros;
    return true;
  }

  private boolean readMonth(boolean abbreviated) {
    for (int i = 0; i < TimeFormat.MONTHS.size(); i++) {
      String name = TimeFormat.MONTHS.get(i);
      int length = abbreviated ? TimeFormat.ABBREVIATION_LENGTH : name.length();
      if (text.regionMatches(true, pos, name, 0, length)) {
        fields[1] = i + 1L;
        pos += length;
        return true;
      }
    }
    return false;
  }

  private boolean readMeridiem() {
    for (String name : MERIDIEMS) {
      if (text.regionMatches(true, pos, name, 0, name.length())) {
        meridiem = name.charAt(0);
        pos += name.length();
        return true;
      }
    }
    return false;
  }

  /** Reads {@code hh:mm:ss}, followed by AM or PM on a 12-hour clock. The input may end early. */
  private boolean readTimeOfDay(boolean is24Hour) {
    if (!(is24Hour ? readNumber(HOUR, 0, 23) : readNumber(HOUR, 1, HALF_DAY))) {
      return false;
    }
    fields[HOUR] = is24Hour ? fields[HOUR] : fields[HOUR] % HALF_DAY;
    for (int field = HOUR + 1; field < 6; field++) {
      skipSpace();
      if (pos == text.length()) {
        return true;
      }
      if (!skip(':')) {
        return false;
      }
      skipSpace();
      if (pos == text.length()) {
        return true;
      }
      if (!readNumber(field, 0, 59)) {
        return false;
      }
    }
    return is24Hour || readClockMeridiem();
  }

  private boolean readClockMeridiem() {
    skipSpace();
    char previous = meridiem;
    if (pos < text.length()) {
      if (!readMeridiem()) {
        return false;
      }
      fields[HOUR] += meridiem == 'P' ? HALF_DAY : 0;
      meridiem = previous;
    }
    return true;
  }

  /** Reads a number of up to {@code max} digits, or returns -1 if there is none. */
  private long readDigits(int max) {
    int start = pos;
    long number = 0;
    while (pos < text.length() && pos - start < max && Characters.isDigit(text.charAt(pos))) {
      number = number * 10 + text.charAt(pos++) - '0';
    }
    return pos == start ? -1 : number;
  }

  private void skipSpace() {
    while (pos < text.length() && Whitespace.isSpace(text.charAt(pos))) {
      pos++;
    }
  }

  /** Tests whether a character belongs to a class. */
  private interface CharPredicate {
    boolean test(char c);
  }

  private boolean skipAll(CharPredicate predicate) {
    while (pos < text.length() && predicate.test(text.charAt(pos))) {
      pos++;
    }
    return true;
  }

  private boolean skip(char c) {
    boolean found = pos < text.length() && text.charAt(pos) == c;
    pos += found ? 1 : 0;
    return found;
  }
}
