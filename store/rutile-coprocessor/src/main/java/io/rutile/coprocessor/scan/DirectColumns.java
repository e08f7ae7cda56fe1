package io.rutile.coprocessor.scan;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.base.threshold.Threshold;
import io.rutile.coprocessor.codec.ClusteredKeys;
import io.rutile.coprocessor.codec.PackedRow;
import io.rutile.coprocessor.codec.PackedRun;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.vector.Column;
import io.rutile.txn.mvcc.RowBlock;
import io.rutile.txn.mvcc.RowSink;
import io.rutile.txn.mvcc.RowsInPlace;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a table scan's columns directly from the storage engine's memory, without copying rows.
 * This pays off for a scan of few columns, where decoding them for all rows is cheaper than keeping
 * the rows until a filter has run.
 *
 * <p>Consecutive v2 rows with the same layout are decoded together, column by column. Any other row
 * falls back to {@link TableRows}, which supports all formats. The first row that lacks a column
 * also falls back, and the resulting default is reused for later rows.
 *
 * <p>Owned by: the thread that runs the request.
 */
public final class DirectColumns implements RowSink {
  private static final int MAX_BATCH_BYTES = Threshold.of(1 << 20);
  private static final int[] FIRST_ROW = {0};

  /** How the values of a column are stored. */
  enum Kind {
    /** The integer handle in the row's key. */
    HANDLE,
    SIGNED,
    UNSIGNED,
    DOUBLE,
    DECIMAL,
    BYTES
  }

  private final EvalContext context;
  private final TableRows reader;
  private final Kind[] kinds;
  private final Column[] columns;
  private final @Nullable Column[] missingValues;
  private final @Nullable ClusteredKeys[] clusteredKeys;
  private final PackedRow packed;
  private final HandleKeys keys;
  private final boolean keyOnly;
  private final PackedRun run = new PackedRun();
  private final RowBlock block = new RowBlock();

  /** The layout of the most recent rows. */
  private PackedRow.Layout layout;

  private int size;
  private long storedBytes;

  private final RowsInPlace singleRow = new RowsInPlace();

  /** Allocated lazily, because the buffer is never returned to its pool. */
  private @Nullable OffHeapBuffer singleRowBuffer;

  /**
   * @param reader decodes the same columns from rows of any format; must not be shared
   * @param packed locates the columns, by the same indexes
   */
  DirectColumns(
      EvalContext context, TableRows reader, PackedRow packed, Kind[] kinds, HandleKeys keys) {
    this.context = context;
    this.reader = reader;
    this.packed = packed;
    this.kinds = kinds;
    this.keys = keys;
    this.keyOnly = reader.isKeyOnly();
    this.layout = packed.layout();
    this.missingValues = new Column[kinds.length];
    this.columns = new Column[kinds.length];
    this.clusteredKeys = new ClusteredKeys[kinds.length];
    for (int i = 0; i < columns.length; i++) {
      clusteredKeys[i] = reader.clustered(i);
      columns[i] = Column.of(reader.schema().get(i).evalType());
    }
  }

  /** Resets for the next batch. */
  public void clear() {
    size = 0;
    storedBytes = 0;
    for (Column column : columns) {
      column.clear();
    }
  }

