package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.DATETIME;
import static io.rutile.coprocessor.eval.EvalType.DECIMAL;
import static io.rutile.coprocessor.eval.EvalType.DURATION;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.eval.EvalType.JSON;
import static io.rutile.coprocessor.eval.EvalType.REAL;
import static io.rutile.coprocessor.eval.EvalType.VECTOR;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Json;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;
import java.util.function.LongBinaryOperator;

/** AND, OR, XOR, NOT, IS NULL, IS TRUE, IS FALSE, unary minus, and the bitwise operators. */
public final class OperatorFunctions {
  private static final Json JSON_ZERO = Json.of(0L);

  private OperatorFunctions() {}

  /** Whether a value that is not NULL counts as true. */
  @FunctionalInterface
  private interface Truth {
    boolean test(Column column, int row);
  }

  public static void define(FunctionTable table) {
    defineLogic(table);
    defineTruthTests(table);
    defineIsNull(table);
    defineUnaryMinus(table);
    table.define(ScalarFuncSig.BitAndSig, bitwise((a, b) -> a & b));
    table.define(ScalarFuncSig.BitOrSig, bitwise((a, b) -> a | b));
    table.define(ScalarFuncSig.BitXorSig, bitwise((a, b) -> a ^ b));
    table.define(
        ScalarFuncSig.LeftShift,
        bitwise((a, b) -> Long.compareUnsigned(b, Long.SIZE) < 0 ? a << b : 0));
    table.define(
        ScalarFuncSig.RightShift,
        bitwise((a, b) -> Long.compareUnsigned(b, Long.SIZE) < 0 ? a >>> b : 0));
    table.define(
        ScalarFuncSig.BitNegSig,
        Signature.strict(
            INT,
            List.of(INT),
            (context, arguments, row, result) -> result.appendLong(~arguments[0].longAt(row))));
    table.define(
        ScalarFuncSig.BitCount,
        Signature.strict(
            INT,
            List.of(INT),
            (context, arguments, row, result) ->
                result.appendLong(Long.bitCount(arguments[0].longAt(row)))));
  }

  private static void defineLogic(FunctionTable table) {
    List<EvalType> twoInts = List.of(INT, INT);
    table.define(
        ScalarFuncSig.LogicalAnd, Signature.of(INT, twoInts, site -> OperatorFunctions::and));
    table.define(
        ScalarFuncSig.LogicalOr, Signature.of(INT, twoInts, site -> OperatorFunctions::or));
    table.define(ScalarFuncSig.LogicalXor, bitwise((a, b) -> (a == 0) == (b == 0) ? 0 : 1));
  }

  /** Three-valued AND: false if either operand is false, even if the other is NULL. */
  private static void and(EvalContext context, Column[] arguments, int rows, Column result) {
    evaluateLogical(arguments, rows, result, false);
  }

  /** Three-valued OR: true if either operand is true, even if the other is NULL. */
  private static void or(EvalContext context, Column[] arguments, int rows, Column result) {
    evaluateLogical(arguments, rows, result, true);
  }

  /**
   * @param dominantValue the operand value that determines the result on its own
   */
  private static void evaluateLogical(
      Column[] arguments, int rows, Column result, boolean dominantValue) {
    arguments[0].broadcast(rows);
    arguments[1].broadcast(rows);
    result.resize(rows);
    boolean[] leftNulls = arguments[0].nulls();
    boolean[] rightNulls = arguments[1].nulls();
    long[] left = arguments[0].longs();
    long[] right = arguments[1].longs();
    boolean[] nulls = result.nulls();
    long[] values = result.longs();
    for (int row = 0; row < rows; row++) {
      boolean leftNull = leftNulls[row];
      boolean rightNull = rightNulls[row];
      boolean decided =
          (!leftNull & (left[row] != 0) == dominantValue)
              | (!rightNull & (right[row] != 0) == dominantValue);
      nulls[row] = !decided & (leftNull | rightNull);
      values[row] = decided == dominantValue ? 1 : 0;
    }
  }

  private static Signature bitwise(LongBinaryOperator operator) {
    return Signature.strict(
        INT,
        List.of(INT, INT),
        (context, arguments, row, result) ->
            result.appendLong(
                operator.applyAsLong(arguments[0].longAt(row), arguments[1].longAt(row))));
  }

