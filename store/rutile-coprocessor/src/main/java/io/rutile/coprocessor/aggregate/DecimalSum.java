package io.rutile.coprocessor.aggregate;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.vector.Column;
import java.util.Arrays;

/** SUM and AVG of decimals. AVG outputs the count before the sum. */
final class DecimalSum implements Aggregate {
  private final boolean average;
  private long[] counts = new long[1];
  private Decimal[] sums = {Decimal.ZERO};

  DecimalSum(boolean average) {
    this.average = average;
  }

  @Override
  public void initGroup(int group) {
    if (group == counts.length) {
      counts = Arrays.copyOf(counts, group * 2);
      sums = Arrays.copyOf(sums, group * 2);
    }
    counts[group] = 0;
    sums[group] = Decimal.ZERO;
  }

  @Override
  public void update(EvalContext context, int[] groups, int rows, Column values) {
    for (int row = 0; row < rows; row++) {
      if (!values.isNull(row)) {
        int group = groups[row];
        counts[group]++;
        sums[group] = Decimals.requireExact(sums[group].plus(values.decimalAt(row)));
      }
    }
  }

  @Override
  public void moveGroup(int from, int to) {
    counts[to] = counts[from];
    sums[to] = sums[from];
  }

  @Override
  public void write(int group, Column[] columns, int firstColumn) {
    int column = firstColumn;
    if (average) {
      columns[column++].appendLong(counts[group]);
    }
    if (counts[group] == 0) {
      columns[column].appendNull();
    } else {
      columns[column].appendDecimal(sums[group]);
    }
  }
}
