package io.rutile.coprocessor.scan;

import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.ByteReader;
import io.rutile.coprocessor.codec.Datums;
import io.rutile.coprocessor.codec.PackedRow;
import io.rutile.coprocessor.codec.PackedValues;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.proto.tipb.ColumnInfo;
import io.rutile.proto.tipb.IndexScan;
import io.rutile.txn.mvcc.RowBlock;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decodes index entries. The scan's columns are, in order: the indexed columns, the handle columns,
 * the partition ID and the physical table ID. All but the first are optional.
 *
 * <p>The indexed columns are in the key. A short value holds at most the handle of a unique index.
 * A long value has this layout:
 *
 * <pre>
 * tail length | 125 version | 127 length (2) handle | 126 partition ID | restored data | tail
 * </pre>
 *
 * <p>All parts but the first are optional. A tail of at least 8 bytes holds the handle of a unique
 * index. The restored data has the original strings of the columns whose sort keys are in the key.
 * Version 0 stores all columns. Version 1 stores only what the key loses, which for some collations
 * is just the number of trailing spaces.
 */
public final class IndexRows implements RowReader {
  private static final int SHORT_VALUE_BYTES = 9;
  private static final int VERSION_FLAG = 125;
  private static final int PARTITION_FLAG = 126;
  private static final int HANDLE_FLAG = 127;
  private static final int INT = 3;
  private static final int UINT = 4;

  /** The kind of handle that the scan returns. */
  private enum Handle {
    NONE,
    INTEGER,
    COMMON
  }

  private final IndexScan scan;
  private final int keyPrefix;
  private final List<FieldType> schema;
  private final StoredColumns columns;
  private final PackedRow restored;
  private final Handle handle;

  /** The number of indexed columns, which precede the handle. */
  private final int indexedCount;

  /** The exclusive end of the handle's columns. */
  private final int handleEnd;

  private final int partitionColumn;
  private final int tableIdColumn;

  /** The bounds of each row's common handle; see {@link #commonHandle}. */
  private int[] handleStarts = {};

  private int[] handleEnds = {};
  private boolean[] handleInValue = {};
  private RowBlock block = new RowBlock();

  /** The current row's partition ID, if {@link #hasPartition}. */
  private long partition;

  private boolean hasPartition;

  /**
   * @param keyPrefix see {@link RowStore#keyPrefix}
   */
  public IndexRows(IndexScan scan, int keyPrefix) {
    this.scan = scan;
    this.keyPrefix = keyPrefix;
    List<ColumnInfo> infos = scan.getColumnsList();
    if (infos.isEmpty()) {
      throw new PlanException("empty columns_info");
    }
    this.schema = ScanColumns.types(infos);
    this.columns = new StoredColumns(schema, ScanColumns.defaults(infos));
    this.restored = new PackedRow(ScanColumns.ids(infos));
    int end = infos.size();
    this.tableIdColumn = isLast(infos, end, ScanColumns.PHYSICAL_TABLE_ID) ? --end : -1;
    this.partitionColumn = isLast(infos, end, ScanColumns.PARTITION_ID) ? --end : -1;
    boolean hasIntHandle = end > 0 && infos.get(end - 1).getPkHandle();
    int commonHandleColumns = scan.getPrimaryColumnIdsCount();
    if (hasIntHandle && commonHandleColumns > 0) {
      throw new PlanException("Both int handle and common handle are push downed");
    }
    this.handle =
        hasIntHandle ? Handle.INTEGER : commonHandleColumns > 0 ? Handle.COMMON : Handle.NONE;
    this.handleEnd = end;
    this.indexedCount = end - (hasIntHandle ? 1 : commonHandleColumns);
    if (indexedCount < 0) {
      throw new PlanException("The number of handle columns exceeds the length of `columns_info`");
    }
  }

  private static boolean isLast(List<ColumnInfo> infos, int end, long id) {
    return end > 0 && infos.get(end - 1).getColumnId() == id;
  }

  @Override
  public RowReader newReader() {
    return new IndexRows(scan, keyPrefix);
  }

  @Override
  public List<FieldType> schema() {
    return schema;
  }

  @Override
  public StoredColumns columns() {
    return columns;
  }