  private static void defineTruthTests(FunctionTable table) {
    Truth integer = (column, row) -> column.longAt(row) != 0;
    Truth real = (column, row) -> column.doubleAt(row) != 0;
    Truth decimal = (column, row) -> !column.decimalAt(row).isZero();
    Truth json = (column, row) -> column.jsonAt(row).compareTo(JSON_ZERO) != 0;

    table.define(ScalarFuncSig.UnaryNotInt, truthTest(INT, integer, false, true));
    table.define(ScalarFuncSig.UnaryNotReal, truthTest(REAL, real, false, true));
    table.define(ScalarFuncSig.UnaryNotDecimal, truthTest(DECIMAL, decimal, false, true));
    table.define(ScalarFuncSig.UnaryNotJSON, truthTest(JSON, json, false, true));

    table.define(ScalarFuncSig.IntIsTrue, truthTest(INT, integer, true, false));
    table.define(ScalarFuncSig.RealIsTrue, truthTest(REAL, real, true, false));
    table.define(ScalarFuncSig.DecimalIsTrue, truthTest(DECIMAL, decimal, true, false));
    table.define(ScalarFuncSig.IntIsFalse, truthTest(INT, integer, false, false));
    table.define(ScalarFuncSig.RealIsFalse, truthTest(REAL, real, false, false));
    table.define(ScalarFuncSig.DecimalIsFalse, truthTest(DECIMAL, decimal, false, false));

    table.define(ScalarFuncSig.IntIsTrueWithNull, truthTest(INT, integer, true, true));
    table.define(ScalarFuncSig.RealIsTrueWithNull, truthTest(REAL, real, true, true));
    table.define(ScalarFuncSig.DecimalIsTrueWithNull, truthTest(DECIMAL, decimal, true, true));
    table.define(ScalarFuncSig.IntIsFalseWithNull, truthTest(INT, integer, false, true));
    table.define(ScalarFuncSig.RealIsFalseWithNull, truthTest(REAL, real, false, true));
    table.define(ScalarFuncSig.DecimalIsFalseWithNull, truthTest(DECIMAL, decimal, false, true));
  }

  /**
   * Defines NOT, IS TRUE or IS FALSE.
   *
   * @param expected the truth value for which the result is 1
   * @param keepNull whether a NULL argument yields NULL rather than 0
   */
  private static Signature truthTest(
      EvalType type, Truth truth, boolean expected, boolean keepNull) {
    Function function =
        (context, arguments, rows, result) -> {
          Column column = arguments[0];
          for (int row = 0; row < rows; row++) {
            if (!column.isNull(row)) {
              result.appendBoolean(truth.test(column, row) == expected);
            } else if (keepNull) {
              result.appendNull();
            } else {
              result.appendLong(0);
            }
          }
        };
    return Signature.of(INT, List.of(type), site -> function);
  }

  private static void defineIsNull(FunctionTable table) {
    table.define(ScalarFuncSig.IntIsNull, isNull(INT));
    table.define(ScalarFuncSig.RealIsNull, isNull(REAL));
    table.define(ScalarFuncSig.DecimalIsNull, isNull(DECIMAL));
    table.define(ScalarFuncSig.StringIsNull, isNull(BYTES));
    table.define(ScalarFuncSig.TimeIsNull, isNull(DATETIME));
    table.define(ScalarFuncSig.DurationIsNull, isNull(DURATION));
    table.define(ScalarFuncSig.JsonIsNull, isNull(JSON));
    table.define(ScalarFuncSig.VectorFloat32IsNull, isNull(VECTOR));
  }

  private static Signature isNull(EvalType type) {
    return Signature.of(
        INT,
        List.of(type),
        site ->
            (context, arguments, rows, result) -> {
              arguments[0].broadcast(rows);
              result.resize(rows);
              boolean[] nulls = arguments[0].nulls();
              boolean[] resultNulls = result.nulls();
              long[] values = result.longs();
              for (int row = 0; row < rows; row++) {
                resultNulls[row] = false;
                values[row] = nulls[row] ? 1 : 0;
              }
            });
  }

  private static void defineUnaryMinus(FunctionTable table) {
    table.define(
        ScalarFuncSig.UnaryMinusInt,
        Signature.of(
            INT,
            List.of(INT),
            site -> {
              boolean unsigned = site.arguments().getFirst().isUnsigned();
              return Signature.strict((context, arguments, row, result) ->
                  result.appendLong(negate(arguments[0].longAt(row), unsigned)));
            }));
    table.define(
        ScalarFuncSig.UnaryMinusReal,
        Signature.strict(
            REAL,
            List.of(REAL),
            (context, arguments, row, result) -> result.appendDouble(-arguments[0].doubleAt(row))));
    table.define(
        ScalarFuncSig.UnaryMinusDecimal,
        Signature.strict(
            DECIMAL,
            List.of(DECIMAL),
            (context, arguments, row, result) ->
                result.appendDecimal(arguments[0].decimalAt(row).negate())));
  }

  private static long negate(long value, boolean unsigned) {
    if (unsigned ? value < 0 && value != Long.MIN_VALUE : value == Long.MIN_VALUE) {
      throw EvalException.outOfRange(
          "BIGINT", "-" + (unsigned ? Long.toUnsignedString(value) : Long.toString(value)));
    }
    return -value;
  }
}
