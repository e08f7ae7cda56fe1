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
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Json;
import io.rutile.coprocessor.type.Reals;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Casts from all types to TIME. */
public final class DurationCasts {
  private DurationCasts() {}

  public static void define(FunctionTable table) {
    define(table, ScalarFuncSig.CastIntAsDuration, INT, DurationCasts::ofNumber);
    define(
        table,
        ScalarFuncSig.CastRealAsDuration,
        REAL,
        (context, values, row, fsp) ->
            ofText(context, Reals.toText(values.doubleAt(row)), fsp, true));
    define(
        table,
        ScalarFuncSig.CastDecimalAsDuration,
        DECIMAL,
        (context, values, row, fsp) ->
            ofText(context, values.decimalAt(row).toString(), fsp, true));
    define(
        table,
        ScalarFuncSig.CastStringAsDuration,
        BYTES,
        (context, values, row, fsp) ->
            ofText(context, TimeColumns.lossyTextAt(values, row), fsp, false));
    define(
        table,
        ScalarFuncSig.CastTimeAsDuration,
        DATETIME,
        (context, values, row, fsp) -> rounded(Durations.of(values.longAt(row)), fsp));
    define(
        table,
        ScalarFuncSig.CastDurationAsDuration,
        DURATION,
        (context, values, row, fsp) -> rounded(values.longAt(row), fsp));
    define(table, ScalarFuncSig.CastJsonAsDuration, JSON, DurationCasts::ofJson);
  }

  /** Returns {@link Durations#INVALID} for a NULL result, after reporting why to the context. */
  private interface Cast {
    long apply(EvalContext context, Column values, int row, int fsp);
  }

  private static void define(
      FunctionTable table, ScalarFuncSig name, EvalType argument, Cast cast) {
    table.define(
        name,
        Signature.of(
            DURATION,
            List.of(argument),
            site -> {
              int fsp = Fsp.of(site.type());
              return Signature.strict(
                  TimeColumns.values(
                      (context, arguments, row) -> cast.apply(context, arguments[0], row, fsp)));
            }));
  }

  private static long ofNumber(EvalContext context, Column values, int row, int fsp) {
    long number = values.longAt(row);
    long duration = Durations.fromNumber(context, number, fsp);
    if (duration == Durations.TOO_LARGE) {
      context.handleOverflow(EvalException.outOfRange("Duration", number));
      return Durations.INVALID;
    }
    if (duration == Durations.INVALID) {
      context.handleTruncation(EvalException.truncated("time", number));
    }
    return duration;
  }

  private static long ofText(EvalContext context, String text, int fsp, boolean tooLargeIsInvalid) {
    long duration = Durations.parse(context, text, fsp, tooLargeIsInvalid);
    if (duration == Durations.INVALID) {
      context.handleTruncation(EvalException.truncated("TIME", text));
    }
    return duration;
  }

  private static long rounded(long duration, int fsp) {
    long rounded = Durations.round(duration, fsp);
    if (rounded == Durations.INVALID) {
      throw EvalException.truncated("NANOS", Durations.nanos(duration));
    }
    return rounded;
  }

  private static long ofJson(EvalContext context, Column values, int row, int fsp) {
    Json json = values.jsonAt(row);
    return switch (json.type()) {
      case DATE, DATETIME, TIMESTAMP -> rounded(Durations.of(json.longValue()), fsp);
      case TIME -> Durations.ofNanos(json.durationNanos(), json.durationFraction());
      case STRING ->
          ofText(context, new String(json.stringBytes(), StandardCharsets.UTF_8), fsp, false);
      default -> {
        context.handleTruncation(EvalException.truncated("TIME", json));
        yield Durations.INVALID;
      }
    };
  }
}
