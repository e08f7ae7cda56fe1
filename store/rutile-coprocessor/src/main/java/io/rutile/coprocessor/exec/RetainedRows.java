package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.scan.RowReader;
import io.rutile.coprocessor.vector.Column;
import io.rutile.txn.mvcc.RowBlock;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Copies of rows that outlive their batches, numbered in insertion order. Undecoded columns stay
 * undecoded: the stored row is kept instead.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class RetainedRows {
  private final EvalContext context;
  private final List<FieldType> schema;
  private @Nullable Column[] columns = {};
  private @Nullable Column[] outputColumns = {};
  private RowBlock block = new RowBlock(QueryMemory.current().retained());
  private @Nullable RowReader reader;
  private int[] storedColumns = {};
  private int size;

  RetainedRows(EvalContext context, List<FieldType> schema) {
    this.context = context;
    this.schema = schema;
  }

  int size() {
    return size;
  }

  /** The total size of the stored rows and of the variable-length values. */
  long valueBytes() {
    return block.usedBytes() + valueBytes(columns);
  }

  static long valueBytes(@Nullable Column[] columns) {
    long bytes = 0;
    for (Column column : columns) {
      bytes += column == null ? 0 : column.valueBytes();
    }
    return bytes;
  }

  /** Adds a row and returns its index. */
  int add(Batch batch, int row) {
    if (columns.length == 0 && !schema.isEmpty()) {
      initColumns(batch);
    }
    for (int i = 0; i < columns.length; i++) {
      Column column = columns[i];
      if (column != null) {
        column.appendFrom(batch.column(context, i), row);
      }
    }
    RowReader source = batch.reader();
    if (reader != null && source != null) {
      block.add(source.columns().block(), batch.storedRow(row));
    }
    return size++;
  }

  /** Initializes the columns from the first batch, which determines which ones stay undecoded. */
  private void initColumns(Batch batch) {
    columns = new Column[schema.size()];
    outputColumns = new Column[schema.size()];
    for (int i = 0; i < columns.length; i++) {
      if (batch.isUndecoded(i)) {
        RowReader source = batch.reader();
        reader = source == null || reader != null ? reader : source.newReader();
      } else {
        columns[i] = Column.retained(schema.get(i).evalType());
        outputColumns[i] = Column.of(schema.get(i).evalType());
      }
    }
    storedColumns = batch.storedColumns().clone();
  }

  /** Keeps only these rows, and renumbers them from 0. */
  void retainRows(int[] rows, int count) {
    for (int i = 0; i < columns.length; i++) {
      Column old = columns[i];
      if (old != null) {
        columns[i] = old.compact(rows, count);
      }
    }
    if (reader != null) {
      RowBlock compacted = new RowBlock(QueryMemory.current().retained());
      for (int row = 0; row < count; row++) {
        compacted.add(block, rows[row]);
      }
      block.free();
      block = compacted;
    }
    size = count;
  }

  /** Outputs these rows, in this order. The batch is valid until rows are added or dropped. */
  void write(int[] rows, int count, Batch output, Batch.End end) {
    if (reader == null) {
      output.reset(count, end);
    } else {
      reader.locate(block);
      output.reset(reader, rows, storedColumns, count, end);
    }
    for (int i = 0; i < columns.length; i++) {
      Column column = columns[i];
      Column values = outputColumns[i];
      if (column != null && values != null) {
        values.clear();
        for (int row = 0; row < count; row++) {
          values.appendFrom(column, rows[row]);
        }
        output.setColumn(i, values);
      }
    }
  }
}
