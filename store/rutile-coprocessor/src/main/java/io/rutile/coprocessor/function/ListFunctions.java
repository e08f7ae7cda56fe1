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
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Order;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.nio.charset.StandardCharsets;

/** Variadic comparison functions: IN, GREATEST, LEAST and INTERVAL. */
public final class ListFunctions {
  private static final int BINARY_COLLATION = 63;

  private ListFunctions() {}

  public static void define(FunctionTable table) {
    table.define(ScalarFuncSig.InInt, in(INT));
    table.define(ScalarFuncSig.InReal, in(REAL));
    table.define(ScalarFuncSig.InDecimal, in(DECIMAL));
    table.define(ScalarFuncSig.InString, in(BYTES));
    table.define(ScalarFuncSig.InTime, in(DATETIME));
    table.define(ScalarFuncSig.InDuration, in(DURATION));
    table.define(ScalarFuncSig.InJson, in(JSON));

    table.define(ScalarFuncSig.GreatestInt, greatestOrLeast(INT, true));
    table.define(ScalarFuncSig.GreatestReal, greatestOrLeast(REAL, true));
    table.define(ScalarFuncSig.GreatestDecimal, greatestOrLeast(DECIMAL, true));
    table.define(ScalarFuncSig.GreatestString, greatestOrLeast(BYTES, true));
    table.define(ScalarFuncSig.GreatestTime, greatestOrLeast(DATETIME, true));
    table.define(ScalarFuncSig.GreatestDate, greatestOrLeast(DATETIME, true));
    table.define(ScalarFuncSig.GreatestDuration, greatestOrLeast(DURATION, true));
    table.define(ScalarFuncSig.LeastInt, greatestOrLeast(INT, false));
    table.define(ScalarFuncSig.LeastReal, greatestOrLeast(REAL, false));
    table.define(ScalarFuncSig.LeastDecimal, greatestOrLeast(DECIMAL, false));
    table.define(ScalarFuncSig.LeastString, greatestOrLeast(BYTES, false));
    table.define(ScalarFuncSig.LeastTime, greatestOrLeast(DATETIME, false));
    table.define(ScalarFuncSig.LeastDate, greatestOrLeast(DATETIME, false));
    table.define(ScalarFuncSig.LeastDuration, greatestOrLeast(DURATION, false));

    table.define(
        ScalarFuncSig.GreatestCmpStringAsTime, greatestOrLeastTime(MysqlType.DATETIME, true));
    table.define(ScalarFuncSig.GreatestCmpStringAsDate, greatestOrLeastTime(MysqlType.DATE, true));
    table.define(
        ScalarFuncSig.LeastCmpStringAsTime, greatestOrLeastTime(MysqlType.DATETIME, false));
    table.define(ScalarFuncSig.LeastCmpStringAsDate, greatestOrLeastTime(MysqlType.DATE, false));

    table.define(ScalarFuncSig.IntervalInt, interval(INT));
    table.define(ScalarFuncSig.IntervalReal, interval(REAL));
  }

  private static Signature in(EvalType type) {
    return Signature.variadic(
        INT,
        type,
        1,
        site -> {
          Order order = Order.of(type, site.type().collate());
          return new InList(order, site, type == INT);
        });
  }

  /**
   * GREATEST and LEAST. The result is NULL if any argument is NULL. Strings compare as bytes,
   * ignoring the collation.
   */
  private static Signature greatestOrLeast(EvalType type, boolean greatest) {
    Order order = Order.of(type, BINARY_COLLATION);
    return Signature.variadic(
        type,
        type,
        2,
        site ->
            Signature.strict((context, arguments, row, result) -> {
              Column best = arguments[0];
              for (int i = 1; i < arguments.length; i++) {
                int comparison = order.compare(arguments[i], row, best, row);
                if (greatest ? comparison >= 0 : comparison < 0) {
                  best = arguments[i];
                }
              }
              result.appendFrom(best, row);
            }));
  }

  /** Compares strings as times, and returns the result as a string. */
  private static Signature greatestOrLeastTime(int type, boolean greatest) {
    Function function =
        (context, arguments, rows, result) -> {
          for (int row = 0; row < rows; row++) {
            long best = greatestOrLeastTime(context, arguments, row, type, greatest);
            if (best == Times.INVALID) {
              result.appendNull();
            } else {
              result.appendBytes(Times.toText(best).getBytes(StandardCharsets.UTF_8));
            }
          }
        };
    return Signature.variadic(BYTES, BYTES, 2, site -> function);
  }

  private static long greatestOrLeastTime(
      EvalContext context, Column[] arguments, int row, int type, boolean greatest) {
    long best = greatest ? Times.INVALID : Times.parse(context, "9999-12-31 23:59:59", type, 0);
    for (Column argument : arguments) {
      if (argument.isNull(row)) {
        return Times.INVALID;
      }
      String text = new String(argument.bytesAt(row), StandardCharsets.UTF_8);
      long time = Times.parse(context, text, type, fractionDigits(text));
      if (time == Times.INVALID) {
        context.handleInvalidTime(
            new EvalException(
                EvalException.TRUNCATED_WRONG_VALUE, "invalid time format: '" + text + "'"));
        return Times.INVALID;
      }
      int comparison = best == Times.INVALID ? 1 : Times.compare(time, best);
      if (greatest ? comparison >= 0 : comparison < 0) {
        best = time;
      }
    }
    return best;
  }

  private static int fractionDigits(String text) {
    int point = text.lastIndexOf('.');
    return point < 0 ? 0 : Math.min(text.length() - point - 1, Times.MAX_FSP);
  }

  /**
   * INTERVAL(N, N1, N2, ...): returns how many of the sorted N1, N2, ... are at most N, or -1 if N
   * is NULL.
   */
  private static Signature interval(EvalType type) {
    Order order = Order.of(type, BINARY_COLLATION);
    Function function =
        (context, arguments, rows, result) -> {
          for (int row = 0; row < rows; row++) {
            result.appendLong(arguments[0].isNull(row) ? -1 : interval(order, arguments, row));
          }
        };
    return Signature.variadic(INT, type, 2, site -> function);
  }

  /** Uses the same binary search as TiKV, so that unsorted arguments give the same result. */
  private static int interval(Order order, Column[] arguments, int row) {
    int base = 1;
    for (int size = arguments.length - 1; size > 1; size -= size / 2) {
      if (isAtMost(order, arguments, row, base + size / 2)) {
        base += size / 2;
      }
    }
    return isAtMost(order, arguments, row, base) ? base : base - 1;
  }

  /** NULL sorts before all values. */
  private static boolean isAtMost(Order order, Column[] arguments, int row, int index) {
    return arguments[index].isNull(row)
        || order.compare(arguments[index], row, arguments[0], row) <= 0;
  }
}
