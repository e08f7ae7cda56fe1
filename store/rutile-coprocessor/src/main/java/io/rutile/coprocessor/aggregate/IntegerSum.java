package io.rutile.coprocessor.aggregate;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.vector.Column;
import java.util.Arrays;

/** SUM_INT: an integer sum that fails on overflow. */
final class IntegerSum implements Aggregate {
  private final boolean unsigned;
  private boolean[] hasValue = new boolean[1];
  private long[] sums = new long[1];

  IntegerSum(boolean unsigned) {
    this.unsigned = unsigned;
  }

  @Override
  public void initGroup(int group) {
    if (group == hasValue.length) {
      hasValue = Arrays.copyOf(hasValue, group * 2);
      sums = Arrays.copyOf(sums, group * 2);
    }
    hasValue[group] = false;
    sums[group] = 0;
  }

  @Override
  public void update(EvalContext context, int[] groups, int rows, Column values) {
    for (int row = 0; row < rows; row++) {
      if (!values.isNull(row)) {
        hasValue[groups[row]] = true;
        sums[groups[row]] = add(sums[groups[row]], values.longAt(row));
      }
    }
  }

  private long add(long left, long right) {
    long sum = left + right;
    boolean fits =
        unsigned ? Long.compareUnsigned(sum, left) >= 0 : ((left ^ sum) & (right ^ sum)) >= 0;
    if (!fits) {
      throw unsigned
          ? EvalException.outOfRange(
              "BIGINT UNSIGNED",
              "(" + Long.toUnsignedString(left) + " + " + Long.toUnsignedString(right) + ")")
          : EvalException.outOfRange("BIGINT", "(" + left + " + " + right + ")");
    }
    return sum;
  }

  @Override
  public void moveGroup(int from, int to) {
    hasValue[to] = hasValue[from];
    sums[to] = sums[from];
  }

  @Override
  public void write(int group, Column[] columns, int firstColumn) {
    if (hasValue[group]) {
      columns[firstColumn].appendLong(sums[group]);
    } else {
      columns[firstColumn].appendNull();
    }
  }
}
