package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.vector.Column;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The unit in {@code date + INTERVAL 1 DAY}: a simple unit, or a compound one such as DAY_HOUR. */
enum IntervalUnit {
  MICROSECOND(0, 0),
  SECOND(1, 0),
  MINUTE(60, 0),
  HOUR(3600, 0),
  DAY(86_400, 0),
  WEEK(7 * 86_400, 0),
  MONTH(0, 1),
  QUARTER(0, 3),
  YEAR(0, 12),
  SECOND_MICROSECOND(Field.MICROSECOND, 2),
  MINUTE_MICROSECOND(Field.MICROSECOND, 3),
  MINUTE_SECOND(Field.SECOND, 2),
  HOUR_MICROSECOND(Field.MICROSECOND, 4),
  HOUR_SECOND(Field.SECOND, 3),
  HOUR_MINUTE(Field.MINUTE, 2),
  DAY_MICROSECOND(Field.MICROSECOND, 5),
  DAY_SECOND(Field.SECOND, 4),
  DAY_MINUTE(Field.MINUTE, 3),
  DAY_HOUR(Field.HOUR, 2),
  YEAR_MONTH(Field.MONTH, 2);

  /** The fields of a time, most significant first. */
  enum Field {
    YEAR,
    MONTH,
    DAY,
    HOUR,
    MINUTE,
    SECOND,
    MICROSECOND
  }

  /** Seconds in one unit; 0 for MICROSECOND, month-based units and compound units. */
  final long seconds;

  final long months;

  /** The last field of a compound unit; YEAR for a simple unit. */
  final Field lastField;

  /** The number of fields in a compound unit; 0 for a simple unit. */
  final int fieldCount;

  IntervalUnit(long seconds, long months) {
    this(seconds, months, Field.YEAR, 0);
  }

  IntervalUnit(Field lastField, int fieldCount) {
    this(0, 0, lastField, fieldCount);
  }

  IntervalUnit(long seconds, long months, Field lastField, int fieldCount) {
    this.seconds = seconds;
    this.months = months;
    this.lastField = lastField;
    this.fieldCount = fieldCount;
  }

  /** Throws {@link PlanException} unless the argument is a constant string that names a unit. */
  static IntervalUnit of(@Nullable Column constant) {
    if (constant == null || constant.isNull(0)) {
      throw new PlanException("unknown unit type");
    }
    String name = TimeColumns.lossyTextAt(constant, 0);
    try {
      return valueOf(name.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw new PlanException("unknown unit str " + name);
    }
  }

  boolean isCompound() {
    return fieldCount > 0;
  }

  /** Whether the unit has a time-of-day field, which turns a DATE into a DATETIME. */
  boolean hasTimeOfDay() {
    return isCompound() ? lastField.compareTo(Field.HOUR) >= 0 : this.compareTo(DAY) < 0;
  }
}
