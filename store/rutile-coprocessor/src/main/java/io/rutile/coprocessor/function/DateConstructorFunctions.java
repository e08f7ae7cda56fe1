package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.DATETIME;
import static io.rutile.coprocessor.eval.EvalType.DURATION;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.eval.EvalType.REAL;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Calendar;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.TimeMath;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;

/**
 * Functions that build dates and times from day numbers or fields, and arithmetic on periods
 * (months written as YYYYMM).
 */
public final class DateConstructorFunctions {
  private static final double NANOS_PER_SECOND = 1e9;

  private DateConstructorFunctions() {}

  public static void define(FunctionTable table) {
    table.define(
        ScalarFuncSig.FromDays,
        Signature.strict(
            DATETIME,
            List.of(INT),
            (context, arguments, row, result) ->
                result.appendLong(ofDayNumber(context, arguments[0].longAt(row)))));
    table.define(
        ScalarFuncSig.MakeDate,
        Signature.strict(DATETIME, List.of(INT, INT), DateConstructorFunctions::makeDate));
    table.define(
        ScalarFuncSig.MakeTime,
        Signature.of(DURATION, List.of(INT, INT, REAL), DateConstructorFunctions::makeTime));
    table.define(
        ScalarFuncSig.PeriodAdd,
        Signature.strict(
            INT,
            List.of(INT, INT),
            (context, arguments, row, result) ->
                result.appendLong(addMonths(arguments[0].longAt(row), arguments[1].longAt(row)))));
    table.define(
        ScalarFuncSig.PeriodDiff,
        Signature.strict(
            INT,
            List.of(INT, INT),
            (context, arguments, row, result) ->
                result.appendLong(
                    toMonths(arguments[0].longAt(row)) - toMonths(arguments[1].longAt(row)))));
  }

  private static long ofDayNumber(EvalContext context, long dayNumber) {
    long time = TimeMath.ofDayNumber(context, dayNumber & 0xffff_ffffL);
    if (time == Times.INVALID) {
      throw EvalException.incorrectTime("0000-00-00");
    }
    return time;
  }

  private static void makeDate(EvalContext context, Column[] arguments, int row, Column result) {
    long year = arguments[0].longAt(row);
    long day = arguments[1].longAt(row);
    if (day < 1 || day > 366 * 9999 || year < 0 || year > 9999) {
      result.appendNull();
      return;
    }
    long fullYear = year < 70 ? year + 2000 : year < 100 ? year + 1900 : year;
    long time = ofDayNumber(context, Calendar.dayNumber(fullYear, 1, 1) + day - 1);
    if (Times.isZero(time)) {
      result.appendNull();
    } else {
      result.appendLong(time);
    }
  }

  private static Function makeTime(CallSite site) {
    boolean unsigned = site.arguments().get(0).isUnsigned();
    int fsp = Fsp.of(site.type());
    return Signature.strict((context, arguments, row, result) -> {
      long hour = arguments[0].longAt(row);
      long minute = arguments[1].longAt(row);
      double second = arguments[2].doubleAt(row);
      double wholeSeconds = second < 0 ? Math.ceil(second) : Math.floor(second);
      if (minute < 0 || minute > 59 || !(wholeSeconds >= 0 && wholeSeconds <= 59)) {
        result.appendNull();
        return;
      }
      boolean negative = hour < 0 && !unsigned;
      long hours = negative ? -hour : hour;
      long nanos = (long) (Math.abs(second - wholeSeconds) * NANOS_PER_SECOND);
      boolean tooLong =
          Long.compareUnsigned(hours, Durations.MAX_HOURS) > 0
              || (hours == Durations.MAX_HOURS && minute == 59 && wholeSeconds == 59 && nanos > 0);
      result.appendLong(
          tooLong
              ? Durations.maxValue(negative, fsp)
              : Durations.of(negative, hours, minute, (long) wholeSeconds, nanos, fsp));
    });
  }

  private static long addMonths(long period, long months) {
    if (period == 0) {
      return 0;
    }
    long sum = (int) toMonths(period) + months & 0xffff_ffffL;
    if (sum == 0) {
      return 0;
    }
    return toFourDigitYear(sum / 12) * 100 + sum % 12 + 1;
  }

  /** Converts a period to months since year 0. */
  private static long toMonths(long period) {
    if (period == 0) {
      return 0;
    }
    return toFourDigitYear(Long.divideUnsigned(period, 100)) * 12
        + Long.remainderUnsigned(period, 100)
        - 1;
  }

  private static long toFourDigitYear(long year) {
    return year < 70 ? year + 2000 : year < 100 ? year + 1900 : year;
  }
}