  /**
   * Returns the row's common handle: the datums of its clustered primary key, as in its row key.
   * Null if the scan does not return one.
   */
  public byte @Nullable [] commonHandle(int row) {
    if (handle != Handle.COMMON) {
      return null;
    }
    byte[] source = handleInValue[row] ? block.values() : block.keys();
    return Arrays.copyOfRange(source, handleStarts[row], handleEnds[row]);
  }

  private void recordCommonHandle(int row, int start, int end, boolean inValue) {
    handleStarts[row] = start;
    handleEnds[row] = end;
    handleInValue[row] = inValue;
  }

  @Override
  public void locate(RowBlock rows) {
    block = rows;
    columns.open(block);
    if (handle == Handle.COMMON && handleStarts.length < block.size()) {
      int capacity = Math.max(block.size(), 2 * handleStarts.length);
      handleStarts = Arrays.copyOf(handleStarts, capacity);
      handleEnds = Arrays.copyOf(handleEnds, capacity);
      handleInValue = Arrays.copyOf(handleInValue, capacity);
    }
    for (int row = 0; row < block.size(); row++) {
      byte[] keys = block.keys();
      int keyStart = block.keyStart(row) + keyPrefix;
      int keyEnd = block.keyEnd(row);
      TableKeys.checkIndex(keys, keyStart, keyEnd);
      ByteReader key = new ByteReader(keys, keyStart + TableKeys.INDEX_PREFIX_BYTES, keyEnd);
      ByteReader value = new ByteReader(block.values(), block.valueStart(row), block.valueEnd(row));
      hasPartition = false;
      if (value.remaining() > SHORT_VALUE_BYTES) {
        locateLongValue(key, value, row);
      } else {
        locateShortValue(key, value, row);
      }
      long physicalTableId = hasPartition ? partition : TableKeys.tableId(keys, keyStart, keyEnd);
      if (tableIdColumn >= 0) {
        columns.setNumber(tableIdColumn, row, physicalTableId);
      }
      if (partitionColumn >= 0) {
        columns.setNumber(partitionColumn, row, physicalTableId);
      }
    }
  }

  private void locateShortValue(ByteReader key, ByteReader value, int row) {
    locateKeyDatums(key, 0, indexedCount, row);
    switch (handle) {
      case NONE -> {}
      case INTEGER ->
          columns.setNumber(
              indexedCount, row, key.hasRemaining() ? handleInKey(key) : handleInTail(value));
      case COMMON -> locateHandleInKey(key, row);
    }
  }

  private void locateLongValue(ByteReader key, ByteReader value, int row) {
    int tailLength = value.readUnsignedByte();
    if (tailLength > value.remaining()) {
      throw corrupt("`tail_len`: " + tailLength + " is corrupted");
    }
    ByteReader tail = slice(value, value.remaining() - tailLength, tailLength);
    ByteReader options = slice(value, 0, value.remaining() - tailLength);
    boolean hasVersion = tailLength <= 1 && options.peek() == VERSION_FLAG;
    int version = 0;
    if (hasVersion) {
      options.skip(1);
      version = options.readUnsignedByte();
    }
    ByteReader commonHandle = null;
    if (options.hasRemaining() && options.peek() == HANDLE_FLAG) {
      options.skip(1);
      int length = options.readUnsignedByte() << 8 | options.readUnsignedByte();
      commonHandle = slice(options, 0, length);
      options.skip(length);
      if (handle != Handle.COMMON && length > 0) {
        throw corrupt(
            "Expect to decode index values with common handles in `DecodeCommonHandle` mode.");
      }
    }
    int keyStart = key.position();
    locateHandle(key, tail, commonHandle, row);
    if (options.hasRemaining() && options.peek() == PARTITION_FLAG) {
      options.skip(1);
      partition = options.readComparableLong();
      hasPartition = true;
    }
    ByteReader keyDatums = new ByteReader(key.array(), keyStart, key.position() + key.remaining());
    boolean hasRestored = options.hasRemaining() && (options.peek() & 0xff) == PackedRow.VERSION;
    if (!hasRestored) {
      if (options.hasRemaining()) {
        throw corrupt("Unexpected corrupted extra bytes");
      }
      locateKeyDatums(keyDatums, 0, indexedCount, row);
      return;
    }
    restored.open(options.array(), options.position(), options.position() + options.remaining());
    if (version == 1) {
      locateKeyDatums(keyDatums, 0, indexedCount, row);
      int end = handle == Handle.COMMON ? handleEnd : indexedCount;
      for (int column = 0; column < end; column++) {
        restore(options.array(), column, row);
      }
    } else {
      for (int column = 0; column < indexedCount; column++) {
        setRestored(column, row);
      }
    }
  }

