package io.rutile.coprocessor.type;

/**
 * Day and week calculations in the proleptic Gregorian calendar, which MySQL uses. Days are counted
 * from 1970-01-01, or as {@code TO_DAYS} does.
 */
public final class Calendar {
  /** {@code TO_DAYS('1970-01-01')}. */
  private static final int EPOCH_DAY_NUMBER = 719_528;

  private static final int DAYS_IN_400_YEARS = 146_097;

  /** The bits of a {@code WEEK} mode. */
  public static final int MONDAY_FIRST = 1;

  public static final int WEEK_YEAR = 2;
  public static final int FIRST_WEEKDAY = 4;

  private Calendar() {}

  public static boolean isLeapYear(long year) {
    return (year & 3) == 0 && (year % 100 != 0 || year % 400 == 0);
  }

  /** Returns the number of days in the month, or 31 for month 0. */
  public static int lastDay(long year, long month) {
    return switch ((int) month) {
      case 4, 6, 9, 11 -> 30;
      case 2 -> isLeapYear(year) ? 29 : 28;
      default -> 31;
    };
  }

  /** Days since 1970-01-01. A day past the end of its month rolls over into the next. */
  public static long epochDay(long year, long month, long day) {
    // Start the year in March, so that the leap day comes last.
    long shifted = month > 2 ? year : year - 1;
    long era = Math.floorDiv(shifted, 400);
    long yearOfEra = shifted - era * 400;
    long dayOfYear = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5 + day - 1;
    long dayOfEra = yearOfEra * 365 + yearOfEra / 4 - yearOfEra / 100 + dayOfYear;
    return era * DAYS_IN_400_YEARS + dayOfEra - 719_468;
  }

  /** The date of a day since 1970-01-01, as {@code (year * 16 + month) * 32 + day}. */
  public static long date(long epochDay) {
    long shifted = epochDay + 719_468;
    long era = Math.floorDiv(shifted, DAYS_IN_400_YEARS);
    long dayOfEra = shifted - era * DAYS_IN_400_YEARS;
    long yearOfEra =
        (dayOfEra - dayOfEra / 1460 + dayOfEra / 36_524 - dayOfEra / (DAYS_IN_400_YEARS - 1)) / 365;
    long dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100);
    long month = (5 * dayOfYear + 2) / 153;
    long day = dayOfYear - (153 * month + 2) / 5 + 1;
    month += month < 10 ? 3 : -9;
    long year = yearOfEra + era * 400 + (month <= 2 ? 1 : 0);
    return (year << 4 | month) << 5 | day;
  }

  /** {@code TO_DAYS}: MySQL counts no leap day in year 0. */
  public static long dayNumber(long year, long month, long day) {
    return epochDay(year, month, day) + EPOCH_DAY_NUMBER + (year == 0 && month <= 2 ? 1 : 0);
  }

  /** Converts a {@link #dayNumber} after year 0 to an epoch day. */
  static long epochDayOf(long dayNumber) {
    return dayNumber - EPOCH_DAY_NUMBER;
  }

  /** 0 for Monday to 6 for Sunday. */
  public static int weekday(long epochDay) {
    return (int) Math.floorMod(epochDay + 3, 7L);
  }

  /**
   * The week and its year, as {@code year * 100 + week}. The year is -1 for days before the first
   * week of year 0.
   *
   * @param mode a {@code WEEK} mode; other bits are ignored
   */
  public static long yearWeek(long year, long month, long day, long mode) {
    boolean mondayFirst = (mode & MONDAY_FIRST) != 0;
    boolean firstWeekday = (mode & FIRST_WEEKDAY) != 0 == mondayFirst;
    boolean weekYear = (mode & WEEK_YEAR) != 0;
    long today = dayNumber(year, month, day);
    long first = dayNumber(year, 1, 1);
    long weekday = (first + (mondayFirst ? 5 : 6)) % 7;
    if (month == 1 && day <= 7 - weekday) {
      if (!weekYear && firstWeekStartsAfterJan1(weekday, firstWeekday)) {
        return year * 100;
      }
      weekYear = true;
      year--;
      int days = daysInYear(year);
      first -= days;
      weekday = (weekday + 53 * 7 - days) % 7;
    }
    long days = today - first + weekday - (firstWeekStartsAfterJan1(weekday, firstWeekday) ? 7 : 0);
    if (weekYear && days >= 52 * 7) {
      weekday = (weekday + daysInYear(year)) % 7;
      if (!firstWeekStartsAfterJan1(weekday, firstWeekday)) {
        return (year + 1) * 100 + 1;
      }
    }
    return year * 100 + days / 7 + 1;
  }

  /** Whether January 1 on this weekday belongs to the previous year's last week. */
  private static boolean firstWeekStartsAfterJan1(long weekday, boolean firstWeekday) {
    return firstWeekday ? weekday != 0 : weekday >= 4;
  }

  private static int daysInYear(long year) {
    return year != 0 && isLeapYear(year) ? 366 : 365;
  }
}
