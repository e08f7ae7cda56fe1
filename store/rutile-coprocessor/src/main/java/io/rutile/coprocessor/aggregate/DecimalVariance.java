package io.rutile.coprocessor.aggregate;

import static io.rutile.coprocessor.aggregate.Decimals.requireExact;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.vector.Column;
import java.util.Arrays;

/** {@link Variance} of decimals. */
final class DecimalVariance implements Aggregate {
  /** The number of fractional digits that a division adds. */
  private static final int DIV_PRECISION_INCREMENT = 4;

  private final boolean sample;
  private long[] counts = new long[1];
  private Decimal[] sums = {Decimal.ZERO};
  private Decimal[] squaredDeviations = {Decimal.ZERO};

  DecimalVariance(boolean sample) {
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
    sums[group] = Decimal.ZERO;
    squaredDeviations[group] = Decimal.ZERO;
  }

  @Override
  public void update(EvalContext context, int[] groups, int rows, Column values) {
    for (int row = 0; row < rows; row++) {
      if (!values.isNull(row)) {
        add(groups[row], values.decimalAt(row));
      }
    }
  }

  private void add(int group, Decimal value) {
    long count = ++counts[group];
    sums[group] = requireExact(sums[group].plus(value));
    if (count > 1) {
      Decimal distance =
          requireExact(requireExact(value.times(Decimal.of(count))).minus(sums[group]));
      Decimal square = requireExact(distance.times(distance));
      Decimal divisor = Decimal.of(count * (count - 1));
      squaredDeviations[group] =
          requireExact(
              squaredDeviations[group].plus(
                  requireExact(square.dividedBy(divisor, DIV_PRECISION_INCREMENT))));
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
      columns[firstColumn + 1].appendDecimal(sums[group]);
    }
    long divisor = sample ? count - 1 : count;
    if (divisor <= 0) {
      columns[firstColumn + 2].appendNull();
    } else {
      columns[firstColumn + 2].appendDecimal(
          requireExact(
              squaredDeviations[group].dividedBy(Decimal.of(divisor), DIV_PRECISION_INCREMENT)));
    }
  }
}
