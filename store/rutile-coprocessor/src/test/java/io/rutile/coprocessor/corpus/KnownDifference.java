package io.rutile.coprocessor.corpus;

import java.util.List;

/** The recorded cases in which Rutile deliberately differs from TiKV, identified by prefix. */
enum KnownDifference {
  /**
   * TiKV's multiplication carries at most one from word to word. If a product has more words than
   * fit, a carry can be lost, and the product is wrong by a power of 10^9.
   */
  LOST_CARRY("MultiplyDecimal select decimal decimal:9999999999999999999.999999999 decimal:6632"),

  /** TiDB and MySQL treat a NULL mode as mode 0. */
  NULL_WEEK_MODE("WeekWithMode select bigint datetime:2020-01-01 00:00:00 bigint:NULL"),
  NULL_YEAR_WEEK_MODE("YearWeekWithMode select bigint datetime:2020-01-01 00:00:00 bigint:NULL"),

  /** Samoa abolished daylight saving time in 2021, after TiKV's tz database was built. */
  OLDER_TIME_ZONES("FromUnixTime1Arg select;tz=Pacific/Apia datetime decimal(20,0):1700000000");

  private final String prefix;

  KnownDifference(String prefix) {
    this.prefix = prefix;
  }

  static boolean matches(String difference) {
    return List.of(values()).stream().anyMatch(known -> difference.startsWith(known.prefix));
  }
}
