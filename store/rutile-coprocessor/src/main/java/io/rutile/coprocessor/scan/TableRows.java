package io.rutile.coprocessor.scan;

import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.threshold.Threshold;
import io.rutile.coprocessor.codec.ClusteredKeys;
import io.rutile.coprocessor.codec.Datums;
import io.rutile.coprocessor.codec.PackedRow;
import io.rutile.coprocessor.codec.PackedValues;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.tipb.ColumnInfo;
import io.rutile.proto.tipb.TableScan;
import io.rutile.txn.mvcc.RowBlock;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decodes table rows in format v1 or v2. A column is read from the row's value if present, else
 * from the row's key if it is part of the primary key, and else is its default or NULL.
 */
public final class TableRows implements RowReader {
  private static final int VAR_INT = 8;

  /** The maximum number of columns for which decoding them all is cheaper than keeping the rows. */
  private static final int MAX_DIRECT_COLUMNS = Threshold.of(8);

  /** The maximum number of decimal columns to decode directly. Each value allocates an object. */
  private static final int MAX_DIRECT_DECIMALS = Threshold.of(2);

  private final TableScan scan;
  private final int keyPrefix;
  private final List<FieldType> schema;
  private final StoredColumns columns;
  private final PackedRow packed;
  private final byte[][] defaults;

  /**
   * The index of each column that may be in the value, by ID. For a duplicate ID, the last wins.
   */
  private final Map<Long, Integer> columnById = new HashMap<>();

  private final int[] handleColumnIndexes;
  private final int[] storedColumnIndexes;
  private final int[] primaryKeyColumnIndexes;
  private final int tableIdColumn;
  private final int commitTsColumn;
  private final RecordKeys keys;

  /** Each row's layout, if all rows are in format v2. */
  private PackedRow.Layout[] layouts = {};

  /**
   * @param keyPrefix see {@link RowStore#keyPrefix}
   */
  public TableRows(TableScan scan, int keyPrefix) {
    this.scan = scan;
    this.keyPrefix = keyPrefix;
    List<ColumnInfo> infos = scan.getColumnsList();
    this.schema = ScanColumns.types(infos);
    this.defaults = ScanColumns.defaults(infos);
    this.columns = new StoredColumns(schema, defaults);
    int[] handleColumns = new int[infos.size()];
    int handleCount = 0;
    for (int i = 0; i < infos.size(); i++) {
      if (infos.get(i).getPkHandle()) {
        handleColumns[handleCount++] = i;
      } else {
        columnById.put(infos.get(i).getColumnId(), i);
      }
    }
    this.packed = new PackedRow(storedIds(infos));
    this.handleColumnIndexes = Arrays.copyOf(handleColumns, handleCount);
    this.keys = new RecordKeys(keyPrefix, handleCount > 0);
    this.primaryKeyColumnIndexes = new int[scan.getPrimaryColumnIdsCount()];
    for (int i = 0; i < primaryKeyColumnIndexes.length; i++) {
      primaryKeyColumnIndexes[i] = columnById.getOrDefault(scan.getPrimaryColumnIds(i), -1);
    }
    this.tableIdColumn = columnById.getOrDefault(ScanColumns.PHYSICAL_TABLE_ID, -1);
    this.commitTsColumn = columnById.getOrDefault(ScanColumns.COMMIT_TS, -1);
    int[] storedColumns = new int[infos.size()];
    int storedCount = 0;
    for (int column : columnById.values()) {
      if (column != tableIdColumn && column != commitTsColumn) {
        storedColumns[storedCount++] = column;
      }
    }
    Arrays.sort(storedColumns, 0, storedCount);
    this.storedColumnIndexes = Arrays.copyOf(storedColumns, storedCount);
  }

  /** The IDs to look up in values; {@link ScanColumns#NONE} for the other columns. */
  private long[] storedIds(List<ColumnInfo> infos) {
    long[] ids = new long[infos.size()];
    Arrays.fill(ids, ScanColumns.NONE);
    columnById.forEach((id, column) -> ids[column] = id);
    return ids;
  }

