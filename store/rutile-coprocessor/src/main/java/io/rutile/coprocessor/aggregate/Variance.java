package io.rutile.coprocessor.aggregate;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.vector.Column;
import java.util.Arrays;

/**
 * VAR_POP and VAR_SAMP of reals, computed incrementally. Outputs the count, sum and variance. The
 * sample variance of a single value is NULL.
 */
final class Variance implements Aggregate {
  private final boolean sample;
  private long[] counts = new long[1];
  private double[] sums = new double[1];
  private double[] squaredDeviations = new double[1];

  Variance(boolean sample) {
    this.sample = sample;
  }

  @Override
  public void initGroup(int group) {
    if (group == counts.length) {
      counts = Arrays.copyOf(counts, group * 2);
      sums = Arrays.copyOf(sums, group * 2);
      squaredDeviations = Arrays.copyOf(squaredDeviations, group * 2);
    }
    counts[group] = 0;
    sums[group] = 0;
    squaredDeviations[group] = 0;
  }

  @Override
  public void update(EvalContext context, int[] groups, int rows, Column values) {
    for (int row = 0; row < rows; row++) {
      if (!values.isNull(row)) {
        add(groups[row], values.doubleAt(row));
      }
    }
  }

  private void add(int group, double value) {
    double count = ++counts[group];
    sums[group] += value;
    if (count > 1) {
      double distance = value * count - sums[group];
      squaredDeviations[group] += distance * distance / (count * (count - 1));
    }
  }

  @Override
  public void moveGroup(int from, int to) {
    counts[to] = counts[from];
    sums[to] = sums[from];
    squaredDeviations[to] = squaredDeviations[from];
  }

  @Override
  public void write(int group, Column[] columns, int firstColumn) {
    long count = counts[group];
    columns[firstColumn].appendLong(count);
    if (count == 0) {
      columns[firstColumn + 1].appendNull();
    } else {
      columns[firstColumn + 1].appendDouble(sums[group]);
    }
    long divisor = sample ? count - 1 : count;
    if (divisor <= 0) {
      columns[firstColumn + 2].appendNull();
    } else {
      columns[firstColumn + 2].appendDouble(squaredDeviations[group] / divisor);
    }
  }
}
