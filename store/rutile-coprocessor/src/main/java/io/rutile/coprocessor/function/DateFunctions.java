package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.DATETIME;
import static io.rutile.coprocessor.eval.EvalType.DURATION;
import static io.rutile.coprocessor.eval.EvalType.INT;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Calendar;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.TimeMath;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;
import java.util.function.LongBinaryOperator;
import java.util.function.LongUnaryOperator;

/**
 * Functions that extract fields from times and durations, and compute day names, week numbers and
 * differences.
 */
public final class DateFunctions {
  private DateFunctions() {}

  public static void define(FunctionTable table) {
    defineFields(table);
    defineDayFunctions(table);
    defineWeekFunctions(table);
    defineDifferences(table);
    defineCurrentTime(table);
  }

  private static void defineFields(FunctionTable table) {
    defineField(table, ScalarFuncSig.Hour, DURATION, Durations::hour);
    defineField(table, ScalarFuncSig.Minute, DURATION, Durations::minute);
    defineField(table, ScalarFuncSig.Second, DURATION, Durations::second);
    defineField(table, ScalarFuncSig.MicroSecond, DURATION, Durations::micro);
    defineField(table, ScalarFuncSig.TimeToSec, DURATION, Durations::seconds);
    defineField(table, ScalarFuncSig.Month, DATETIME, Times::month);
    defineField(table, ScalarFuncSig.Quarter, DATETIME, time -> (Times.month(time) + 2) / 3);
    defineDateField(table, ScalarFuncSig.Year, Times::year);
    defineDateField(table, ScalarFuncSig.DayOfMonth, Times::day);
  }

  /**
   * Defines a function that extracts a field. The extractor must accept any bit pattern, because it
   * also runs on NULL rows.
   */
  private static void defineField(
      FunctionTable table, ScalarFuncSig name, EvalType type, LongUnaryOperator extractor) {
    table.define(
        name,
        Signature.of(
            INT,
            List.of(type),
            site ->
                (context, arguments, rows, result) -> {
                  arguments[0].broadcast(rows);
                  result.resize(rows);
                  long[] from = arguments[0].longs();
                  long[] to = result.longs();
                  System.arraycopy(arguments[0].nulls(), 0, result.nulls(), 0, rows);
                  for (int row = 0; row < rows; row++) {
                    to[row] = extractor.applyAsLong(from[row]);
                  }
                }));
  }

  /**
   * Defines a function that extracts a date field. It returns 0 for the zero date, unless the SQL
   * mode forbids that date.
   */
  private static void defineDateField(
      FunctionTable table, ScalarFuncSig name, LongUnaryOperator extractor) {
    table.define(
        name,
        Signature.strict(
            INT,
            List.of(DATETIME),
            (context, arguments, row, result) -> {
              long time = arguments[0].longAt(row);
              if (Times.isZero(time) && context.hasMode(EvalContext.NO_ZERO_DATE)) {
                reportInvalid(context, time);
                result.appendNull();
              } else {
                result.appendLong(extractor.applyAsLong(time));
              }
            }));
  }

  private static void defineDayFunctions(FunctionTable table) {
    dateFunction(table, ScalarFuncSig.WeekDay, time -> Calendar.weekday(TimeMath.epochDay(time)));
    dateFunction(table, ScalarFuncSig.DayOfWeek, time -> TimeMath.weekdayFromSunday(time) + 1);
    dateFunction(table, ScalarFuncSig.DayOfYear, TimeMath::dayOfYear);
    dateFunction(table, ScalarFuncSig.ToDays, TimeMath::dayNumber);
    dateFunction(
        table,
        ScalarFuncSig.ToSeconds,
        time -> TimeMath.dayNumber(time) * 86_400 + Times.secondOfDay(time));
    defineName(table, ScalarFuncSig.DayName, TimeFormat::dayName);
    defineName(
        table, ScalarFuncSig.MonthName, time -> TimeFormat.MONTHS.get(Times.month(time) - 1));
    table.define(
        ScalarFuncSig.Date,
        Signature.strict(
            DATETIME,
            List.of(DATETIME),
            dateFunction(time -> Times.withType(time, MysqlType.DATE))));
    table.define(
        ScalarFuncSig.LastDay,
        Signature.strict(
            DATETIME,
            List.of(DATETIME),
            TimeColumns.values((context, arguments, row) -> {
              long time = arguments[0].longAt(row);
              if (Times.month(time) == 0) {
                reportInvalid(context, time);
                return Times.INVALID;
              }
              return TimeMath.lastDay(time);
            })));
  }

  private static void dateFunction(
      FunctionTable table, ScalarFuncSig name, LongUnaryOperator function) {
    table.define(name, Signature.strict(INT, List.of(DATETIME), dateFunction(function)));
  }

  /** Wraps a function of a date to return NULL, with a warning, if the month or day is 0. */
  private static Signature.RowFunction dateFunction(LongUnaryOperator function) {
    return (context, arguments, row, result) -> {
      long time = arguments[0].longAt(row);
      if (reportIfZeroInDate(context, time)) {
        result.appendNull();
      } else {
        result.appendLong(function.applyAsLong(time));
      }
    };
  }

