package io.rutile.coprocessor.exec;

import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.codec.Datums;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.scan.RowReader;
import io.rutile.coprocessor.vector.Column;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batch of rows passed between executors. Scanned columns are decoded lazily, and only for the
 * rows still in the batch, so other columns are never decoded for the rows that a filter drops.
 *
 * <p>Valid until the next call to the executor that produced it.
 *
 * <p>Owned by: the thread that runs the request.
 */
public final class Batch {
  /** Whether more rows follow a batch. */
  public enum End {
    /** More rows may follow. */
    MORE,
    /** The source is exhausted. */
    LAST,
    /** The page of a paged request is complete, but the source has more rows. */
    PAGE
  }

  private final List<FieldType> schema;
  private final @Nullable Column[] columns;
  private final Column[] decoded;
  private int size;
  private @Nullable RowReader reader;
  private int[] storedRows = {};

  /** The reader's column index for each column. */
  private final int[] storedColumns;

  private End end = End.MORE;
  private @Nullable RuntimeException failure;

  public Batch(List<FieldType> schema) {
    this.schema = schema;
    this.columns = new Column[schema.size()];
    this.decoded = new Column[schema.size()];
    this.storedColumns = new int[schema.size()];
  }

  /** Resets the batch. The caller then sets each column. */
  void reset(int rows, End batchEnd) {
    Arrays.fill(columns, null);
    size = rows;
    reader = null;
    end = batchEnd;
    failure = null;
  }

  /** Resets the batch to the first {@code rows} rows of a scan. */
  void reset(RowReader source, int rows, End batchEnd) {
    reset(rows, batchEnd);
    reader = source;
    if (storedRows.length < rows) {
      storedRows = new int[Math.max(rows, storedRows.length * 2)];
    }
    for (int row = 0; row < rows; row++) {
      storedRows[row] = row;
    }
    for (int column = 0; column < storedColumns.length; column++) {
      storedColumns[column] = column;
    }
  }

  /** Resets the batch to the given rows of a reader, in any order. */
  void reset(RowReader source, int[] rows, int[] readerColumns, int count, End batchEnd) {
    reset(count, batchEnd);
    reader = source;
    storedRows = rows;
    System.arraycopy(readerColumns, 0, storedColumns, 0, storedColumns.length);
  }

  /** Resets the batch to distinct columns of another batch, decoded or not. */
  void reset(Batch source, int[] sourceColumns) {
    reset(source.size, source.end);
    failure = source.failure;
    reader = source.reader;
    storedRows = source.storedRows;
    for (int column = 0; column < sourceColumns.length; column++) {
      columns[column] = source.columns[sourceColumns[column]];
      storedColumns[column] = source.storedColumns[sourceColumns[column]];
    }
  }

  void setColumn(int column, Column values) {
    columns[column] = values;
  }

  public int size() {
    return size;
  }

  public End end() {
    return end;
  }

  void setEnd(End batchEnd) {
    end = batchEnd;
  }

  /** The error that ended the batch, if any. The rows before it are valid. */
  @Nullable RuntimeException failure() {
    return failure;
  }

  void setFailure(@Nullable RuntimeException cause) {
    failure = cause;
  }

  /** Throws the failure, if any. For consumers that need all rows. */
  public void throwIfFailed() {
    if (failure != null) {
      throw failure;
    }
  }

  boolean isUndecoded(int column) {
    return columns[column] == null;
  }

  /** The reader of the undecoded columns, if there are any. */
  @Nullable RowReader reader() {
    return reader;
  }

  int[] storedColumns() {
    return storedColumns;
  }

  /** The row's index in the reader's block. */
  int storedRow(int row) {
    return storedRows[row];
  }

  /** The column's values, one for each row. */
  public Column column(EvalContext context, int column) {
    Column values = columns[column];
    if (values == null) {
      if (reader == null && size > 0) {
        throw new IllegalStateException("column " + column + " was not set");
      }
      values = decoded[column];
      if (values == null) {
        values = Column.of(schema.get(column).evalType());
        decoded[column] = values;
      }
      values.clear();
      if (reader != null) {
        reader.columns().read(context, storedColumns[column], storedRows, size, values);
      }
      columns[column] = values;
    }
    return values;
  }

  /** Decodes the required columns and returns all columns, of which the others may be null. */
  Column[] columns(EvalContext context, int[] required) {
    for (int column : required) {
      column(context, column);
    }
    return columns;
  }

  /** Writes a value as a datum. A value that is stored as a datum is copied. */
  public void write(EvalContext context, int column, int row, ByteWriter out) {
    Column values = columns[column];
    if (values == null && reader != null) {
      reader.columns().write(storedColumns[column], storedRows[row], out);
    } else {
      Datums.write(context, schema.get(column), column(context, column), row, out);
    }
  }

  /** Keeps only the rows whose indexes are in {@code rows[0, count)}, which must be ascending. */
  void retainRows(int[] rows, int count) {
    if (count == size) {
      return;
    }
    for (int column = 0; column < columns.length; column++) {
      Column values = columns[column];
      if (values != null && !isShared(column)) {
        values.retainRows(rows, count);
      }
    }
    if (reader != null) {
      for (int row = 0; row < count; row++) {
        storedRows[row] = storedRows[rows[row]];
      }
    }
    size = count;
  }

  /** Whether an earlier column is the same object, as when a query selects a column twice. */
  private boolean isShared(int column) {
    for (int i = 0; i < column; i++) {
      if (columns[i] == columns[column]) {
        return true;
      }
    }
    return false;
  }

  void truncate(int rows) {
    size = Math.min(size, rows);
  }
}