  @Override
  public RowReader newReader() {
    return new TableRows(scan, keyPrefix);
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
   * Returns a decoder that reads the engine's memory without copying rows, and takes ownership of
   * this reader. Returns null if there are too many columns, or a column has an unsupported type.
   */
  public @Nullable DirectColumns createDirectColumns(EvalContext context) {
    if (schema.isEmpty()
        || schema.size() > MAX_DIRECT_COLUMNS
        || (primaryKeyColumnIndexes.length > 0 && columnById.size() < schema.size())) {
      return null;
    }
    int decimals = 0;
    DirectColumns.Kind[] kinds = new DirectColumns.Kind[schema.size()];
    for (int column = 0; column < kinds.length; column++) {
      DirectColumns.Kind kind = kind(column);
      if (kind == null
          || (kind == DirectColumns.Kind.DECIMAL && ++decimals > MAX_DIRECT_DECIMALS)) {
        return null;
      }
      kinds[column] = kind;
    }
    return new DirectColumns(context, this, packed, kinds, new HandleKeys(keyPrefix));
  }

  /**
   * Returns a reader of the column from row keys, or null if the column is not part of a clustered
   * primary key.
   */
  @Nullable ClusteredKeys clustered(int column) {
    for (int index = 0; index < primaryKeyColumnIndexes.length; index++) {
      if (primaryKeyColumnIndexes[index] == column) {
        return new ClusteredKeys(schema.get(column), index, keyPrefix);
      }
    }
    return null;
  }

  private DirectColumns.@Nullable Kind kind(int column) {
    FieldType type = schema.get(column);
    if (scan.getColumns(column).getPkHandle()) {
      return type.evalType() == EvalType.INT ? DirectColumns.Kind.HANDLE : null;
    }
    if (column == tableIdColumn || column == commitTsColumn || !type.hasEvalType()) {
      return null;
    }
    return switch (type.evalType()) {
      case INT ->
          PackedValues.isUnsigned(type) ? DirectColumns.Kind.UNSIGNED : DirectColumns.Kind.SIGNED;
      case REAL -> type.tp() == MysqlType.DOUBLE ? DirectColumns.Kind.DOUBLE : null;
      case DECIMAL -> DirectColumns.Kind.DECIMAL;
      case BYTES -> DirectColumns.Kind.BYTES;
      default -> null;
    };
  }

  public boolean needsCommitTs() {
    return commitTsColumn >= 0;
  }

  /** Whether all requested columns can be read from the keys. */
  public boolean isKeyOnly() {
    List<Long> prefixes = scan.getPrimaryPrefixColumnIdsList();
    for (int column = 0; column < schema.size(); column++) {
      ColumnInfo info = scan.getColumns(column);
      if (!info.getPkHandle()
          && (!scan.getPrimaryColumnIdsList().contains(info.getColumnId())
              || prefixes.contains(info.getColumnId())
              || ScanColumns.needsRestoring(schema.get(column)))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Locates the values in a block. If all rows are in format v2 and have integer handles, each
   * column is located lazily on first use, because a row's header locates all its columns and most
   * rows have the same header.
   */
  @Override
  public void locate(RowBlock block) {
    if (primaryKeyColumnIndexes.length == 0 && findLayouts(block)) {
      keys.check(block);
      columns.open(block, column -> locate(block, column));
      return;
    }
    columns.open(block);
    for (int row = 0; row < block.size(); row++) {
      locateInValue(block, row);
      locateInKey(block, row);
      for (int column = 0; column < schema.size(); column++) {
        if (!columns.isSet(column, row)) {
          setMissing(column, row);
        }
      }
    }
  }

  /** Finds each row's layout. Returns false if any row is not in format v2. */
  private boolean findLayouts(RowBlock block) {
    if (storedColumnIndexes.length == 0) {
      return true;
    }
    int rows = block.size();
    if (layouts.length < rows) {
      layouts = new PackedRow.Layout[Math.max(rows, 2 * layouts.length)];
    }
    byte[] values = block.values();
    PackedRow.Layout last = null;
    for (int row = 0; row < rows; row++) {
      int start = block.valueStart(row);
      int end = block.valueEnd(row);
      if (end == start || (values[start] & 0xff) != PackedRow.VERSION) {
        return false;
      }
      PackedRow.Layout layout = packed.layoutOf(values, start, end);
      if (layout != last) {
        checkMissing(layout);
        last = layout;
      }
      layouts[row] = layout;
    }
    return true;
  }

  private void checkMissing(PackedRow.Layout layout) {
    for (int column : storedColumnIndexes) {
      if (layout.valueIndex(column) == PackedRow.MISSING) {
        checkMayBeMissing(column);
      }
    }
  }

  private void locate(RowBlock block, int column) {
    int rows = block.size();
    if (column == tableIdColumn) {
      for (int row = 0; row < rows; row++) {
        columns.setNumber(column, row, keys.tableId(block, row));
      }
    } else if (column == commitTsColumn) {
      for (int row = 0; row < rows; row++) {
        columns.setNumber(column, row, commitTs(block, row));
      }
    } else if (scan.getColumns(column).getPkHandle()) {
      for (int row = 0; row < rows; row++) {
        columns.setNumber(column, row, keys.handle(block, row));
      }
    } else {
      for (int row = 0; row < rows; row++) {
        locatePacked(block, column, row);
      }
    }
  }

  private void locatePacked(RowBlock block, int column, int row) {
    PackedRow.Layout layout = layouts[row];
    int valueIndex = layout.valueIndex(column);
    if (valueIndex >= 0) {
      packed.open(layout, block.values(), block.valueStart(row), block.valueEnd(row));
      columns.setPacked(column, row, packed.start(valueIndex), packed.end(valueIndex));
    } else if (valueIndex == PackedRow.NULL) {
      columns.setNull(column, row);
    } else {
      setMissing(column, row);
    }
  }

  private void locateInValue(RowBlock block, int row) {
    byte[] values = block.values();
    int start = block.valueStart(row);
    int end = block.valueEnd(row);
    if (end - start == 0 || (end - start == 1 && values[start] == Datums.NIL)) {
      return;
    }
    if ((values[start] & 0xff) != PackedRow.VERSION) {
      locateDatums(new ByteReader(values, start, end), row);
      return;
    }
    packed.open(values, start, end);
    for (int column : storedColumnIndexes) {
      int valueIndex = packed.valueIndex(column);
      if (valueIndex >= 0) {
        columns.setPacked(column, row, packed.start(valueIndex), packed.end(valueIndex));
      } else if (valueIndex == PackedRow.NULL) {
        columns.setNull(column, row);
      }
    }
  }

  /** Row format v1: pairs of column ID and value. */
  private void locateDatums(ByteReader in, int row) {
    int missing = schema.size();
    while (in.hasRemaining() && missing > 0) {
      if (in.readUnsignedByte() != VAR_INT) {
        throw new EvalException(
            EvalException.UNKNOWN, "Unable to decode row: column id must be VAR_INT");
      }
      Integer column = columnById.get(in.readSignedVarint());
      int start = in.position();
      Datums.skip(in);
      if (column != null && !columns.isSet(column, row)) {
        columns.setDatum(column, row, start, in.position());
        missing--;
      }
    }
  }

  private void locateInKey(RowBlock block, int row) {
    byte[] keys = block.keys();
    int start = block.keyStart(row) + keyPrefix;
    int end = block.keyEnd(row);
    if (handleColumnIndexes.length > 0) {
      long handle = TableKeys.handle(keys, start, end);
      for (int column : handleColumnIndexes) {
        columns.setNumber(column, row, handle);
      }
    } else {
      TableKeys.checkRecord(keys, start, end);
      if (primaryKeyColumnIndexes.length > 0) {
        locatePrimary(new ByteReader(keys, start + TableKeys.PREFIX_BYTES, end), row);
      }
    }
    if (tableIdColumn >= 0) {
      columns.setNumber(tableIdColumn, row, TableKeys.tableId(keys, start, end));
    }
    if (commitTsColumn >= 0) {
      columns.setNumber(commitTsColumn, row, commitTs(block, row));
    }
  }

  private static long commitTs(RowBlock block, int row) {
    if (block.commitTs(row) == 0) {
      throw new EvalException(
          EvalException.UNKNOWN, "Query asks for _tidb_commit_ts, but the data is missing");
    }
    return block.commitTs(row);
  }

  private void locatePrimary(ByteReader in, int row) {
    for (int column : primaryKeyColumnIndexes) {
      int start = in.position();
      Datums.skip(in);
      if (column >= 0 && !columns.isSet(column, row)) {
        columns.setKeyDatum(column, row, start, in.position());
      }
    }
  }

  private void setMissing(int column, int row) {
    checkMayBeMissing(column);
    if (defaults[column].length > 0) {
      columns.setDefault(column, row);
    } else {
      columns.setNull(column, row);
    }
  }

  private void checkMayBeMissing(int column) {
    if (defaults[column].length == 0
        && (schema.get(column).flag() & MysqlType.NOT_NULL_FLAG) != 0) {
      throw new EvalException(
          EvalException.UNKNOWN,
          "Data is corrupted, missing data for NOT NULL column (offset = " + column + ")");
    }
  }
}
