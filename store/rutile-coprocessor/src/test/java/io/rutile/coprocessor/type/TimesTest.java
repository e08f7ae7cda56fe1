package io.rutile.coprocessor.type;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.Seeds;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.eval.Zone;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.time.temporal.WeekFields;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TimesTest {
  private static final DateTimeFormatter FORMAT =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss");

  private static EvalContext context(ZoneId zone) {
    return new EvalContext(EvalContext.IN_SELECT, 0, zone, 4, 64);
  }

  private static String text(long time) {
    return time == Times.INVALID ? "none" : Times.toText(time);
  }

  @ParameterizedTest
  @CsvSource({
    "2020-01-02 03:04:05.678, 3, 2020-01-02 03:04:05.678",
    "2020-01-02 03:04:05.678, 0, 2020-01-02 03:04:06",
    "2020-12-31 23:59:59.9999, 3, 2021-01-01 00:00:00.000",
    "20-1-2 3:4, 0, 2020-01-02 03:04:00",
    "70.1^2, 0, 1970-01-02 00:00:00",
    "20200102, 0, 2020-01-02 00:00:00",
    "200102030405.5, 1, 2020-01-02 03:04:05.5",
    "2020-01-02T03:04:05+08:00, 0, 2020-01-01 19:04:05",
    "2020-01-02T03:04:05.5Z, 1, 2020-01-02 03:04:05.5",
    "2020-02-30, 0, none",
    "2020-00-00, 0, 2020-00-00 00:00:00",
    "0000-00-00, 0, 0000-00-00 00:00:00",
    "2020-01-02., 0, none",
    "2020-01-02 25:00, 0, none",
    "noon, 0, none",
  })
  void parsesText(String input, int fsp, String expected) {
    EvalContext context = context(ZoneOffset.UTC);
    assertThat(text(Times.parse(context, input, MysqlType.DATETIME, fsp))).isEqualTo(expected);
  }

  @Seeds(5)
  void packedFormRoundTripsInAnyZone(long seed) {
    Random random = new Random(seed);
    String[] zones = {"UTC", "America/New_York", "Australia/Lord_Howe", "Asia/Kathmandu"};
    for (int i = 0; i < 5_000; i++) {
      ZoneId zone = ZoneId.of(zones[i % zones.length]);
      EvalContext context = context(zone);
      ZonedDateTime instant =
          Instant.ofEpochSecond(random.nextInt(1, Integer.MAX_VALUE)).atZone(zone);
      if (instant.withEarlierOffsetAtOverlap().getOffset().equals(instant.getOffset())) {
        String input = instant.toLocalDateTime().toString();
        long time = Times.parse(context, input, MysqlType.TIMESTAMP, 0);
        long packed = Times.toPacked(context, time);
        assertThat(Times.epochSecond(context, time)).isEqualTo(instant.toEpochSecond());
        assertThat(Times.fromPacked(context, packed, MysqlType.TIMESTAMP, 0)).isEqualTo(time);
      }
    }
  }

  @Test
  void calendarAgreesWithJava() {
    for (LocalDate date = LocalDate.of(0, 1, 1); date.getYear() < 2450; date = date.plusDays(1)) {
      int year = date.getYear();
      int month = date.getMonthValue();
      int day = date.getDayOfMonth();
      long epochDay = date.toEpochDay();
      assertThat(Calendar.epochDay(year, month, day)).isEqualTo(epochDay);
      assertThat(Calendar.date(epochDay)).isEqualTo((year << 4 | month) << 5 | day);
      assertThat(DayOfWeek.of(Calendar.weekday(epochDay) + 1)).isEqualTo(date.getDayOfWeek());
      if (year > 0) {
        int week = date.get(WeekFields.ISO.weekOfWeekBasedYear());
        int weekYear = date.get(WeekFields.ISO.weekBasedYear());
        assertThat(Calendar.yearWeek(year, month, day, 3)).isEqualTo(weekYear * 100 + week);
      }
    }
  }

  @Test
  void detectsADaylightSavingGap() {
    Zone berlin = Zone.of(ZoneId.of("Europe/Berlin"));
    long local = LocalDate.of(2023, 3, 26).toEpochDay() * 86_400 + 9_000;
    assertThat(berlin.toEpochSecond(local)).isEqualTo(Zone.IN_GAP);
    assertThat(berlin.gapTransition(local)).isEqualTo(local - 5_400);
    assertThat(berlin.toEpochSecond(local + 1_800)).isEqualTo(local - 5_400);
  }

  @Seeds(3)
  void sumsAgreeWithJava(long seed) {
    Random random = new Random(seed);
    EvalContext context = context(ZoneOffset.UTC);
    LocalDateTime first = LocalDateTime.of(1000, 1, 1, 0, 0);
    for (int i = 0; i < 5_000; i++) {
      LocalDateTime start = first.plusSeconds(random.nextLong(8_000L * 365 * 86_400));
      long time = Times.parse(context, start.toString(), MysqlType.DATETIME, 0);
      long seconds = random.nextLong(-1L << 34, 1L << 34);
      int months = random.nextInt(-6_000, 6_000);
      assertThat(text(TimeMath.addSeconds(context, time, seconds, 0)))
          .isEqualTo(FORMAT.format(start.plusSeconds(seconds)));
      assertThat(text(TimeMath.addMonths(context, time, months)))
          .isEqualTo(FORMAT.format(start.plusMonths(months)));
      LocalDateTime end = start.plusSeconds(seconds);
      if (start.getDayOfMonth() <= 28 && end.getDayOfMonth() <= 28) {
        assertThat(TimeMath.monthsBetween(time, TimeMath.addSeconds(context, time, seconds, 0)))
            .isEqualTo(ChronoUnit.MONTHS.between(start, end));
      }
    }
  }
}
