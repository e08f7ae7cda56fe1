package io.rutile.coprocessor.aggregate;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.vector.Column;
import java.util.Arrays;
import java.util.function.LongBinaryOperator;

/** BIT_AND, BIT_OR and BIT_XOR. An empty group yields the operator's identity. */
final class BitwiseAggregate implements Aggregate {
  private final long identity;
  private final LongBinaryOperator operator;
  private long[] results = new long[1];

  BitwiseAggregate(long identity, LongBinaryOperator operator) {
    this.identity = identity;
    this.operator = operator;
  }

  @Override
  public void initGroup(int group) {
    if (group == results.length) {
      results = Arrays.copyOf(results, group * 2);
    }
    results[group] = identity;
  }

  @Override
  public void update(EvalContext context, int[] groups, int rows, Column values) {
    for (int row = 0; row < rows; row++) {
      if (!values.isNull(row)) {
        int group = groups[row];
        results[group] = operator.applyAsLong(results[group], values.longAt(row));
      }
    }
  }

  @Override
  public void moveGroup(int from, int to) {
    results[to] = results[from];
  }

  @Override
  public void write(int group, Column[] columns, int firstColumn) {
    columns[firstColumn].appendLong(results[group]);
  }
}