  public Column column(int column) {
    return columns[column];
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public boolean isFull() {
    return storedBytes >= MAX_BATCH_BYTES;
  }

  @Override
  public long storedBytes() {
    return storedBytes;
  }

  @Override
  public byte[] lastKey() {
    return keys.last();
  }

  @Override
  public void add(byte[] key, byte[] value, long timestamp) {
    byte[] encoded = KeyCodec.encode(key);
    if (singleRowBuffer == null) {
      singleRowBuffer = new OffHeapBuffer();
    }
    long address = singleRowBuffer.reserve(encoded.length + value.length);
    OffHeap.copyFrom(encoded, address);
    OffHeap.copyFrom(value, address + encoded.length);
    singleRow.clear(1);
    singleRow.add(address, encoded.length, address + encoded.length, value.length, timestamp);
    decode(singleRow);
  }

  /** Decodes the rows. If one is corrupt, the rows before it are kept: they may satisfy a LIMIT. */
  @Override
  public void add(RowsInPlace rows) {
    int sizeBefore = size;
    try {
      decode(rows);
    } catch (CorruptionException | EvalException e) {
      size = sizeBefore;
      for (Column column : columns) {
        column.resize(sizeBefore);
      }
      for (int row = 0; row < rows.size(); row++) {
        singleRow.clear(1);
        singleRow.add(
            rows.keys()[row],
            rows.keyLengths()[row],
            rows.values()[row],
            rows.valueLengths()[row],
            rows.commitTs()[row]);
        decode(singleRow);
      }
    }
  }

  private void decode(RowsInPlace rows) {
    int count = rows.size();
    if (count == 0) {
      return;
    }
    keys.check(rows);
    if (keyOnly) {
      for (int column = 0; column < columns.length; column++) {
        readFromKeys(rows, 0, count, column);
      }
      size += count;
    } else {
      for (int from = 0; from < count; ) {
        int to = endOfRun(rows, from);
        if (to == from) {
          to++;
          readFallback(rows, from);
        } else {
          read(rows, from, to);
        }
        size += to - from;
        from = to;
      }
    }
    storedBytes += rows.bytes();
  }

  /**
   * Returns the end of the run of rows with the same layout that starts at {@code from}, or {@code
   * from} if that row cannot be decoded directly.
   */
  private int endOfRun(RowsInPlace rows, int from) {
    long[] values = rows.values();
    int[] lengths = rows.valueLengths();
    if (!layout.matches(values[from], lengths[from]) && !findLayout(values[from], lengths[from])) {
      return from;
    }
    PackedRow.Layout runLayout = layout;
    int to = from + 1;
    while (to < rows.size() && runLayout.matches(values[to], lengths[to])) {
      to++;
    }
    return to;
  }

  private boolean findLayout(long value, int length) {
    if (length == 0 || (OffHeap.getByte(value) & 0xff) != PackedRow.VERSION) {
      return false;
    }
    layout = packed.layoutOf(value, length);
    return layout.matches(value, length);
  }

  private void read(RowsInPlace rows, int from, int to) {
    run.open(layout, rows.values(), rows.valueLengths(), from, to);
    for (int column = 0; column < columns.length; column++) {
      Column target = columns[column];
      int valueIndex = layout.valueIndex(column);
      if (kinds[column] == Kind.HANDLE
          || (valueIndex == PackedRow.MISSING && clusteredKeys[column] != null)) {
        readFromKeys(rows, from, to, column);
      } else if (valueIndex == PackedRow.NULL) {
        for (int row = from; row < to; row++) {
          target.appendNull();
        }
      } else if (valueIndex == PackedRow.MISSING) {
        Column value = missingValue(rows, from, column);
        for (int row = from; row < to; row++) {
          target.appendFrom(value, 0);
        }
      } else {
        switch (kinds[column]) {
          case SIGNED -> run.appendIntegers(valueIndex, false, target);
          case UNSIGNED -> run.appendIntegers(valueIndex, true, target);
          case DOUBLE -> run.appendDoubles(valueIndex, target);
          case DECIMAL -> run.appendDecimals(valueIndex, target);
          case BYTES -> run.appendBytes(valueIndex, target);
          case HANDLE -> throw new IllegalStateException("a handle must be read from the key");
        }
      }
    }
  }

  private void readFromKeys(RowsInPlace rows, int from, int to, int column) {
    ClusteredKeys primaryKey = clusteredKeys[column];
    if (primaryKey == null) {
      keys.append(rows, from, to, columns[column]);
      return;
    }
    for (int row = from; row < to; row++) {
      primaryKey.append(context, rows.keys()[row], rows.keyLengths()[row], columns[column]);
    }
  }

  /** The value of a column in rows that do not store it. */
  private Column missingValue(RowsInPlace rows, int row, int column) {
    Column value = missingValues[column];
    if (value == null) {
      locateFallback(rows, row);
      value = Column.of(columns[column].type());
      reader.columns().read(context, column, FIRST_ROW, 1, value);
      missingValues[column] = value;
    }
    return value;
  }

  private void readFallback(RowsInPlace rows, int row) {
    locateFallback(rows, row);
    for (int column = 0; column < columns.length; column++) {
      reader.columns().read(context, column, FIRST_ROW, 1, columns[column]);
    }
  }

  private void locateFallback(RowsInPlace rows, int row) {
    block.clear();
    block.add(
        KeyCodec.decode(rows.keys()[row], rows.keyLengths()[row]),
        OffHeap.toArray(rows.values()[row], rows.valueLengths()[row]),
        rows.commitTs()[row]);
    reader.locate(block);
  }
}
