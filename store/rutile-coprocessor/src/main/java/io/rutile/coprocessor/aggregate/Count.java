package io.rutile.coprocessor.aggregate;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.vector.Column;
import java.util.Arrays;

/** COUNT of non-NULL values. */
final class Count implements Aggregate {
  private long[] counts = new long[1];

  @Override
  public void initGroup(int group) {
    if (group == counts.length) {
      counts = Arrays.copyOf(counts, group * 2);
    }
    counts[group] = 0;
  }

  @Override
  public void update(EvalContext context, int[] groups, int rows, Column values) {
    if (values.isConstant()) {
      int increment = values.isNull(0) ? 0 : 1;
      for (int row = 0; row < rows; row++) {
        counts[groups[row]] += increment;
      }
      return;
    }
    boolean[] nulls = values.nulls();
    for (int row = 0; row < rows; row++) {
      counts[groups[row]] += nulls[row] ? 0 : 1;
    }
  }

  @Override
  public void moveGroup(int from, int to) {
    counts[to] = counts[from];
  }

  @Override
  public void write(int group, Column[] columns, int firstColumn) {
    columns[firstColumn].appendLong(counts[group]);
  }
}
