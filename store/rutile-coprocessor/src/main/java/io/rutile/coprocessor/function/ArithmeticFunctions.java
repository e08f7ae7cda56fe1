package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.DECIMAL;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.eval.EvalType.REAL;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.Reals;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Addition, subtraction, multiplication, division and modulo. Each integer operation has up to four
 * variants, for signed and unsigned arguments. The common cases (signed integers, reals and
 * decimals) are vectorized in {@link ArithmeticLoops}.
 */
public final class ArithmeticFunctions {
  private static final String SIGNED = "BIGINT";
  private static final String UNSIGNED = "BIGINT UNSIGNED";

  private ArithmeticFunctions() {}

  /** Appends the result for two integers. */
  @FunctionalInterface
  private interface IntOperation {
    void apply(long left, long right, Column result);
  }

  public static void define(FunctionTable table) {
    defineInts(table);
    table.define(ScalarFuncSig.PlusReal, two(REAL, ArithmeticLoops::plusReal));
    table.define(ScalarFuncSig.MinusReal, two(REAL, ArithmeticLoops::minusReal));
    table.define(ScalarFuncSig.MultiplyReal, two(REAL, ArithmeticLoops::multiplyReal));
    table.define(
        ScalarFuncSig.DivideReal,
        Signature.strict(REAL, List.of(REAL, REAL), ArithmeticFunctions::divideReal));
    table.define(
        ScalarFuncSig.ModReal,
        Signature.strict(
            REAL,
            List.of(REAL, REAL),
            (context, arguments, row, result) -> {
              double divisor = arguments[1].doubleAt(row);
              if (divisor == 0) {
                result.appendNull();
              } else {
                result.appendDouble(arguments[0].doubleAt(row) % divisor);
              }
            }));
    table.define(ScalarFuncSig.PlusDecimal, two(DECIMAL, ArithmeticLoops::plusDecimal));
    table.define(ScalarFuncSig.MinusDecimal, two(DECIMAL, ArithmeticLoops::minusDecimal));
    table.define(ScalarFuncSig.MultiplyDecimal, two(DECIMAL, ArithmeticLoops::multiplyDecimal));
    table.define(ScalarFuncSig.DivideDecimal, decimals(ArithmeticFunctions::divide));
    table.define(ScalarFuncSig.ModDecimal, decimals(ArithmeticFunctions::remainder));
    table.define(
        ScalarFuncSig.IntDivideDecimal,
        Signature.of(INT, List.of(DECIMAL, DECIMAL), ArithmeticFunctions::intDivideDecimal));
  }

  private static void defineInts(FunctionTable table) {
    Signature.Factory signedPlus = site -> ArithmeticLoops::plusInt;
    Signature.Factory mixedPlus = each((a, b, result) -> result.appendLong(plusMixed(a, b)));
    Signature.Factory mixedPlusSwapped = each((a, b, result) -> result.appendLong(plusMixed(b, a)));
    Signature.Factory unsignedPlus = each((a, b, result) -> result.appendLong(plusUnsigned(a, b)));
    table.define(
        ScalarFuncSig.PlusInt,
        ints(bySigns(signedPlus, mixedPlus, mixedPlusSwapped, unsignedPlus)));
    table.define(ScalarFuncSig.PlusIntSignedSigned, ints(signedPlus));
    table.define(ScalarFuncSig.PlusIntSignedUnsigned, ints(mixedPlus));
    table.define(ScalarFuncSig.PlusIntUnsignedSigned, ints(mixedPlusSwapped));
    table.define(ScalarFuncSig.PlusIntUnsignedUnsigned, ints(unsignedPlus));

    table.define(
        ScalarFuncSig.MinusInt,
        ints(
            bySigns(
                site -> ArithmeticLoops::minusInt,
                each((a, b, result) -> result.appendLong(minusUnsigned(a, b, SIGNED, a < 0))),
                each(ArithmeticFunctions::unsignedMinusSigned),
                each((a, b, result) -> result.appendLong(minusUnsigned(a, b, UNSIGNED, false))))));

    Signature.Factory unsignedTimes =
        each((a, b, result) -> result.appendLong(timesUnsigned(a, b, false)));
    table.define(
        ScalarFuncSig.MultiplyInt,
        ints(
            bySigns(
                site -> ArithmeticLoops::multiplyInt,
                each((a, b, result) -> result.appendLong(timesUnsigned(a, b, a < 0))),
                each((a, b, result) -> result.appendLong(timesUnsigned(b, a, b < 0))),
                unsignedTimes)));
    table.define(ScalarFuncSig.MultiplyIntUnsigned, ints(unsignedTimes));

    table.define(
        ScalarFuncSig.IntDivideInt,
        ints(
            bySigns(
                divisor(ArithmeticFunctions::divideSigned),
                divisor(ArithmeticFunctions::divideSignedByUnsigned),
                divisor(ArithmeticFunctions::divideUnsignedBySigned),
                divisor(Long::divideUnsigned))));

    Signature.Factory signedMod = divisor((a, b) -> a % b);
    Signature.Factory mixedMod =
        divisor((a, b) ->
            a > 0 ? Long.remainderUnsigned(a, b) : -Long.remainderUnsigned(Math.abs(a), b));
    Signature.Factory mixedModSwapped = divisor((a, b) -> Long.remainderUnsigned(a, Math.abs(b)));
    Signature.Factory unsignedMod = divisor(Long::remainderUnsigned);
    table.define(
        ScalarFuncSig.ModInt, ints(bySigns(signedMod, mixedMod, mixedModSwapped, unsignedMod)));
    table.define(ScalarFuncSig.ModIntSignedSigned, ints(signedMod));
    table.define(ScalarFuncSig.ModIntSignedUnsigned, ints(mixedMod));
    table.define(ScalarFuncSig.ModIntUnsignedSigned, ints(mixedModSwapped));
    table.define(ScalarFuncSig.ModIntUnsignedUnsigned, ints(unsignedMod));
  }

