package io.rutile.coprocessor.function;

import io.rutile.coprocessor.type.Calendar;
import io.rutile.coprocessor.type.TimeMath;
import io.rutile.coprocessor.type.Times;
import java.util.List;

/** Formats times with {@code DATE_FORMAT} patterns. The month and day must not be 0. */
final class TimeFormat {
  static final List<String> MONTHS =
      List.of(
          "January",
          "February",
          "March",
          "April",
          "May",
          "June",
          "July",
          "August",
          "September",
          "October",
          "November",
          "December");

  private static final List<String> DAYS =
      List.of("Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday");

  static final int ABBREVIATION = 3;

  private TimeFormat() {}

  static String dayName(long time) {
    return DAYS.get(Calendar.weekday(TimeMath.epochDay(time)));
  }

  static String format(long time, String pattern) {
    StringBuilder text = new StringBuilder(pattern.length() + 16);
    for (int i = 0; i < pattern.length(); i++) {
      char c = pattern.charAt(i);
      if (c != '%') {
        text.append(c);
      } else if (++i < pattern.length()) {
        append(text, time, pattern.charAt(i));
      }
    }
    return text.toString();
  }

  private static void append(StringBuilder text, long time, char letter) {
    int hour = Times.hour(time);
    int hourOf12 = hour % 12 == 0 ? 12 : hour % 12;
    switch (letter) {
      case 'Y' -> digits(text, Times.year(time), 4);
      case 'y' -> digits(text, Times.year(time) % 100, 2);
      case 'M' -> text.append(MONTHS.get(Times.month(time) - 1));
      case 'b' -> text.append(MONTHS.get(Times.month(time) - 1), 0, ABBREVIATION);
      case 'm' -> digits(text, Times.month(time), 2);
      case 'c' -> text.append(Times.month(time));
      case 'd' -> digits(text, Times.day(time), 2);
      case 'e' -> text.append(Times.day(time));
      case 'D' -> text.append(Times.day(time)).append(ordinal(Times.day(time)));
      case 'j' -> digits(text, TimeMath.dayOfYear(time), 3);
      case 'H' -> digits(text, hour, 2);
      case 'k' -> text.append(hour);
      case 'h', 'I' -> digits(text, hourOf12, 2);
      case 'l' -> text.append(hourOf12);
      case 'i' -> digits(text, Times.minute(time), 2);
      case 'S', 's' -> digits(text, Times.second(time), 2);
      case 'f' -> digits(text, Times.micro(time), 6);
      case 'p' -> text.append(hour < 12 ? "AM" : "PM");
      case 'T' -> clock(text, hour, time);
      case 'r' -> clock(text, hourOf12, time).append(hour < 12 ? " AM" : " PM");
      case 'W' -> text.append(dayName(time));
      case 'a' -> text.append(dayName(time), 0, ABBREVIATION);
      case 'w' -> text.append(TimeMath.weekdayFromSunday(time));
      case 'U' -> digits(text, TimeMath.week(time, 0), 2);
      case 'u' -> digits(text, TimeMath.week(time, 1), 2);
      case 'V' -> digits(text, TimeMath.week(time, 2), 2);
      case 'v' -> digits(text, TimeMath.week(time, 3), 2);
      case 'X' -> weekYear(text, time, 2);
      case 'x' -> weekYear(text, time, 3);
      default -> text.append(letter);
    }
  }

  private static StringBuilder digits(StringBuilder text, long number, int width) {
    return Times.digits(text, number, width);
  }

  private static StringBuilder clock(StringBuilder text, int hour, long time) {
    digits(text, hour, 2).append(':');
    digits(text, Times.minute(time), 2).append(':');
    return digits(text, Times.second(time), 2);
  }

  private static void weekYear(StringBuilder text, long time, int mode) {
    long yearWeek = TimeMath.yearWeek(time, mode);
    digits(text, yearWeek == TimeMath.BEFORE_ALL_WEEKS ? yearWeek : yearWeek / 100, 4);
  }

  private static String ordinal(int day) {
    return switch (day) {
      case 1, 21, 31 -> "st";
      case 2, 22 -> "nd";
      case 3, 23 -> "rd";
      default -> "th";
    };
  }
}
