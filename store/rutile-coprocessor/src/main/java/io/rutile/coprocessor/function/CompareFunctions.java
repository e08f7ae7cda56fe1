package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Order;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;
import java.util.Map;

/**
 * The seven comparison operators, for all types. Each is an {@link Order} plus a bit mask of the
 * outcomes that make it true, so they share one loop. Reals and types stored as longs have
 * vectorized loops.
 */
public final class CompareFunctions {
  private static final int LESS = 1;
  private static final int EQUAL = 2;
  private static final int GREATER = 4;

  /** The outcomes that make each comparison true. */
  private static final Map<String, Integer> COMPARISONS =
      Map.of(
          "LT",
          LESS,
          "LE",
          LESS | EQUAL,
          "GT",
          GREATER,
          "GE",
          GREATER | EQUAL,
          "EQ",
          EQUAL,
          "NE",
          LESS | GREATER);

  /** The types, by their suffix in the signature names. */
  private static final Map<String, EvalType> TYPES =
      Map.of(
          "Int", EvalType.INT,
          "Real", EvalType.REAL,
          "Decimal", EvalType.DECIMAL,
          "String", EvalType.BYTES,
          "Time", EvalType.DATETIME,
          "Duration", EvalType.DURATION,
          "Json", EvalType.JSON,
          "VectorFloat32", EvalType.VECTOR);

  private CompareFunctions() {}

  /** Defines the signatures from {@code LTInt} to {@code NullEQVectorFloat32}. */
  public static void define(FunctionTable table) {
    TYPES.forEach((name, type) -> {
      COMPARISONS.forEach((comparison, outcomes) ->
          table.define(
              ScalarFuncSig.valueOf(comparison + name),
              signature(type, site -> compare(type, site, outcomes))));
      table.define(
          ScalarFuncSig.valueOf("NullEQ" + name),
          signature(type, site -> equalOrBothNull(order(type, site))));
    });
  }

  private static Signature signature(EvalType type, Signature.Factory factory) {
    return Signature.of(EvalType.INT, List.of(type, type), factory);
  }

  private static Order order(EvalType type, CallSite site) {
    return type == EvalType.INT
        ? Order.ofIntegers(site.arguments().get(0), site.arguments().get(1))
        : Order.of(type, site.type().collate());
  }

  private static Function compare(EvalType type, CallSite site, int outcomes) {
    Order order = order(type, site);
    if (order instanceof Order.OfLongs longs) {
      return (context, arguments, rows, result) ->
          compareLongs(arguments, rows, result, outcomes, longs);
    }
    if (order == Order.REAL) {
      return (context, arguments, rows, result) -> compareReals(arguments, rows, result, outcomes);
    }
    return Signature.strict((context, arguments, row, result) -> {
      int outcome = Integer.signum(order.compare(arguments[0], row, arguments[1], row));
      result.appendLong(outcomes >> (outcome + 1) & 1);
    });
  }

  private static void compareLongs(
      Column[] arguments, int rows, Column result, int outcomes, Order.OfLongs order) {
    ArithmeticLoops.prepareResult(arguments, rows, result);
    long[] left = arguments[0].longs();
    long[] right = arguments[1].longs();
    long[] values = result.longs();
    for (int row = 0; row < rows; row++) {
      long a = order.key(left[row]);
      long b = order.key(right[row]);
      values[row] = outcomes >> (a < b ? 0 : a == b ? 1 : 2) & 1;
    }
  }

  private static void compareReals(Column[] arguments, int rows, Column result, int outcomes) {
    ArithmeticLoops.prepareResult(arguments, rows, result);
    double[] left = arguments[0].doubles();
    double[] right = arguments[1].doubles();
    long[] values = result.longs();
    for (int row = 0; row < rows; row++) {
      double a = left[row];
      double b = right[row];
      values[row] = outcomes >> (a < b ? 0 : a == b ? 1 : 2) & 1;
    }
  }

  /** The null-safe equality operator {@code <=>}, whose result is never NULL. */
  private static Function equalOrBothNull(Order order) {
    return (EvalContext context, Column[] arguments, int rows, Column result) -> {
      for (int row = 0; row < rows; row++) {
        boolean isLeftNull = arguments[0].isNull(row);
        boolean isRightNull = arguments[1].isNull(row);
        result.appendBoolean(
            isLeftNull || isRightNull
                ? isLeftNull && isRightNull
                : order.compare(arguments[0], row, arguments[1], row) == 0);
      }
    };
  }
}
