package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.DATETIME;
import static io.rutile.coprocessor.eval.EvalType.DECIMAL;
import static io.rutile.coprocessor.eval.EvalType.DURATION;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.eval.EvalType.JSON;
import static io.rutile.coprocessor.eval.EvalType.REAL;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Json;
import io.rutile.coprocessor.type.Reals;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Casts from all types to DATE, DATETIME and TIMESTAMP. */
public final class TimeCasts {
  private static final int FIRST_YEAR = 1901;
  private static final int LAST_YEAR = 2155;

  private TimeCasts() {}

  public static void define(FunctionTable table) {
    define(table, ScalarFuncSig.CastIntAsTime, INT, Target::ofNumber);
    define(table, ScalarFuncSig.CastRealAsTime, REAL, Target::ofReal);
    define(table, ScalarFuncSig.CastDecimalAsTime, DECIMAL, Target::ofDecimal);
    define(table, ScalarFuncSig.CastStringAsTime, BYTES, Target::ofText);
    define(table, ScalarFuncSig.CastTimeAsTime, DATETIME, Target::ofTime);
    define(table, ScalarFuncSig.CastDurationAsTime, DURATION, Target::ofDuration);
    define(table, ScalarFuncSig.CastJsonAsTime, JSON, Target::ofJson);
  }

  /** Returns {@link Times#INVALID} for a NULL result, after reporting why to the context. */
  private interface Cast {
    long apply(Target target, EvalContext context, Column values, int row);
  }

  private static void define(
      FunctionTable table, ScalarFuncSig name, EvalType argument, Cast cast) {
    table.define(
        name,
        Signature.of(
            DATETIME,
            List.of(argument),
            site -> {
              Target target = Target.of(site);
              return Signature.strict(
                  TimeColumns.values(
                      (context, arguments, row) -> cast.apply(target, context, arguments[0], row)));
            }));
  }

  /**
   * The result type of a cast.
   *
   * @param fromYear whether the argument is a YEAR rather than a plain integer
   */
  private record Target(int type, int fsp, boolean fromYear) {
    static Target of(CallSite site) {
      boolean fromYear = site.arguments().get(0).tp() == MysqlType.YEAR;
      return new Target(site.type().tp(), Fsp.of(site.type()), fromYear);
    }

    long ofNumber(EvalContext context, Column values, int row) {
      long number = values.longAt(row);
      return fromYear
          ? ofYear(context, number)
          : reportIfInvalid(context, Times.fromNumber(context, number, type, fsp), number);
    }

    private long ofYear(EvalContext context, long year) {
      if (year != 0 && (year < FIRST_YEAR || year > LAST_YEAR)) {
        context.handleTruncation(EvalException.truncated("YEAR", year));
        return Times.INVALID;
      }
      long time = Times.of(new long[] {year, 0, 0, 0, 0, 0, 0}, type, fsp);
      if (!Times.isAllowed(context, time)) {
        throw EvalException.incorrectTime(Times.toText(time));
      }
      return time;
    }

    long ofReal(EvalContext context, Column values, int row) {
      String text = Reals.toText(values.doubleAt(row));
      return values.doubleAt(row) == 0
          ? reportIfInvalid(
              context,
              Times.zero(context, type, fsp),
              Times.toText(Times.of(new long[7], type, fsp)))
          : reportIfInvalid(context, Times.parseNumber(context, text, type, fsp), text);
    }

    long ofDecimal(EvalContext context, Column values, int row) {
      String text = values.decimalAt(row).toString();
      return reportIfInvalid(context, Times.parseNumber(context, text, type, fsp), text);
    }

    long ofText(EvalContext context, Column values, int row) {
      String text = TimeColumns.lossyTextAt(values, row);
      return reportIfInvalid(context, Times.parse(context, text, type, fsp), text);
    }

    long ofTime(EvalContext context, Column values, int row) {
      long time = convertType(values.longAt(row));
      long rounded = Times.round(context, time, fsp);
      return rounded == Times.INVALID
          ? reportIfInvalid(context, rounded, Times.toText(time))
          : rounded;
    }

    private long convertType(long time) {
      long converted = Times.withType(time, type);
      if (converted == Times.INVALID) {
        throw new EvalException(
            EvalException.UNKNOWN, "can not convert datetime/date to timestamp");
      }
      return converted;
    }

    long ofDuration(EvalContext context, Column values, int row) {
      return ofDuration(context, values.longAt(row));
    }

    private long ofDuration(EvalContext context, long duration) {
      long time = Times.today(context, duration, type);
      long rounded = time == Times.INVALID ? time : Times.round(context, time, fsp);
      return rounded == Times.INVALID
          ? reportIfInvalid(context, rounded, Durations.toText(duration))
          : rounded;
    }

    long ofJson(EvalContext context, Column values, int row) {
      Json json = values.jsonAt(row);
      switch (json.type()) {
        case DATE, DATETIME, TIMESTAMP -> {
          return convertType(json.longValue());
        }
        case TIME -> {
          return ofDuration(
              context, Durations.ofNanos(json.durationNanos(), json.durationFraction()));
        }
        case STRING -> {
          String text = new String(json.stringBytes(), StandardCharsets.UTF_8);
          long time = Times.parse(context, text, type, fsp);
          if (time == Times.INVALID) {
            context.handleTruncation(EvalException.incorrectTime(text));
          }
          return time;
        }
        default -> {
          context.handleTruncation(EvalException.truncated("DURATION", json));
          return Times.INVALID;
        }
      }
    }

    private static long reportIfInvalid(EvalContext context, long time, Object input) {
      if (time == Times.INVALID) {
        context.handleInvalidTime(EvalException.incorrectTime(input));
      }
      return time;
    }
  }
}
