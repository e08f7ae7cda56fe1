package io.rutile.coprocessor.aggregate;

import static io.rutile.coprocessor.aggregate.Decimals.exact;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.vector.Column;
import java.util.Arrays;

/** {@link Variance} of decimals. */
final class DecimalVariance implements Aggregate {
  /** Digits that a division adds to the fraction. */
  private static final int INCREMENT = 4;

  private final boolean sample;
  private long[] counts = new long[1];
  private Decimal[] sums = {Decimal.ZERO};
  private Decimal[] squares = {Decimal.ZERO};

  DecimalVariance(boolean sample) {
    this.sample = sample;
  }

  @Override
  public void open(int group) {
    if (group == counts.length) {
      counts = Arrays.copyOf(counts, group * 2);
      sums = Arrays.copyOf(sums, group * 2);
      squares = Arrays.copyOf(squares, group * 2);
    }
    counts[group] = 0;
    sums[group] = Decimal.ZERO;
    squares[group] = Decimal.ZERO;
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
    sums[group] = exact(sums[group].plus(value));
    if (count > 1) {
      Decimal distance = exact(exact(value.times(Decimal.of(count))).minus(sums[group]));
      Decimal square = exact(distance.times(distance));
      Decimal divisor = Decimal.of(count * (count - 1));
      squares[group] = exact(squares[group].plus(exact(square.dividedBy(divisor, INCREMENT))));
    }
  }

  @Override
  public void move(int from, int to) {
    counts[to] = counts[from];
    sums[to] = sums[from];
    squares[to] = squares[from];
  }

  @Override
  public void write(int group, Column[] columns, int first) {
    long count = counts[group];
    columns[first].appendLong(count);
    if (count == 0) {
      columns[first + 1].appendNull();
    } else {
      columns[first + 1].appendDecimal(sums[group]);
    }
    long divisor = sample ? count - 1 : count;
    if (divisor <= 0) {
      columns[first + 2].appendNull();
    } else {
      columns[first + 2].appendDecimal(
          exact(squares[group].dividedBy(Decimal.of(divisor), INCREMENT)));
    }
  }
}
