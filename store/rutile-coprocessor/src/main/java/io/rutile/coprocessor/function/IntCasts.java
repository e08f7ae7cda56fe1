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
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.Decimal.Rounding;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Json;
import io.rutile.coprocessor.type.Reals;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;

/** Casts from all types to signed and unsigned integers. */
public final class IntCasts {
  /** 2^63 and 2^64. */
  private static final double SIGNED_LIMIT = 0x1p63;

  private static final double UNSIGNED_LIMIT = 0x1p64;

  private static final int ER_UNKNOWN_ERROR = 1105;

  private IntCasts() {}

  /** Converts a row's value to an integer, which is unsigned if the result type is unsigned. */
  @FunctionalInterface
  private interface ToLong {
    long convert(EvalContext context, Column column, int row);
  }

  @FunctionalInterface
  private interface Factory {
    ToLong prepare(CallSite site, boolean unsigned);
  }

  public static void define(FunctionTable table) {
    define(table, ScalarFuncSig.CastIntAsInt, INT, IntCasts::ofInt);
    define(table, ScalarFuncSig.CastRealAsInt, REAL, IntCasts::ofReal);
    define(table, ScalarFuncSig.CastDecimalAsInt, DECIMAL, IntCasts::ofDecimal);
    define(table, ScalarFuncSig.CastStringAsInt, BYTES, IntCasts::ofText);
    define(
        table,
        ScalarFuncSig.CastTimeAsInt,
        DATETIME,
        (site, unsigned) ->
            (context, column, row) -> {
              long time = Times.round(context, column.longAt(row), 0);
              if (time == Times.INVALID) {
                throw EvalException.incorrectTime(Times.toText(column.longAt(row)));
              }
              return Times.toNumber(time);
            });
    define(
        table,
        ScalarFuncSig.CastDurationAsInt,
        DURATION,
        (site, unsigned) ->
            (context, column, row) -> Durations.toNumber(Durations.round(column.longAt(row), 0)));
    define(
        table,
        ScalarFuncSig.CastJsonAsInt,
        JSON,
        (site, unsigned) ->
            (context, column, row) -> ofJson(context, column.jsonAt(row), unsigned));
  }

  private static void define(
      FunctionTable table,
      ScalarFuncSig name,
      io.rutile.coprocessor.eval.EvalType from,
      Factory factory) {
    table.define(
        name,
        Casts.signature(
            INT,
            from,
            site -> {
              ToLong conversion = factory.prepare(site, site.type().isUnsigned());
              return (context, arguments, row, result) ->
                  result.appendLong(conversion.convert(context, arguments[0], row));
            }));
  }

  /** In a UNION with an unsigned result, a negative number becomes 0. */
  private static ToLong ofInt(CallSite site, boolean unsigned) {
    boolean clampNegative =
        unsigned && !site.arguments().getFirst().isUnsigned() && Casts.inUnion(site);
    return (context, column, row) -> {
      long value = column.longAt(row);
      return clampNegative && value < 0 ? 0 : value;
    };
  }

  private static ToLong ofReal(CallSite site, boolean unsigned) {
    boolean clampNegative = Casts.inUnion(site);
    if (!unsigned) {
      return (context, column, row) -> ofReal(context, column.doubleAt(row));
    }
    return (context, column, row) -> {
      double value = column.doubleAt(row);
      return clampNegative && value < 0 ? 0 : unsignedOfReal(context, value);
    };
  }

  /** Rounds half to even. */
  private static long ofReal(EvalContext context, double value) {
    double rounded = Math.rint(value);
    if (rounded < -SIGNED_LIMIT || rounded > SIGNED_LIMIT) {
      context.handleOverflow(overflowError(rounded));
    }
    return (long) rounded;
  }

