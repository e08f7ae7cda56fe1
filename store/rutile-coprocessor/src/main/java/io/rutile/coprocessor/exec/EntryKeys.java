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
  private final boolean isCommonHandle;
  private final int handleColumn;
  private final byte[] keyspace;
  private final KeyRange tableRange;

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
    this.isCommonHandle = scan.getPrimaryColumnIdsCount() > 0;
    this.keyspace = keyspace;
    this.tableRange =
        new KeyRange(
            Bytes.concat(keyspace, TableKeys.recordPrefix(tableId)),
            Bytes.concat(keyspace, TableKeys.recordPrefixEnd(tableId)));
    for (int column : plan.getIndexHandleOffsetsList()) {
      if (column < 0 || column >= source.schema().size()) {
        throw new PlanException(
            "Invalid handle offset "
                + Integer.toUnsignedString(column)
                + " for result columns len: "
                + source.schema().size());
      }
    }
    this.handleColumn = isCommonHandle ? -1 : intHandleColumn(plan, source);
  }

  private static int intHandleColumn(IndexLookUp plan, Executor source) {
    if (plan.getIndexHandleOffsetsCount() != 1
        || source.schema().get(plan.getIndexHandleOffsets(0)).evalType() != EvalType.INT) {
      throw new PlanException("The row handle must be a single integer column");
    }
    return plan.getIndexHandleOffsets(0);
  }

  /**
   * Removes the entries whose rows can be read locally from the batch, and returns their row keys.
   */
  List<RowsByKey.Group> extractLocalKeys(Batch entries) {
    List<Entry> sorted = sortByRowKey(entries);
    List<RowsByKey.Group> groups = new ArrayList<>();
    int[] remainingRows = new int[entries.size()];
    int remainingCount = 0;
    RowStore.Location location = null;
    for (Entry entry : sorted) {
      if (location == null || !location.contains(entry.key())) {
        location = store.locate(entry.key(), tableRange);
        if (location != null) {
          groups.add(new RowsByKey.Group(location, new ArrayList<>()));
        }
      }
      if (location == null) {
        remainingRows[remainingCount++] = entry.row();
      } else {
        groups.getLast().keys().add(entry.key());
      }
    }
    if (sorted.size() == entries.size()) {
      Arrays.sort(remainingRows, 0, remainingCount);
      entries.retainRows(remainingRows, remainingCount);
    }
    return groups;
  }

  /**
   * Returns the entries sorted by row key, or an empty list if a key is unavailable, for example
   * after an executor that computes new columns.
   */
  private List<Entry> sortByRowKey(Batch entries) {
    List<Entry> sorted = new ArrayList<>(entries.size());
    Column handles =
        isCommonHandle || entries.size() == 0
            ? null
            : entries.column(execution.context(), handleColumn);
    for (int row = 0; row < entries.size(); row++) {
      byte[] key = handles == null ? commonHandleKey(entries, row) : key(handles, row);
      if (key == null) {
        return List.of();
      }
      sorted.add(new Entry(Bytes.concat(keyspace, key), row));
    }
    sorted.sort(Comparator.comparing(Entry::key, Bytes.ORDER));
    return sorted;
  }

  private byte @Nullable [] key(Column handles, int row) {
    return handles.isNull(row) ? null : TableKeys.recordKey(tableId, handles.longAt(row));
  }

  private byte @Nullable [] commonHandleKey(Batch entries, int row) {
    byte[] handle =
        entries.reader() instanceof IndexRows index
            ? index.commonHandle(entries.storedRow(row))
            : null;
    return handle == null ? null : Bytes.concat(TableKeys.recordPrefix(tableId), handle);
  }
}
