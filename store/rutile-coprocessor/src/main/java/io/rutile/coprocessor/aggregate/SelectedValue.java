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
  private static final int MIN_GARBAGE = Threshold.of(1024);
  private static final int MIN_GARBAGE_BYTES = Threshold.of(1 << 20);

  /** Decides whether a value replaces the group's current one. */
  @FunctionalInterface
  interface Selector {
    boolean replaces(Column values, int row, Column selected, int selectedRow);
  }

  private final Selector selector;
  private final boolean acceptsNull;
  private Column selected;

  private int[] selectedRows = new int[1];
  private int groupCount;

  /** The total size of the selected values after the last compaction. */
  private long liveBytes;

  /**
   * @param acceptsNull whether NULL can be selected
   */
  SelectedValue(EvalType type, boolean acceptsNull, Selector selector) {
    this.selector = selector;
    this.acceptsNull = acceptsNull;
    this.selected = Column.retained(type);
  }

  @Override
  public void initGroup(int group) {
    if (group == selectedRows.length) {
      selectedRows = Arrays.copyOf(selectedRows, group * 2);
    }
    selectedRows[group] = NONE;
    groupCount = group + 1;
  }

  @Override
  public void update(EvalContext context, int[] groups, int rows, Column values) {
    for (int row = 0; row < rows; row++) {
      if (values.isNull(row) && !acceptsNull) {
        continue;
      }
      int group = groups[row];
      if (selectedRows[group] == NONE
          || selector.replaces(values, row, selected, selectedRows[group])) {
        selectedRows[group] = selected.size();
        selected.appendFrom(values, row);
      }
    }
    if (selected.size() > 2 * groupCount + MIN_GARBAGE
        || selected.valueBytes() > 2 * liveBytes + MIN_GARBAGE_BYTES) {
      compact();
    }
  }

  private void compact() {
    Column compacted = Column.retained(selected.type());
    for (int group = 0; group < groupCount; group++) {
      if (selectedRows[group] != NONE) {
        compacted.appendFrom(selected, selectedRows[group]);
        selectedRows[group] = compacted.size() - 1;
      }
    }
    selected.free();
    selected = compacted;
    liveBytes = compacted.valueBytes();
  }

  @Override
  public void moveGroup(int from, int to) {
    selectedRows[to] = selectedRows[from];
    groupCount = to + 1;
  }

  @Override
  public void write(int group, Column[] columns, int firstColumn) {
    if (selectedRows[group] == NONE) {
      columns[firstColumn].appendNull();
    } else {
      columns[firstColumn].appendFrom(selected, selectedRows[group]);
    }
  }
}