  private static Signature ints(Signature.Factory factory) {
    return Signature.of(INT, List.of(INT, INT), factory);
  }

  /** Selects a variant by the signedness of the two arguments. */
  private static Signature.Factory bySigns(
      Signature.Factory signed,
      Signature.Factory unsignedRight,
      Signature.Factory unsignedLeft,
      Signature.Factory unsigned) {
    return site -> {
      boolean left = site.arguments().get(0).isUnsigned();
      boolean right = site.arguments().get(1).isUnsigned();
      Signature.Factory chosen =
          left ? (right ? unsigned : unsignedLeft) : right ? unsignedRight : signed;
      return chosen.prepare(site);
    };
  }

  private static Signature.Factory each(IntOperation operation) {
    return site ->
        Signature.strict((context, arguments, row, result) ->
            operation.apply(arguments[0].longAt(row), arguments[1].longAt(row), result));
  }

  /** A division by zero gives NULL, without a warning for integers. */
  private static Signature.Factory divisor(java.util.function.LongBinaryOperator operation) {
    return each((a, b, result) -> {
      if (b == 0) {
        result.appendNull();
      } else {
        result.appendLong(operation.applyAsLong(a, b));
      }
    });
  }

  static EvalException outOfRange(String type, long left, char operator, long right) {
    return EvalException.outOfRange(type, "(" + left + " " + operator + " " + right + ")");
  }

  private static long plusMixed(long signed, long unsigned) {
    long sum = signed + unsigned;
    boolean fits =
        signed >= 0
            ? Long.compareUnsigned(sum, unsigned) >= 0
            : Long.compareUnsigned(unsigned, -signed) >= 0;
    if (!fits) {
      throw outOfRange(UNSIGNED, signed, '+', unsigned);
    }
    return sum;
  }

  private static long plusUnsigned(long a, long b) {
    if (Long.compareUnsigned(a + b, a) < 0) {
      throw outOfRange(UNSIGNED, a, '+', b);
    }
    return a + b;
  }

  private static long minusUnsigned(long a, long b, String type, boolean below) {
    if (below || Long.compareUnsigned(a, b) < 0) {
      throw outOfRange(type, a, '-', b);
    }
    return a - b;
  }

  private static void unsignedMinusSigned(long a, long b, Column result) {
    boolean fits = b >= 0 ? Long.compareUnsigned(a, b) >= 0 : Long.compareUnsigned(a - b, a) >= 0;
    if (!fits) {
      throw outOfRange(SIGNED, a, '-', b);
    }
    result.appendLong(a - b);
  }

