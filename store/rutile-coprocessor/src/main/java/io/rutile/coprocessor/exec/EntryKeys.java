package io.rutile.coprocessor.exec;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.scan.IndexRows;
import io.rutile.coprocessor.scan.RowStore;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.IndexLookUp;
import io.rutile.proto.tipb.TableScan;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Maps index entries to their row keys, and locates those rows. */
final class EntryKeys {
  private final Execution execution;
  private final RowStore store;
  private final long tableId;
  private final boolean isCommon;
  private final int handleColumn;
  private final byte[] keyspace;
  private final KeyRange table;

  private record Entry(byte[] key, int row) {}

  /**
   * @param source produces the index entries
   * @param keyspace the prefix of all keys; see {@link RowStore#keyPrefix}
   */
  EntryKeys(
      Execution execution,
      Executor source,
      IndexLookUp plan,
      TableScan scan,
      RowStore store,
      byte[] keyspace) {
    this.execution = execution;
    this.store = store;
    this.tableId = scan.getTableId();
    this.isCommon = scan.getPrimaryColumnIdsCount() > 0;
    this.keyspace = keyspace;
    this.table =
        new KeyRange(
            Bytes.concat(keyspace, TableKeys.records(tableId)),
            Bytes.concat(keyspace, TableKeys.recordsEnd(tableId)));
    for (int column : plan.getIndexHandleOffsetsList()) {
      if (column < 0 || column >= source.schema().size()) {
        throw new PlanException(
            "Invalid handle offset "
                + Integer.toUnsignedString(column)
                + " for result columns len: "
                + source.schema().size());
      }
    }
    this.handleColumn = isCommon ? -1 : number(plan, source);
  }

  private static int number(IndexLookUp plan, Executor source) {
    if (plan.getIndexHandleOffsetsCount() != 1
        || source.schema().get(plan.getIndexHandleOffsets(0)).evalType() != EvalType.INT) {
      throw new PlanException("The row handle must be a single integer column");
    }
    return plan.getIndexHandleOffsets(0);
  }

  /** Returns the keys of the rows that can be read locally. The other entries stay in the batch. */
  List<RowsByKey.Group> take(Batch entries) {
    List<Entry> order = inOrder(entries);
    List<RowsByKey.Group> groups = new ArrayList<>();
    int[] left = new int[entries.size()];
    int leftCount = 0;
    RowStore.Place place = null;
    for (Entry entry : order) {
      if (place == null || !place.has(entry.key())) {
        place = store.placeOf(entry.key(), table);
        if (place != null) {
          groups.add(new RowsByKey.Group(place, new ArrayList<>()));
        }
      }
      if (place == null) {
        left[leftCount++] = entry.row();
      } else {
        groups.getLast().keys().add(entry.key());
      }
    }
    if (order.size() == entries.size()) {
      Arrays.sort(left, 0, leftCount);
      entries.keep(left, leftCount);
    }
    return groups;
  }

  /**
   * Returns the entries sorted by row key, or an empty list if a key is unavailable, for example
   * after an executor that computes new columns.
   */
  private List<Entry> inOrder(Batch entries) {
    List<Entry> order = new ArrayList<>(entries.size());
    Column numbers =
        isCommon || entries.size() == 0 ? null : entries.column(execution.context(), handleColumn);
    for (int row = 0; row < entries.size(); row++) {
      byte[] key = numbers == null ? commonKey(entries, row) : key(numbers, row);
      if (key == null) {
        return List.of();
      }
      order.add(new Entry(Bytes.concat(keyspace, key), row));
    }
    order.sort(Comparator.comparing(Entry::key, Bytes.ORDER));
    return order;
  }

  private byte @Nullable [] key(Column numbers, int row) {
    return numbers.isNull(row) ? null : TableKeys.record(tableId, numbers.longAt(row));
  }

  private byte @Nullable [] commonKey(Batch entries, int row) {
    byte[] handle =
        entries.reader() instanceof IndexRows index
            ? index.commonHandle(entries.storedRow(row))
            : null;
    return handle == null ? null : Bytes.concat(TableKeys.records(tableId), handle);
  }
}
