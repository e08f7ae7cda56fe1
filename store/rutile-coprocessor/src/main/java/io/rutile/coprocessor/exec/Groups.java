package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.expr.ValueOrder;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.vector.Column;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An open-addressing hash table of GROUP BY keys. Groups are numbered in order of appearance.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class Groups {
  private static final int INITIAL_SLOTS = 256;

  private final ValueOrder[] orders;
  private final Column[] keys;
  private int[] hashes = new int[INITIAL_SLOTS / 2];

  /** The group number plus 1, or 0 for an empty slot. */
  private int[] slots = new int[INITIAL_SLOTS];

  private int[] rowHashes = {};
  private int count;

  /** Used instead of {@link #hashes} and {@link #slots} in the common case of one integer key. */
  private final @Nullable IntGroupTable intTable;

  Groups(List<FieldType> types) {
    List<ValueOrder> keyOrders = new ArrayList<>();
    for (FieldType type : types) {
      keyOrders.add(new ValueOrder(type));
    }
    this.orders = keyOrders.toArray(ValueOrder[]::new);
    this.keys = new Column[types.size()];
    Arrays.setAll(keys, i -> Column.retained(types.get(i).evalType()));
    this.intTable =
        types.size() == 1 && types.getFirst().evalType() == EvalType.INT
            ? new IntGroupTable()
            : null;
  }

  int count() {
    return count;
  }

  /** The key columns, with one row per group. A string key is taken from the group's first row. */
  Column[] keys() {
    return keys;
  }

  /** Finds or creates the group of each row, and stores its number in {@code groups}. */
  void find(Column[] values, int rows, int[] groups) {
    if (intTable != null) {
      findByIntKey(intTable, values[0], rows, groups);
      return;
    }
    if (rowHashes.length < rows) {
      rowHashes = new int[rows];
    }
    Arrays.fill(rowHashes, 0, rows, 0);
    // TiKV rejects an invalid string only if it is the sole GROUP BY key.
    if (values.length == 1) {
      for (int row = 0; row < rows; row++) {
        orders[0].validate(values[0], row);
      }
    }
    for (int i = 0; i < values.length; i++) {
      orders[i].hash(values[i], rows, rowHashes);
    }
    for (int row = 0; row < rows; row++) {
      groups[row] = find(values, row, rowHashes[row]);
    }
  }

  private void findByIntKey(IntGroupTable table, Column values, int rows, int[] groups) {
    values.broadcast(rows);
    long[] longs = values.longs();
    boolean[] nulls = values.nulls();
    table.probe(longs, rows, groups);
    for (int row = 0; row < rows; row++) {
      if (groups[row] < 0 || nulls[row]) {
        int group = nulls[row] ? table.findNull(count) : table.find(longs[row], count);
        if (group == count) {
          keys[0].appendFrom(values, row);
          count++;
        }
        groups[row] = group;
      }
    }
  }

  private int find(Column[] values, int row, int hash) {
    int mask = slots.length - 1;
    int slot = hash & mask;
    while (slots[slot] != 0) {
      int group = slots[slot] - 1;
      if (hashes[group] == hash && keyEquals(group, values, row)) {
        return group;
      }
      slot = (slot + 1) & mask;
    }
    slots[slot] = count + 1;
    return add(values, row, hash);
  }

  private boolean keyEquals(int group, Column[] values, int row) {
    for (int i = 0; i < values.length; i++) {
      if (!orders[i].isSameGroup(keys[i], group, values[i], row)) {
        return false;
      }
    }
    return true;
  }

  private int add(Column[] values, int row, int hash) {
    for (int i = 0; i < values.length; i++) {
      keys[i].appendFrom(values[i], row);
    }
    hashes[count] = hash;
    int group = count++;
    if (count == hashes.length) {
      grow();
    }
    return group;
  }

  private void grow() {
    QueryMemory.current().retained().reserve((long) Integer.BYTES * (count + slots.length));
    hashes = Arrays.copyOf(hashes, count * 2);
    slots = new int[slots.length * 2];
    int mask = slots.length - 1;
    for (int group = 0; group < count; group++) {
      int slot = hashes[group] & mask;
      while (slots[slot] != 0) {
        slot = (slot + 1) & mask;
      }
      slots[slot] = group + 1;
    }
  }
}
