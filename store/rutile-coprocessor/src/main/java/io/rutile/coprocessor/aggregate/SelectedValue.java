package io.rutile.coprocessor.aggregate;

import io.rutile.base.threshold.Threshold;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.vector.Column;
import java.util.Arrays;

/**
 * MIN, MAX and FIRST, which select one value per group. Selected values are appended to a column,
 * which is compacted when most of it has been superseded.
 */
final class SelectedValue implements Aggregate {
  private static final int NONE = -1;
  private static final int GARBAGE_MIN = Threshold.of(1024);
  private static final int GARBAGE_BYTES_MIN = Threshold.of(1 << 20);

  /** Decides whether a value replaces the group's current one. */
  @FunctionalInterface
  interface Choice {
    boolean replaces(Column values, int row, Column chosen, int place);
  }

  private final Choice choice;
  private final boolean nulls;
  private Column chosen;

  private int[] places = new int[1];
  private int groupCount;

  /** The total size of the selected values after the last compaction. */
  private long liveBytes;

  /**
   * @param nulls whether NULL can be selected
   */
  SelectedValue(EvalType type, boolean nulls, Choice choice) {
    this.choice = choice;
    this.nulls = nulls;
    this.chosen = Column.retained(type);
  }

  @Override
  public void open(int group) {
    if (group == places.length) {
      places = Arrays.copyOf(places, group * 2);
    }
    places[group] = NONE;
    groupCount = group + 1;
  }

  @Override
  public void update(EvalContext context, int[] groups, int rows, Column values) {
    for (int row = 0; row < rows; row++) {
      if (values.isNull(row) && !nulls) {
        continue;
      }
      int group = groups[row];
      if (places[group] == NONE || choice.replaces(values, row, chosen, places[group])) {
        places[group] = chosen.size();
        chosen.appendFrom(values, row);
      }
    }
    if (chosen.size() > 2 * groupCount + GARBAGE_MIN
        || chosen.valueBytes() > 2 * liveBytes + GARBAGE_BYTES_MIN) {
      rewrite();
    }
  }

  private void rewrite() {
    Column kept = Column.retained(chosen.type());
    for (int group = 0; group < groupCount; group++) {
      if (places[group] != NONE) {
        kept.appendFrom(chosen, places[group]);
        places[group] = kept.size() - 1;
      }
    }
    chosen.free();
    chosen = kept;
    liveBytes = kept.valueBytes();
  }

  @Override
  public void move(int from, int to) {
    places[to] = places[from];
    groupCount = to + 1;
  }

  @Override
  public void write(int group, Column[] columns, int first) {
    if (places[group] == NONE) {
      columns[first].appendNull();
    } else {
      columns[first].appendFrom(chosen, places[group]);
    }
  }
}
