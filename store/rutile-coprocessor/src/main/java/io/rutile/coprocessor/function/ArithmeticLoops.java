package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.Reals;
import io.rutile.coprocessor.vector.Column;
import org.jspecify.annotations.Nullable;

/**
 * The hottest arithmetic operations, as loops over the columns' arrays. Those for integers and
 * reals have no call or branch per row: each computes all results, even for NULL rows, and only
 * records whether any result overflowed. In that case, a second pass finds the row, and ignores the
 * overflow if the row is NULL.
 */
final class ArithmeticLoops {
  private ArithmeticLoops() {}

  /** Throws if the result for a non-NULL row is out of range. */
  @FunctionalInterface
  private interface OverflowCheck {
    void checkRow(Column left, Column right, int row);
  }

  static void plusInt(EvalContext context, Column[] arguments, int rows, Column result) {
    prepareResult(arguments, rows, result);
    long[] left = arguments[0].longs();
    long[] right = arguments[1].longs();
    long[] sums = result.longs();
    long overflow = 0;
    for (int row = 0; row < rows; row++) {
      long a = left[row];
      long b = right[row];
      long sum = a + b;
      sums[row] = sum;
      overflow |= (a ^ sum) & (b ^ sum);
    }
    if (overflow < 0) {
      checkRows(
          arguments,
          rows,
          (l, r, row) -> {
            long a = l.longAt(row);
            long b = r.longAt(row);
            if (((a ^ (a + b)) & (b ^ (a + b))) < 0) {
              throw ArithmeticFunctions.outOfRange("BIGINT", a, '+', b);
            }
          });
    }
  }

  static void minusInt(EvalContext context, Column[] arguments, int rows, Column result) {
    prepareResult(arguments, rows, result);
    long[] left = arguments[0].longs();
    long[] right = arguments[1].longs();
    long[] differences = result.longs();
    long overflow = 0;
    for (int row = 0; row < rows; row++) {
      long a = left[row];
      long b = right[row];
      long difference = a - b;
      differences[row] = difference;
      overflow |= (a ^ b) & (a ^ difference);
    }
    if (overflow < 0) {
      checkRows(
          arguments,
          rows,
          (l, r, row) -> {
            long a = l.longAt(row);
            long b = r.longAt(row);
            if (((a ^ b) & (a ^ (a - b))) < 0) {
              throw ArithmeticFunctions.outOfRange("BIGINT", a, '-', b);
            }
          });
    }
  }

  static void multiplyInt(EvalContext context, Column[] arguments, int rows, Column result) {
    prepareResult(arguments, rows, result);
    long[] left = arguments[0].longs();
    long[] right = arguments[1].longs();
    long[] products = result.longs();
    long overflow = 0;
    for (int row = 0; row < rows; row++) {
      long a = left[row];
      long b = right[row];
      long product = a * b;
      products[row] = product;
      overflow |= Math.multiplyHigh(a, b) ^ (product >> 63);
    }
    if (overflow != 0) {
      checkRows(
          arguments,
          rows,
          (l, r, row) -> {
            long a = l.longAt(row);
            long b = r.longAt(row);
            if (Math.multiplyHigh(a, b) != (a * b) >> 63) {
              throw ArithmeticFunctions.outOfRange("BIGINT", a, '*', b);
            }
          });
    }
  }

  static void plusReal(EvalContext context, Column[] arguments, int rows, Column result) {
    prepareResult(arguments, rows, result);
    double[] left = arguments[0].doubles();
    double[] right = arguments[1].doubles();
    double[] sums = result.doubles();
    boolean overflow = false;
    for (int row = 0; row < rows; row++) {
      double sum = left[row] + right[row];
      sums[row] = sum;
      overflow |= !Double.isFinite(sum);
    }
    if (overflow) {
      checkReals("DOUBLE", '+', arguments, rows, result);
    }
  }

  static void minusReal(EvalContext context, Column[] arguments, int rows, Column result) {
    prepareResult(arguments, rows, result);
    double[] left = arguments[0].doubles();
    double[] right = arguments[1].doubles();
    double[] differences = result.doubles();
    boolean overflow = false;
    for (int row = 0; row < rows; row++) {
      double difference = left[row] - right[row];
      differences[row] = difference;
      overflow |= !Double.isFinite(difference);
    }
    if (overflow) {
      checkReals("DOUBLE", '-', arguments, rows, result);
    }
  }

  static void multiplyReal(EvalContext context, Column[] arguments, int rows, Column result) {
    prepareResult(arguments, rows, result);
    double[] left = arguments[0].doubles();
    double[] right = arguments[1].doubles();
    double[] products = result.doubles();
    boolean overflow = false;
    for (int row = 0; row < rows; row++) {
      double product = left[row] * right[row];
      products[row] = product;
      overflow |= !Double.isFinite(product);
    }
    if (overflow) {
      checkReals("REAL", '*', arguments, rows, result);
    }
  }

  static void plusDecimal(EvalContext context, Column[] arguments, int rows, Column result) {
    applyDecimalOperator('+', arguments, rows, result);
  }

  static void minusDecimal(EvalContext context, Column[] arguments, int rows, Column result) {
    applyDecimalOperator('-', arguments, rows, result);
  }

  static void multiplyDecimal(EvalContext context, Column[] arguments, int rows, Column result) {
    applyDecimalOperator('*', arguments, rows, result);
  }

  private static void applyDecimalOperator(
      char operator, Column[] arguments, int rows, Column result) {
    prepareResult(arguments, rows, result);
    boolean[] nulls = result.nulls();
    @Nullable Decimal[] left = arguments[0].decimals();
    @Nullable Decimal[] right = arguments[1].decimals();
    @Nullable Decimal[] values = result.decimals();
    for (int row = 0; row < rows; row++) {
      Decimal a = left[row];
      Decimal b = right[row];
      if (!nulls[row] && a != null && b != null) {
        values[row] =
            switch (operator) {
              case '+' -> Decimals.requireExact(a.plus(b));
              case '-' -> Decimals.requireExact(a.minus(b));
              default -> Decimals.requireInRange(a.times(b));
            };
      }
    }
  }

  private static void checkReals(
      String type, char operator, Column[] arguments, int rows, Column result) {
    checkRows(
        arguments,
        rows,
        (left, right, row) -> {
          if (!Double.isFinite(result.doubleAt(row))) {
            throw EvalException.outOfRange(
                type,
                "("
                    + Reals.toText(left.doubleAt(row))
                    + " "
                    + operator
                    + " "
                    + Reals.toText(right.doubleAt(row))
                    + ")");
          }
        });
  }

  private static void checkRows(Column[] arguments, int rows, OverflowCheck check) {
    for (int row = 0; row < rows; row++) {
      if (!arguments[0].isNull(row) && !arguments[1].isNull(row)) {
        check.checkRow(arguments[0], arguments[1], row);
      }
    }
  }

  /** Expands constant arguments, sizes the result, and marks rows with a NULL argument as NULL. */
  static void prepareResult(Column[] arguments, int rows, Column result) {
    arguments[0].broadcast(rows);
    arguments[1].broadcast(rows);
    result.resize(rows);
    boolean[] left = arguments[0].nulls();
    boolean[] right = arguments[1].nulls();
    boolean[] nulls = result.nulls();
    for (int row = 0; row < rows; row++) {
      nulls[row] = left[row] | right[row];
    }
  }
}
