package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Reals;
import io.rutile.coprocessor.type.TimeMath;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * {@code DATE_ADD} and {@code DATE_SUB}. Their many signatures differ only in the types of the time
 * and the interval, and share one implementation. The result is a string unless the time is a
 * DATETIME or a TIME.
 */
public final class IntervalFunctions {
  private static final Map<String, EvalType> TYPES_BY_NAME =
      Map.of(
          "String", EvalType.BYTES,
          "Int", EvalType.INT,
          "Real", EvalType.REAL,
          "Decimal", EvalType.DECIMAL);

  private IntervalFunctions() {}

  public static void define(FunctionTable table) {
    TYPES_BY_NAME.forEach((value, valueType) -> {
      TYPES_BY_NAME.forEach(
          (time, timeType) -> define(table, time + value, timeType, valueType, EvalType.BYTES));
      define(table, "Datetime" + value, EvalType.DATETIME, valueType, EvalType.DATETIME);
      define(table, "Duration" + value, EvalType.DURATION, valueType, EvalType.DURATION);
      define(
          table, "Duration" + value + "Datetime", EvalType.DURATION, valueType, EvalType.DATETIME);
    });
  }

  private static void define(
      FunctionTable table, String types, EvalType time, EvalType value, EvalType result) {
    List<EvalType> arguments = List.of(time, value, EvalType.BYTES);
    table.define(
        ScalarFuncSig.valueOf("AddDate" + types),
        Signature.of(result, arguments, site -> prepare(site, time, value, result, 1)));
    table.define(
        ScalarFuncSig.valueOf("SubDate" + types),
        Signature.of(result, arguments, site -> prepare(site, time, value, result, -1)));
  }

  private static Function prepare(
      CallSite site, EvalType time, EvalType value, EvalType result, int sign) {
    Call call = new Call(site, time, value, result, sign);
    return Signature.strict(
        switch (result) {
          case DURATION -> TimeColumns.values(call::duration);
          case DATETIME -> TimeColumns.values(call::time);
          default -> TimeColumns.texts(call::text);
        });
  }

  /**
   * The state of one call, including the current row's interval. Owned by the thread that runs the
   * request.
   */
  private static final class Call {
    private final IntervalUnit unit;
    private final int sign;
    private final EvalType timeType;
    private final EvalType valueType;
    private final IntervalText intervalText;

    /** The result's fsp. It is ignored if above the maximum, as it can be for a string result. */
    private final int fsp;

    private final Interval interval;

    Call(CallSite site, EvalType timeType, EvalType valueType, EvalType result, int sign) {
      this.unit = IntervalUnit.of(site.constants().get(2));
      this.sign = sign;
      this.timeType = timeType;
      this.valueType = valueType;
      this.intervalText = new IntervalText(unit, site.arguments().get(1));
      this.fsp = Math.max(site.type().decimal(), 0);
      this.interval = new Interval(unit, result == EvalType.DURATION);
    }

    @Nullable String text(EvalContext context, Column[] arguments, int row) {
      long time = time(context, arguments, row);
      return time == Times.INVALID ? null : Times.toText(Times.withMinimalFsp(time));
    }

    long time(EvalContext context, Column[] arguments, int row) {
      long start = startTime(context, arguments[0], row);
      if (start == Times.INVALID || !readInterval(context, arguments[1], row)) {
        return Times.INVALID;
      }
      long time =
          TimeMath.addSeconds(context, start, sign * interval.seconds(), sign * interval.micros());
      if (time != Times.INVALID && interval.months() != 0) {
        time = TimeMath.addMonths(context, time, sign * interval.months());
      }
      boolean shouldKeepFsp = time == Times.INVALID || fsp > Times.MAX_FSP;
      return shouldKeepFsp ? time : Times.withFsp(time, fsp);
    }

    long duration(EvalContext context, Column[] arguments, int row) {
      long start = arguments[0].longAt(row);
      if (!readInterval(context, arguments[1], row)) {
        return Durations.INVALID;
      }
      long length = interval.toDuration(context);
      if (length == Durations.INVALID) {
        return length;
      }
      long end = sign > 0 ? Durations.add(start, length) : Durations.subtract(start, length);
      if (end == Durations.INVALID) {
        String expression = "(" + Durations.toText(start) + " - " + Durations.toText(length) + ")";
        context.handleInvalidTime(EvalException.outOfRange("Duration", expression));
      }
      return end;
    }

    private long startTime(EvalContext context, Column times, int row) {
      if (timeType == EvalType.DATETIME) {
        return promoteToDatetime(times.longAt(row));
      }
      if (timeType == EvalType.DURATION) {
        return Times.today(context, times.longAt(row), MysqlType.DATETIME);
      }
      long time =
          switch (timeType) {
            case INT -> Times.fromNumber(context, times.longAt(row));
            case REAL -> ofReal(context, times.doubleAt(row));
            case DECIMAL -> ofDecimal(context, times.decimalAt(row));
            default -> Times.parse(context, TimeColumns.lossyTextAt(times, row), 0, Times.MAX_FSP);
          };
      if (time == Times.INVALID) {
        context.handleInvalidTime(EvalException.incorrectTime(formatForError(times, row)));
        return time;
      }
      return promoteToDatetime(time);
    }

    private String formatForError(Column times, int row) {
      return switch (timeType) {
        case INT -> Long.toString(times.longAt(row));
        case REAL -> Reals.toText(times.doubleAt(row));
        case DECIMAL -> times.decimalAt(row).toString();
        default -> TimeColumns.lossyTextAt(times, row);
      };
    }

    private long promoteToDatetime(long time) {
      return unit.hasTimeOfDay() || Times.isTimestamp(time)
          ? Times.withType(time, MysqlType.DATETIME)
          : time;
    }

    private boolean readInterval(EvalContext context, Column values, int row) {
      return switch (valueType) {
        case INT -> {
          long value = values.longAt(row);
          yield value < 0 && intervalText.type().isUnsigned()
              ? interval.read(context, Long.toUnsignedString(value))
              : interval.read(context, value);
        }
        case REAL -> interval.read(context, intervalText.of(values.doubleAt(row)));
        case DECIMAL -> interval.read(context, intervalText.of(context, values.decimalAt(row)));
        default -> interval.read(context, intervalText.fromString(context, values, row));
      };
    }
  }

  /** Converts a real to a time. The fraction gives the microseconds, unless the time is a DATE. */
  private static long ofReal(EvalContext context, double number) {
    long time = Times.fromNumber(context, (long) number);
    if (time == Times.INVALID || Times.isDate(time)) {
      return time;
    }
    long micros = Math.round((number - Math.floor(number)) * 1e6);
    return Times.withFraction(time, micros, Times.MAX_FSP);
  }

  private static long ofDecimal(EvalContext context, Decimal number) {
    long time = number.fitsLong() ? Times.fromNumber(context, number.toLong()) : Times.INVALID;
    int fsp = Math.min(number.fractionDigits(), Times.MAX_FSP);
    if (time == Times.INVALID || Times.isDate(time) || fsp == 0) {
      return time;
    }
    long micros =
        number.toBigDecimal().remainder(BigDecimal.ONE).movePointRight(Times.MAX_FSP).longValue();
    return Times.withFraction(time, micros, fsp);
  }
}