  /** Returns a date's day or month name. */
  private interface NameFunction {
    String of(long time);
  }

  private static void defineName(FunctionTable table, ScalarFuncSig signature, NameFunction name) {
    table.define(
        signature,
        Signature.strict(
            BYTES,
            List.of(DATETIME),
            TimeColumns.texts((context, arguments, row) -> {
              long time = arguments[0].longAt(row);
              return reportIfZeroInDate(context, time) ? null : name.of(time);
            })));
  }

  /** If the month or day is 0, reports an invalid time and returns true. */
  static boolean reportIfZeroInDate(EvalContext context, long time) {
    boolean zeroInDate = Times.hasZeroInDate(time);
    if (zeroInDate) {
      reportInvalid(context, time);
    }
    return zeroInDate;
  }

  private static void reportInvalid(EvalContext context, long time) {
    context.handleInvalidTime(EvalException.incorrectTime(Times.toText(time)));
  }

  private static void defineWeekFunctions(FunctionTable table) {
    dateFunction(table, ScalarFuncSig.WeekWithoutMode, time -> TimeMath.week(time, 0));
    dateFunction(table, ScalarFuncSig.WeekOfYear, time -> TimeMath.week(time, 3));
    dateFunction(table, ScalarFuncSig.YearWeekWithoutMode, time -> TimeMath.yearWeek(time, 0));
    defineWithWeekMode(table, ScalarFuncSig.WeekWithMode, TimeMath::week);
    defineWithWeekMode(table, ScalarFuncSig.YearWeekWithMode, TimeMath::yearWeek);
  }

  /** A NULL mode is mode 0, as in TiDB. */
  private static void defineWithWeekMode(
      FunctionTable table, ScalarFuncSig name, LongBinaryOperator function) {
    table.define(
        name,
        Signature.of(
            INT,
            List.of(DATETIME, INT),
            site ->
                (context, arguments, rows, result) -> {
                  for (int row = 0; row < rows; row++) {
                    if (arguments[0].isNull(row)
                        || reportIfZeroInDate(context, arguments[0].longAt(row))) {
                      result.appendNull();
                    } else {
                      long mode = arguments[1].isNull(row) ? 0 : arguments[1].longAt(row);
                      result.appendLong(function.applyAsLong(arguments[0].longAt(row), mode));
                    }
                  }
                }));
  }

  private static void defineDifferences(FunctionTable table) {
    table.define(
        ScalarFuncSig.DateDiff,
        Signature.strict(
            INT,
            List.of(DATETIME, DATETIME),
            (context, arguments, row, result) -> {
              long from = arguments[1].longAt(row);
              long to = arguments[0].longAt(row);
              if (Times.isValidDatetime(from) && Times.isValidDatetime(to)) {
                result.appendLong(TimeMath.epochDay(to) - TimeMath.epochDay(from));
              } else {
                result.appendNull();
              }
            }));
    table.define(
        ScalarFuncSig.TimestampDiff,
        Signature.of(
            INT,
            List.of(BYTES, DATETIME, DATETIME),
            site -> {
              IntervalUnit unit = IntervalUnit.of(site.constants().get(0));
              if (unit.isCompound()) {
                throw new PlanException("wrong unit " + unit + " for timestamp_diff");
              }
              return Signature.strict((context, arguments, row, result) ->
                  timestampDiff(context, unit, arguments, row, result));
            }));
  }

  private static void timestampDiff(
      EvalContext context, IntervalUnit unit, Column[] arguments, int row, Column result) {
    long from = arguments[1].longAt(row);
    long to = arguments[2].longAt(row);
    if (reportIfZeroInDate(context, from) || reportIfZeroInDate(context, to)) {
      result.appendNull();
    } else if (unit.months > 0) {
      result.appendLong(TimeMath.monthsBetween(from, to) / unit.months);
    } else {
      long micros = TimeMath.microsBetween(from, to);
      result.appendLong(unit.seconds == 0 ? micros : micros / (unit.seconds * 1_000_000));
    }
  }

  private static void defineCurrentTime(FunctionTable table) {
    table.define(
        ScalarFuncSig.SysDateWithoutFsp,
        Signature.strict(
            DATETIME,
            List.of(),
            (context, arguments, row, result) -> result.appendLong(Times.now(context, 0))));
    table.define(
        ScalarFuncSig.SysDateWithFsp,
        Signature.strict(
            DATETIME,
            List.of(INT),
            (context, arguments, row, result) -> {
              byte fsp = (byte) arguments[0].longAt(row);
              if (fsp < -1 || fsp > Times.MAX_FSP) {
                context.handleInvalidTime(EvalException.invalidFsp(fsp));
                result.appendNull();
              } else {
                result.appendLong(Times.now(context, Math.max(fsp, 0)));
              }
            }));
  }
}
