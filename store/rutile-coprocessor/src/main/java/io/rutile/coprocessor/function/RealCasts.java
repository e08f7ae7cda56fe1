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
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Json;
import io.rutile.coprocessor.type.Reals;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;

/** Casts from all types to reals. */
public final class RealCasts {
  private RealCasts() {}

  /** Converts a row's value to a double. */
  @FunctionalInterface
  private interface ToDouble {
    double convert(EvalContext context, Column column, int row);
  }

  @FunctionalInterface
  private interface Factory {
    ToDouble prepare(CallSite site);
  }

  public static void define(FunctionTable table) {
    define(table, ScalarFuncSig.CastIntAsReal, INT, RealCasts::ofInt);
    define(
        table,
        ScalarFuncSig.CastRealAsReal,
        REAL,
        site -> clampNegativeInUnion(site, (context, column, row) -> column.doubleAt(row)));
    define(
        table,
        ScalarFuncSig.CastDecimalAsReal,
        DECIMAL,
        site ->
            clampNegativeInUnion(site, (context, column, row) -> column.decimalAt(row).toDouble()));
    define(table, ScalarFuncSig.CastStringAsReal, BYTES, RealCasts::ofText);
    define(
        table,
        ScalarFuncSig.CastTimeAsReal,
        DATETIME,
        site ->
            (context, column, row) -> Double.parseDouble(Times.toNumericText(column.longAt(row))));
    define(
        table,
        ScalarFuncSig.CastDurationAsReal,
        DURATION,
        site ->
            (context, column, row) ->
                Double.parseDouble(Durations.toNumericText(column.longAt(row))));
    define(
        table,
        ScalarFuncSig.CastJsonAsReal,
        JSON,
        site -> (context, column, row) -> ofJson(context, column.jsonAt(row)));
  }

  private static void define(
      FunctionTable table, ScalarFuncSig name, EvalType from, Factory factory) {
    table.define(
        name,
        Casts.signature(
            REAL,
            from,
            site -> {
              ToDouble conversion = factory.prepare(site);
              return (context, arguments, row, result) ->
                  result.appendDouble(conversion.convert(context, arguments[0], row));
            }));
  }

  /** In a UNION with an unsigned result, a negative number becomes 0. */
  private static ToDouble clampNegativeInUnion(CallSite site, ToDouble conversion) {
    if (!site.type().isUnsigned() || !Casts.inUnion(site)) {
      return conversion;
    }
    return (context, column, row) -> Math.max(0, conversion.convert(context, column, row));
  }

  private static ToDouble ofInt(CallSite site) {
    boolean unsigned = site.arguments().getFirst().isUnsigned();
    if (!unsigned && !site.type().isUnsigned()) {
      return (context, column, row) -> column.longAt(row);
    }
    boolean clampNegative = !unsigned && Casts.inUnion(site);
    return (context, column, row) -> {
      long value = column.longAt(row);
      return clampNegative && value < 0 ? 0 : Casts.toDouble(value);
    };
  }

  private static ToDouble ofText(CallSite site) {
    if (Casts.isEnum(site)) {
      return (context, column, row) -> column.longAt(row);
    }
    FieldType type = site.type();
    if (Casts.isBinaryLiteral(site)) {
      return (context, column, row) -> {
        long value =
            NumberText.ofBinary(context, column.bytes(), column.startAt(row), column.endAt(row));
        return fit(context, type, type.isUnsigned() ? Casts.toDouble(value) : value);
      };
    }
    boolean clampNegative = type.isUnsigned() && Casts.inUnion(site);
    return (context, column, row) -> {
      int start = column.startAt(row);
      int end = column.endAt(row);
      double value =
          start == end && !type.isUnsigned()
              ? 0
              : NumberText.toDouble(context, column.bytes(), start, end);
      return fit(context, type, clampNegative && value < 0 ? 0 : value);
    };
  }

  static double ofJson(EvalContext context, Json json) {
    return switch (json.type()) {
      case LITERAL -> !json.isNull() && json.booleanValue() ? 1 : 0;
      case INTEGER -> json.longValue();
      case UNSIGNED -> Casts.toDouble(json.longValue());
      case DOUBLE -> json.doubleValue();
      case STRING -> {
        byte[] text = json.stringBytes();
        yield NumberText.toDouble(context, text, 0, text.length);
      }
      default -> {
        context.handleTruncation(EvalException.truncated("Float", json));
        yield 0;
      }
    };
  }

  /** Rounds and clamps a value to {@code double(M, D)}. */
  private static double fit(EvalContext context, FieldType type, double value) {
    double fitted = value;
    if (type.flen() >= 0 && type.decimal() >= 0) {
      double unit = Reals.powerOfTen(type.decimal());
      double limit = Reals.powerOfTen(type.flen() - type.decimal()) - 1 / unit;
      double scaled = value * unit;
      fitted = Double.isFinite(scaled) ? Reals.round(scaled) / unit : value;
      if (Math.abs(fitted) > limit) {
        fitted = Math.copySign(limit, fitted);
        context.handleOverflow(EvalException.outOfRange(Reals.toText(value), "DOUBLE"));
      }
    }
    if (type.isUnsigned() && fitted < 0) {
      String name = type.tp() == MysqlType.FLOAT ? "Float" : "Double";
      context.handleOverflow(Casts.overflowError(Reals.toText(fitted), name));
      return 0;
    }
    return fitted;
  }
}