  private static long timesUnsigned(long a, long b, boolean below) {
    if (below || Math.unsignedMultiplyHigh(a, b) != 0) {
      throw outOfRange(UNSIGNED, a, '*', b);
    }
    return a * b;
  }

  private static long divideSigned(long a, long b) {
    if (a == Long.MIN_VALUE && b == -1) {
      throw outOfRange("UNSIGNED BIGINT", a, '/', b);
    }
    return a / b;
  }

  private static long divideSignedByUnsigned(long a, long b) {
    if (a >= 0) {
      return Long.divideUnsigned(a, b);
    }
    if (Long.compareUnsigned(-a, b) >= 0) {
      throw EvalException.outOfRange(
          "UNSIGNED BIGINT", "(" + a + " / " + Long.toUnsignedString(b) + ")");
    }
    return 0;
  }

  private static long divideUnsignedBySigned(long a, long b) {
    if (b > 0) {
      return Long.divideUnsigned(a, b);
    }
    if (a != 0 && Long.compareUnsigned(-b, a) <= 0) {
      throw EvalException.outOfRange(
          "UNSIGNED BIGINT", "(" + Long.toUnsignedString(a) + " / " + b + ")");
    }
    return 0;
  }

  private static Signature two(EvalType type, Function function) {
    return Signature.of(type, List.of(type, type), site -> function);
  }

  private static void divideReal(EvalContext context, Column[] arguments, int row, Column result) {
    double left = arguments[0].doubleAt(row);
    double right = arguments[1].doubleAt(row);
    if (right == 0) {
      context.dividedByZero();
      result.appendNull();
      return;
    }
    double quotient = left / right;
    if (Double.isInfinite(quotient)) {
      context.overflowed(
          EvalException.outOfRange("DOUBLE", Reals.toText(left) + " / " + Reals.toText(right)));
      result.appendNull();
    } else {
      result.appendDouble(quotient);
    }
  }

  /** An operation on two decimals. Returns null for NULL. */
  @FunctionalInterface
  private interface DecimalOperation {
    @Nullable Decimal apply(EvalContext context, Decimal left, Decimal right);
  }

  private static Signature decimals(DecimalOperation operation) {
    return Signature.strict(
        DECIMAL,
        List.of(DECIMAL, DECIMAL),
        (context, arguments, row, result) -> {
          Decimal value =
              operation.apply(context, arguments[0].decimalAt(row), arguments[1].decimalAt(row));
          if (value == null) {
            result.appendNull();
          } else {
            result.appendDecimal(value);
          }
        });
  }

  private static @Nullable Decimal divide(EvalContext context, Decimal left, Decimal right) {
    return checked(
        context, left, '/', right, left.dividedBy(right, context.divPrecisionIncrement()));
  }

  private static @Nullable Decimal remainder(EvalContext context, Decimal left, Decimal right) {
    return checked(context, left, '%', right, left.remainder(right));
  }

  private static @Nullable Decimal checked(
      EvalContext context, Decimal left, char operator, Decimal right, @Nullable Decimal value) {
    if (value == null) {
      context.dividedByZero();
      return null;
    }
    return switch (value.outcome()) {
      case EXACT -> value;
      case TRUNCATED -> Decimals.settle(context, value, "");
      case OVERFLOWED ->
          Decimals.settle(context, value, "(" + left + " " + operator + " " + right + ")");
    };
  }

  /** DIV. The result is unsigned if either argument is. */
  private static Function intDivideDecimal(CallSite site) {
    boolean unsigned = site.arguments().get(0).isUnsigned() || site.arguments().get(1).isUnsigned();
    return Signature.strict((context, arguments, row, result) -> {
      Decimal left = arguments[0].decimalAt(row);
      Decimal right = arguments[1].decimalAt(row);
      Decimal quotient = divide(context, left, right);
      if (quotient == null) {
        result.appendNull();
        return;
      }
      boolean belowOne = quotient.toLong() == 0 && quotient.fitsLong();
      if (unsigned ? !quotient.fitsUnsignedLong() && !belowOne : !quotient.fitsLong()) {
        throw EvalException.outOfRange(
            unsigned ? UNSIGNED : SIGNED, "(" + left + " / " + right + ")");
      }
      result.appendLong(unsigned ? quotient.toUnsignedLong() : quotient.toLong());
    });
  }
}
