package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.DECIMAL;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.eval.EvalType.REAL;

import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.Decimal.Rounding;
import io.rutile.coprocessor.type.Reals;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;
import java.util.function.DoubleUnaryOperator;
import java.util.function.UnaryOperator;

/** ABS, CEIL, FLOOR, ROUND and TRUNCATE. */
public final class RoundFunctions {
  private static final long MAX_DIGITS = 20;

  private RoundFunctions() {}

  public static void define(FunctionTable table) {
    defineAbs(table);

    table.define(ScalarFuncSig.CeilReal, real(Math::ceil));
    table.define(ScalarFuncSig.FloorReal, real(Math::floor));
    table.define(ScalarFuncSig.RoundReal, real(Math::rint));
    for (ScalarFuncSig identity :
        List.of(ScalarFuncSig.CeilIntToInt, ScalarFuncSig.FloorIntToInt, ScalarFuncSig.RoundInt)) {
      table.define(
          identity,
          Signature.strict(
              INT,
              List.of(INT),
              (context, arguments, row, result) -> result.appendLong(arguments[0].longAt(row))));
    }
    for (ScalarFuncSig toDecimal :
        List.of(ScalarFuncSig.CeilIntToDec, ScalarFuncSig.FloorIntToDec)) {
      table.define(
          toDecimal,
          Signature.strict(
              DECIMAL,
              List.of(INT),
              (context, arguments, row, result) ->
                  result.appendDecimal(Decimal.of(arguments[0].longAt(row)))));
    }
    table.define(ScalarFuncSig.CeilDecToDec, decimal(Decimal::ceiling));
    table.define(ScalarFuncSig.FloorDecToDec, decimal(Decimal::floor));
    table.define(ScalarFuncSig.CeilDecToInt, decimalToInt(Decimal::ceiling));
    table.define(ScalarFuncSig.FloorDecToInt, decimalToInt(Decimal::floor));
    table.define(
        ScalarFuncSig.RoundDec,
        Signature.strict(
            DECIMAL,
            List.of(DECIMAL),
            (context, arguments, row, result) ->
                result.appendDecimal(
                    Decimals.requireExact(
                        arguments[0].decimalAt(row).round(0, Rounding.HALF_UP)))));

    defineWithDigits(table);
  }

  private static void defineAbs(FunctionTable table) {
    table.define(
        ScalarFuncSig.AbsInt,
        Signature.strict(
            INT,
            List.of(INT),
            (context, arguments, row, result) -> {
              long value = arguments[0].longAt(row);
              if (value == Long.MIN_VALUE) {
                throw EvalException.outOfRange("BIGINT", "abs(" + value + ")");
              }
              result.appendLong(Math.abs(value));
            }));
    table.define(
        ScalarFuncSig.AbsUInt,
        Signature.strict(
            INT,
            List.of(INT),
            (context, arguments, row, result) -> result.appendLong(arguments[0].longAt(row))));
    table.define(ScalarFuncSig.AbsReal, real(Math::abs));
    table.define(
        ScalarFuncSig.AbsDecimal,
        Signature.strict(
            DECIMAL,
            List.of(DECIMAL),
            (context, arguments, row, result) ->
                result.appendDecimal(arguments[0].decimalAt(row).abs())));
  }

  private static Signature real(DoubleUnaryOperator function) {
    return Signature.strict(
        REAL,
        List.of(REAL),
        (context, arguments, row, result) ->
            result.appendDouble(function.applyAsDouble(arguments[0].doubleAt(row))));
  }

  private static Signature decimal(UnaryOperator<Decimal> function) {
    return Signature.strict(
        DECIMAL,
        List.of(DECIMAL),
        (context, arguments, row, result) ->
            result.appendDecimal(
                Decimals.handleOutcome(context, function.apply(arguments[0].decimalAt(row)), "")));
  }

  private static Signature decimalToInt(UnaryOperator<Decimal> function) {
    return Signature.strict(
        INT,
        List.of(DECIMAL),
        (context, arguments, row, result) -> {
          Decimal value =
              Decimals.handleOutcome(context, function.apply(arguments[0].decimalAt(row)), "");
          if (!value.fitsLong()) {
            throw EvalException.outOfRange("", "");
          }
          result.appendLong(value.toLong());
        });
  }