  private void locateHandle(
      ByteReader key, ByteReader tail, @Nullable ByteReader commonHandle, int row) {
    switch (handle) {
      case NONE -> {}
      case INTEGER -> {
        if (tail.remaining() >= Long.BYTES) {
          columns.setNumber(indexedCount, row, handleInTail(tail));
        } else {
          skipIndexed(key);
          columns.setNumber(indexedCount, row, handleInKey(key));
        }
      }
      case COMMON -> {
        if (commonHandle == null || !commonHandle.hasRemaining()) {
          skipIndexed(key);
          locateHandleInKey(key, row);
        } else {
          recordCommonHandle(
              row,
              commonHandle.position(),
              commonHandle.position() + commonHandle.remaining(),
              true);
          for (int column = indexedCount; column < handleEnd; column++) {
            int start = skipDatum(commonHandle, column - indexedCount);
            columns.setDatum(column, row, start, commonHandle.position());
          }
        }
      }
    }
  }

  private void skipIndexed(ByteReader key) {
    for (int i = 0; i < indexedCount; i++) {
      skipDatum(key, i);
    }
  }

  private void locateHandleInKey(ByteReader key, int row) {
    int start = key.position();
    locateKeyDatums(key, indexedCount, handleEnd, row);
    recordCommonHandle(row, start, key.position(), false);
  }

  private void locateKeyDatums(ByteReader key, int from, int to, int row) {
    for (int column = from; column < to; column++) {
      int start = skipDatum(key, column - from);
      columns.setKeyDatum(column, row, start, key.position());
    }
  }

  /** Skips a datum and returns its start. */
  private static int skipDatum(ByteReader in, int column) {
    if (!in.hasRemaining()) {
      throw corrupt(column + "th column is missing value");
    }
    int start = in.position();
    Datums.skip(in);
    return start;
  }

  /** A unique index stores the handle in the value's tail, as a plain integer. */
  private static long handleInTail(ByteReader tail) {
    if (tail.remaining() < Long.BYTES) {
      throw corrupt("Failed to decode handle in value as i64");
    }
    return Numbers.getLong(tail.array(), tail.position());
  }

  /**
   * Reads the handle after the indexed columns. In a global index, the partition ID precedes it.
   */
  private long handleInKey(ByteReader key) {
    if (key.hasRemaining() && key.peek() == PARTITION_FLAG) {
      key.skip(1);
      partition = key.readComparableLong();
      hasPartition = true;
    }
    int flag = key.readUnsignedByte();
    return switch (flag) {
      case INT -> key.readComparableLong();
      case UINT -> key.readLong();
      default -> throw corrupt("Unexpected handle flag " + flag);
    };
  }

  private void setRestored(int column, int row) {
    int valueIndex = restored.valueIndex(column);
    if (valueIndex >= 0) {
      columns.setPacked(column, row, restored.start(valueIndex), restored.end(valueIndex));
    } else if (valueIndex == PackedRow.NULL) {
      columns.setNull(column, row);
    } else {
      throw corrupt("Unexpected missing column " + scan.getColumns(column).getColumnId());
    }
  }

  /** Replaces a sort key with the original string, or restores its trailing spaces. */
  private void restore(byte[] values, int column, int row) {
    FieldType type = schema.get(column);
    if (!ScanColumns.needsRestoring(type) || columns.isNilDatum(column, row)) {
      return;
    }
    int valueIndex = restored.valueIndex(column);
    if (valueIndex < 0) {
      throw corrupt("Unexpected missing column " + scan.getColumns(column).getColumnId());
    }
    int start = restored.start(valueIndex);
    int end = restored.end(valueIndex);
    if (ScanColumns.sortKeyPreservesText(type)) {
      columns.pad(column, row, (int) PackedValues.readUnsigned(values, start, end));
    } else {
      columns.setPacked(column, row, start, end);
    }
  }

  private static ByteReader slice(ByteReader in, int from, int length) {
    if (length > in.remaining() - from) {
      throw corrupt("`handle_len` is corrupted: " + length);
    }
    int start = in.position() + from;
    return new ByteReader(in.array(), start, start + length);
  }

  private static EvalException corrupt(String message) {
    return new EvalException(EvalException.UNKNOWN, message);
  }
}
