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
    table.define(ScalarFuncSig.PlusReal, binaryOperator(REAL, ArithmeticLoops::plusReal));
    table.define(ScalarFuncSig.MinusReal, binaryOperator(REAL, ArithmeticLoops::minusReal));
    table.define(ScalarFuncSig.MultiplyReal, binaryOperator(REAL, ArithmeticLoops::multiplyReal));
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
    table.define(ScalarFuncSig.PlusDecimal, binaryOperator(DECIMAL, ArithmeticLoops::plusDecimal));
    table.define(
        ScalarFuncSig.MinusDecimal, binaryOperator(DECIMAL, ArithmeticLoops::minusDecimal));
    table.define(
        ScalarFuncSig.MultiplyDecimal, binaryOperator(DECIMAL, ArithmeticLoops::multiplyDecimal));
    table.define(ScalarFuncSig.DivideDecimal, decimalOperator(ArithmeticFunctions::divide));
    table.define(ScalarFuncSig.ModDecimal, decimalOperator(ArithmeticFunctions::remainder));
    table.define(
        ScalarFuncSig.IntDivideDecimal,
        Signature.of(INT, List.of(DECIMAL, DECIMAL), ArithmeticFunctions::intDivideDecimal));
  }

  private static void defineInts(FunctionTable table) {
    Signature.Factory signedPlus = site -> ArithmeticLoops::plusInt;
    Signature.Factory mixedPlus = perRow((a, b, result) -> result.appendLong(plusMixed(a, b)));
    Signature.Factory mixedPlusSwapped =
        perRow((a, b, result) -> result.appendLong(plusMixed(b, a)));
    Signature.Factory unsignedPlus =
        perRow((a, b, result) -> result.appendLong(plusUnsigned(a, b)));
    table.define(
        ScalarFuncSig.PlusInt,
        intOperator(bySignedness(signedPlus, mixedPlus, mixedPlusSwapped, unsignedPlus)));
    table.define(ScalarFuncSig.PlusIntSignedSigned, intOperator(signedPlus));
    table.define(ScalarFuncSig.PlusIntSignedUnsigned, intOperator(mixedPlus));
    table.define(ScalarFuncSig.PlusIntUnsignedSigned, intOperator(mixedPlusSwapped));
    table.define(ScalarFuncSig.PlusIntUnsignedUnsigned, intOperator(unsignedPlus));

    table.define(
        ScalarFuncSig.MinusInt,
        intOperator(
            bySignedness(
                site -> ArithmeticLoops::minusInt,
                perRow((a, b, result) -> result.appendLong(minusUnsigned(a, b, SIGNED, a < 0))),
                perRow(ArithmeticFunctions::unsignedMinusSigned),
                perRow(
                    (a, b, result) -> result.appendLong(minusUnsigned(a, b, UNSIGNED, false))))));

    Signature.Factory unsignedTimes =
        perRow((a, b, result) -> result.appendLong(timesUnsigned(a, b, false)));
    table.define(
        ScalarFuncSig.MultiplyInt,
        intOperator(
            bySignedness(
                site -> ArithmeticLoops::multiplyInt,
                perRow((a, b, result) -> result.appendLong(timesUnsigned(a, b, a < 0))),
                perRow((a, b, result) -> result.appendLong(timesUnsigned(b, a, b < 0))),
                unsignedTimes)));
    table.define(ScalarFuncSig.MultiplyIntUnsigned, intOperator(unsignedTimes));

    table.define(
        ScalarFuncSig.IntDivideInt,
        intOperator(
            bySignedness(
                division(ArithmeticFunctions::divideSigned),
                division(ArithmeticFunctions::divideSignedByUnsigned),
                division(ArithmeticFunctions::divideUnsignedBySigned),
                division(Long::divideUnsigned))));

    Signature.Factory signedMod = division((a, b) -> a % b);
    Signature.Factory mixedMod =
        division((a, b) ->
            a > 0 ? Long.remainderUnsigned(a, b) : -Long.remainderUnsigned(Math.abs(a), b));
    Signature.Factory mixedModSwapped = division((a, b) -> Long.remainderUnsigned(a, Math.abs(b)));
    Signature.Factory unsignedMod = division(Long::remainderUnsigned);
    table.define(
        ScalarFuncSig.ModInt,
        intOperator(bySignedness(signedMod, mixedMod, mixedModSwapped, unsignedMod)));
    table.define(ScalarFuncSig.ModIntSignedSigned, intOperator(signedMod));
    table.define(ScalarFuncSig.ModIntSignedUnsigned, intOperator(mixedMod));
    table.define(ScalarFuncSig.ModIntUnsignedSigned, intOperator(mixedModSwapped));
    table.define(ScalarFuncSig.ModIntUnsignedUnsigned, intOperator(unsignedMod));
  }

  private static Signature intOperator(Signature.Factory factory) {
    return Signature.of(INT, List.of(INT, INT), factory);
  }

  /** Selects a variant by the signedness of the two arguments. */
  private static Signature.Factory bySignedness(
      Signature.Factory signed,
      Signature.Factory unsignedRight,
      Signature.Factory unsignedLeft,
      Signature.Factory unsigned) {
    return site -> {
      boolean isLeftUnsigned = site.arguments().get(0).isUnsigned();
      boolean isRightUnsigned = site.arguments().get(1).isUnsigned();
      Signature.Factory variant =
          isLeftUnsigned
              ? (isRightUnsigned ? unsigned : unsignedLeft)
              : isRightUnsigned ? unsignedRight : signed;
      return variant.prepare(site);
    };
  }

  private static Signature.Factory perRow(IntOperation operation) {
    return site ->
        Signature.strict((context, arguments, row, result) ->
            operation.apply(arguments[0].longAt(row), arguments[1].longAt(row), result));
  }

  /** A division by zero yields NULL. For integers, it raises no warning. */
  private static Signature.Factory division(java.util.function.LongBinaryOperator operation) {
    return perRow((a, b, result) -> {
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

  private static long minusUnsigned(long a, long b, String type, boolean negativeOperand) {
    if (negativeOperand || Long.compareUnsigned(a, b) < 0) {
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

  private static long timesUnsigned(long a, long b, boolean negativeOperand) {
    if (negativeOperand || Math.unsignedMultiplyHigh(a, b) != 0) {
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

  private static Signature binaryOperator(EvalType type, Function function) {
    return Signature.of(type, List.of(type, type), site -> function);
  }

  private static void divideReal(EvalContext context, Column[] arguments, int row, Column result) {
    double left = arguments[0].doubleAt(row);
    double right = arguments[1].doubleAt(row);
    if (right == 0) {
      context.handleDivisionByZero();
      result.appendNull();
      return;
    }
    double quotient = left / right;
    if (Double.isInfinite(quotient)) {
      context.handleOverflow(
          EvalException.outOfRange("DOUBLE", Reals.toText(left) + " / " + Reals.toText(right)));
      result.appendNull();
    } else {
      result.appendDouble(quotient);
    }
  }

  /** An operation on two decimals. Returns null if the result is SQL NULL. */
  @FunctionalInterface
  private interface DecimalOperation {
    @Nullable Decimal apply(EvalContext context, Decimal left, Decimal right);
  }

  private static Signature decimalOperator(DecimalOperation operation) {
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
    return checkResult(
        context, left, '/', right, left.dividedBy(right, context.divPrecisionIncrement()));
  }

  private static @Nullable Decimal remainder(EvalContext context, Decimal left, Decimal right) {
    return checkResult(context, left, '%', right, left.remainder(right));
  }

  private static @Nullable Decimal checkResult(
      EvalContext context, Decimal left, char operator, Decimal right, @Nullable Decimal value) {
    if (value == null) {
      context.handleDivisionByZero();
      return null;
    }
    return switch (value.outcome()) {
      case EXACT -> value;
      case TRUNCATED -> Decimals.handleOutcome(context, value, "");
      case OVERFLOWED ->
          Decimals.handleOutcome(context, value, "(" + left + " " + operator + " " + right + ")");
    };
  }

  /** DIV. The result is unsigned if either argument is unsigned. */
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