  /** Rounds half away from zero. */
  private static long unsignedOfReal(EvalContext context, double value) {
    double rounded = Reals.round(value);
    if (rounded < 0) {
      context.handleOverflow(overflowError(rounded));
      return shouldClipToZero(context) ? 0 : (long) rounded;
    }
    if (rounded > UNSIGNED_LIMIT) {
      context.handleOverflow(overflowError(rounded));
    }
    return Casts.toUnsigned(rounded);
  }

  private static EvalException overflowError(double value) {
    return Casts.overflowError(Reals.toText(value), "LongLong");
  }

  /** Whether a negative value becomes 0 in an unsigned column. */
  private static boolean shouldClipToZero(EvalContext context) {
    return context.hasFlag(EvalContext.IN_INSERT | EvalContext.IN_LOAD_DATA);
  }

  private static ToLong ofDecimal(CallSite site, boolean unsigned) {
    boolean clampNegative = unsigned && Casts.inUnion(site);
    return (context, column, row) -> {
      Decimal value = column.decimalAt(row);
      if (clampNegative && value.isNegative()) {
        return 0;
      }
      Decimal rounded = Decimals.handleOutcome(context, value.round(0, Rounding.HALF_UP), "");
      if (unsigned ? !rounded.fitsUnsignedLong() : !rounded.fitsLong()) {
        context.handleOverflow(EvalException.truncated("DECIMAL", rounded));
      }
      return unsigned ? rounded.toUnsignedLong() : rounded.toLong();
    };
  }

  private static ToLong ofText(CallSite site, boolean unsigned) {
    if (Casts.isEnum(site)) {
      return (context, column, row) -> column.longAt(row);
    }
    if (Casts.isBinaryLiteral(site)) {
      return (context, column, row) ->
          NumberText.ofBinary(context, column.bytes(), column.startAt(row), column.endAt(row));
    }
    boolean clampNegative = unsigned && Casts.inUnion(site);
    return (context, column, row) -> {
      String text =
          NumberText.read(context, column.bytes(), column.startAt(row), column.endAt(row));
      return clampNegative && text.startsWith("-") ? 0 : ofText(context, text, unsigned);
    };
  }

  /** Parses only the leading digits: {@code 1e3} is 1. */
  private static long ofText(EvalContext context, String text, boolean unsigned) {
    boolean negative = text.startsWith("-");
    String digits = NumberText.integerPrefix(context, text);
    long value;
    try {
      value = negative ? Long.parseLong(digits) : Long.parseUnsignedLong(digits);
    } catch (NumberFormatException e) {
      if (!context.hasFlag(EvalContext.OVERFLOW_AS_WARNING)) {
        throw EvalException.outOfRange(negative ? "BIGINT UNSIGNED" : "BIGINT", digits);
      }
      context.warn(EvalException.truncated("INTEGER", text));
      return negative ? Long.MIN_VALUE : -1;
    }
    if (negative && unsigned) {
      context.warn(
          new EvalException(
              ER_UNKNOWN_ERROR,
              "Cast to unsigned converted negative integer to it's positive complement"));
    } else if (!negative && !unsigned && value < 0) {
      context.warn(
          new EvalException(
              ER_UNKNOWN_ERROR,
              "Cast to signed converted positive out-of-range integer to it's negative"
                  + " complement"));
    }
    return value;
  }

  private static long ofJson(EvalContext context, Json json, boolean unsigned) {
    return switch (json.type()) {
      case LITERAL -> !json.isNull() && json.booleanValue() ? 1 : 0;
      case INTEGER, UNSIGNED -> json.longValue();
      case DOUBLE ->
          unsigned
              ? unsignedOfReal(context, json.doubleValue())
              : ofReal(context, json.doubleValue());
      case STRING ->
          unsigned
              ? NumberText.toUnsignedLong(context, json.stringBytes())
              : NumberText.toLong(context, json.stringBytes());
      default -> {
        context.handleTruncation(EvalException.truncated("Integer", json));
        yield 0;
      }
    };
  }
}