  /**
   * Rounds or truncates a row's value to this many fractional digits, and appends it. A negative
   * count zeroes integer digits.
   */
  @FunctionalInterface
  private interface RoundingFunction {
    void append(Column values, int row, long digits, Column result);
  }

  private static void defineWithDigits(FunctionTable table) {
    table.define(
        ScalarFuncSig.RoundWithFracInt,
        round(
            INT,
            (values, row, digits, result) ->
                result.appendLong(roundInt(values.longAt(row), digits))));
    table.define(
        ScalarFuncSig.RoundWithFracReal,
        round(
            REAL,
            (values, row, digits, result) ->
                result.appendDouble(roundReal(values.doubleAt(row), (int) digits))));
    table.define(
        ScalarFuncSig.RoundWithFracDec,
        round(
            DECIMAL,
            (values, row, digits, result) ->
                result.appendDecimal(
                    Decimals.requireExact(
                        values.decimalAt(row).round((byte) digits, Rounding.HALF_UP)))));
    table.define(
        ScalarFuncSig.TruncateInt,
        truncate(
            INT,
            (values, row, digits, result) -> {
              long value = values.longAt(row);
              long unit = placeValue(digits);
              result.appendLong(unit <= 0 ? 0 : value / unit * unit);
            }));
    table.define(
        ScalarFuncSig.TruncateUint,
        truncate(
            INT,
            (values, row, digits, result) -> {
              long value = values.longAt(row);
              long unit = placeValue(digits);
              result.appendLong(unit == 0 ? 0 : Long.divideUnsigned(value, unit) * unit);
            }));
    table.define(
        ScalarFuncSig.TruncateReal,
        truncate(
            REAL,
            (values, row, digits, result) ->
                result.appendDouble(
                    truncateReal(
                        values.doubleAt(row),
                        Math.clamp(digits, Integer.MIN_VALUE, Integer.MAX_VALUE)))));
    table.define(
        ScalarFuncSig.TruncateDecimal,
        truncate(
            DECIMAL,
            (values, row, digits, result) ->
                result.appendDecimal(
                    Decimals.requireExact(
                        values
                            .decimalAt(row)
                            .round(
                                Math.clamp(digits, Byte.MIN_VALUE, Byte.MAX_VALUE),
                                Rounding.DOWN)))));
  }

  private static Signature round(EvalType type, RoundingFunction function) {
    return Signature.strict(
        type,
        List.of(type, INT),
        (context, arguments, row, result) ->
            function.append(arguments[0], row, arguments[1].longAt(row), result));
  }

  /** Unlike ROUND, TRUNCATE reads the digit count as unsigned if its type is unsigned. */
  private static Signature truncate(EvalType type, RoundingFunction function) {
    return Signature.of(
        type,
        List.of(type, INT),
        site -> {
          boolean unsigned = site.arguments().get(1).isUnsigned();
          return Signature.strict((context, arguments, row, result) -> {
            long digits = arguments[1].longAt(row);
            function.append(
                arguments[0], row, unsigned && digits < 0 ? Long.MAX_VALUE : digits, result);
          });
        });
  }

  /** The unsigned place value of the last digit kept (1, 10, ...), or 0 if it exceeds 64 bits. */
  private static long placeValue(long digits) {
    if (digits <= -MAX_DIGITS) {
      return 0;
    }
    long unit = 1;
    for (long i = digits; i < 0; i++) {
      unit *= 10;
    }
    return unit;
  }

  private static long roundInt(long value, long digits) {
    if (digits >= 0) {
      return value;
    }
    double unit = Reals.powerOfTen((int) -digits);
    return (long) (Reals.round(value / unit) * unit);
  }

  private static double roundReal(double value, int digits) {
    double unit = Reals.powerOfTen(digits);
    double scaled = value * unit;
    if (Double.isInfinite(scaled)) {
      return value;
    }
    // Rounding to a place beyond the range of a double gives 0.
    return unit == 0 || Double.isNaN(scaled) ? 0 : Math.rint(scaled) / unit;
  }

  private static double truncateReal(double value, int digits) {
    double unit = Reals.powerOfTen(digits);
    double scaled = value * unit;
    if (scaled == 0 || Double.isNaN(scaled)) {
      return 0;
    }
    if (Double.isInfinite(scaled)) {
      return value;
    }
    return (scaled < 0 ? Math.ceil(scaled) : Math.floor(scaled)) / unit;
  }
}
