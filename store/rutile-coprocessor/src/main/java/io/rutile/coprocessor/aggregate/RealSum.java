package io.rutile.coprocessor.aggregate;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.vector.Column;
import java.util.Arrays;

/** SUM and AVG of reals. AVG outputs the count before the sum. */
final class RealSum implements Aggregate {
  private final boolean average;

  /** The number of values in each group. Maintained only for AVG. */
  private long[] counts = new long[1];

  private boolean[] hasValue = new boolean[1];

  private double[] sums = new double[1];

  RealSum(boolean average) {
    this.average = average;
  }

  @Override
  public void initGroup(int group) {
    if (group == sums.length) {
      counts = average ? Arrays.copyOf(counts, group * 2) : counts;
      hasValue = Arrays.copyOf(hasValue, group * 2);
      sums = Arrays.copyOf(sums, group * 2);
    }
    if (average) {
      counts[group] = 0;
    }
    hasValue[group] = false;
    sums[group] = 0;
  }

  @Override
  public void update(EvalContext context, int[] groups, int rows, Column values) {
    values.broadcast(rows);
    boolean[] nulls = values.nulls();
    double[] doubles = values.doubles();
    for (int row = 0; row < rows; row++) {
      if (!nulls[row]) {
        hasValue[groups[row]] = true;
        sums[groups[row]] += doubles[row];
      }
    }
    if (average) {
      for (int row = 0; row < rows; row++) {
        counts[groups[row]] += nulls[row] ? 0 : 1;
      }
    }
  }

  @Override
  public void moveGroup(int from, int to) {
    if (average) {
      counts[to] = counts[from];
    }
    hasValue[to] = hasValue[from];
    sums[to] = sums[from];
  }

  @Override
  public void write(int group, Column[] columns, int firstColumn) {
    int column = firstColumn;
    if (average) {
      columns[column++].appendLong(counts[group]);
    }
    if (!hasValue[group]) {
      columns[column].appendNull();
    } else {
      columns[column].appendDouble(sums[group]);
    }
  }
}
