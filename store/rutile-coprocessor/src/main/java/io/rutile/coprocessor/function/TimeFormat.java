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

  static final int ABBREVIATION_LENGTH = 3;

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

  private static void append(StringBuilder text, long time, char specifier) {
    int hour = Times.hour(time);
    int hour12 = hour % 12 == 0 ? 12 : hour % 12;
    switch (specifier) {
      case 'Y' -> appendDigits(text, Times.year(time), 4);
      case 'y' -> appendDigits(text, Times.year(time) % 100, 2);
      case 'M' -> text.append(MONTHS.get(Times.month(time) - 1));
      case 'b' -> text.append(MONTHS.get(Times.month(time) - 1), 0, ABBREVIATION_LENGTH);
      case 'm' -> appendDigits(text, Times.month(time), 2);
      case 'c' -> text.append(Times.month(time));
      case 'd' -> appendDigits(text, Times.day(time), 2);
      case 'e' -> text.append(Times.day(time));
      case 'D' -> text.append(Times.day(time)).append(ordinal(Times.day(time)));
      case 'j' -> appendDigits(text, TimeMath.dayOfYear(time), 3);
      case 'H' -> appendDigits(text, hour, 2);
      case 'k' -> text.append(hour);
      case 'h', 'I' -> appendDigits(text, hour12, 2);
      case 'l' -> text.append(hour12);
      case 'i' -> appendDigits(text, Times.minute(time), 2);
      case 'S', 's' -> appendDigits(text, Times.second(time), 2);
      case 'f' -> appendDigits(text, Times.micro(time), 6);
      case 'p' -> text.append(hour < 12 ? "AM" : "PM");
      case 'T' -> appendTimeOfDay(text, hour, time);
      case 'r' -> appendTimeOfDay(text, hour12, time).append(hour < 12 ? " AM" : " PM");
      case 'W' -> text.append(dayName(time));
      case 'a' -> text.append(dayName(time), 0, ABBREVIATION_LENGTH);
      case 'w' -> text.append(TimeMath.weekdayFromSunday(time));
      case 'U' -> appendDigits(text, TimeMath.week(time, 0), 2);
      case 'u' -> appendDigits(text, TimeMath.week(time, 1), 2);
      case 'V' -> appendDigits(text, TimeMath.week(time, 2), 2);
      case 'v' -> appendDigits(text, TimeMath.week(time, 3), 2);
      case 'X' -> appendWeekYear(text, time, 2);
      case 'x' -> appendWeekYear(text, time, 3);
      default -> text.append(specifier);
    }
  }

  private static StringBuilder appendDigits(StringBuilder text, long number, int width) {
    return Times.appendDigits(text, number, width);
  }

  private static StringBuilder appendTimeOfDay(StringBuilder text, int hour, long time) {
    appendDigits(text, hour, 2).append(':');
    appendDigits(text, Times.minute(time), 2).append(':');
    return appendDigits(text, Times.second(time), 2);
  }

  private static void appendWeekYear(StringBuilder text, long time, int mode) {
    long yearWeek = TimeMath.yearWeek(time, mode);
    appendDigits(text, yearWeek == TimeMath.INVALID_YEAR_WEEK ? yearWeek : yearWeek / 100, 4);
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
