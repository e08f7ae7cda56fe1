package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.expr.Expression;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Json;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;

/** Evaluates values as conditions. NULL, zero and empty values are false. */
final class Truth {
  private static final FieldType DOUBLE =
      new FieldType(MysqlType.DOUBLE, 0, -1, -1, 63, "binary", List.of());

  private static final Json ZERO = Json.ofUnsigned(0);

  private Truth() {}

  /** Writes the indexes of the true rows to {@code selected}, and returns their count. */
  static int select(EvalContext context, FieldType type, Column values, int rows, int[] selected) {
    if (values.type() == EvalType.INT && !values.isConstant()) {
      return selectLongs(values.longs(), values.nulls(), rows, selected);
    }
    Column numbers =
        values.type() == EvalType.BYTES ? castToReal(context, type, values, rows) : values;
    int count = 0;
    for (int row = 0; row < rows; row++) {
      if (!numbers.isNull(row) && isTrue(numbers, row)) {
        selected[count++] = row;
      }
    }
    if (numbers != values) {
      numbers.free();
    }
    return count;
  }

  /** Branch-free, to avoid mispredictions. */
  private static int selectLongs(long[] longs, boolean[] nulls, int rows, int[] selected) {
    int count = 0;
    for (int row = 0; row < rows; row++) {
      selected[count] = row;
      count += longs[row] != 0 & !nulls[row] ? 1 : 0;
    }
    return count;
  }

  private static boolean isTrue(Column values, int row) {
    return switch (values.type()) {
      case INT, ENUM, SET -> values.longAt(row) != 0;
      case REAL -> values.doubleAt(row) != 0;
      case DECIMAL -> !values.decimalAt(row).isZero();
      case DATETIME -> !Times.isZero(values.longAt(row));
      case DURATION -> Durations.nanos(values.longAt(row)) != 0;
      case VECTOR -> values.endAt(row) - values.startAt(row) > Integer.BYTES;
      case JSON -> values.jsonAt(row).compareTo(ZERO) != 0;
      case BYTES ->
          throw new IllegalStateException(
              "text must be cast to a number before it is used as a condition");
    };
  }

  /**
   * Casts each string to its numeric prefix. An empty string becomes NULL, which counts as false
   * and raises no warning.
   */
  private static Column castToReal(EvalContext context, FieldType type, Column text, int rows) {
    Expression cast =
        Execution.compiler()
            .call(
                ScalarFuncSig.CastStringAsReal,
                DOUBLE,
                List.of(new Expression.Reference(type, 0)),
                new byte[0]);
    Column singleValue = Column.of(EvalType.BYTES);
    Column numbers = Column.of(EvalType.REAL);
    for (int row = 0; row < rows; row++) {
      if (text.isNull(row) || text.startAt(row) == text.endAt(row)) {
        numbers.appendNull();
      } else {
        singleValue.clear();
        singleValue.appendFrom(text, row);
        numbers.appendFrom(cast.evaluate(context, new Column[] {singleValue}, 1), 0);
      }
    }
    singleValue.free();
    return numbers;
  }
}
