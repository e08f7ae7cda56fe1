package io.rutile.txn.scan;

import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.base.threshold.Threshold;
import io.rutile.txn.mvcc.RowSink;
import io.rutile.txn.mvcc.RowsInPlace;

/**
 * Buffers the rows of a scan that yields one row at a time, and passes them to a sink in batches.
 * On each call, a sink checks keys, matches the row layout and grows its columns, which costs more
 * than copying a short row. Owned by one thread.
 */
final class RowBuffer implements AutoCloseable {
  private static final int ROWS = Threshold.of(32);
  private static final int MAX_ROW_BYTES = Threshold.of(320);

  private final OffHeapBuffer copies = new OffHeapBuffer();
  private final RowsInPlace rows = new RowsInPlace();

  int size() {
    return rows.size();
  }

  /** Adds the scanner's current row. A long row is not copied, but passed to the sink at once. */
  void add(MvccScanner row, RowSink sink) {
    if (rows.size() == 0) {
      rows.clear(ROWS);
    }
    long key = row.keyAddress();
    long value = row.valueAddress();
    boolean isShort = row.keyLength() + row.valueLength() <= MAX_ROW_BYTES;
    if (isShort) {
      key = copies.reserve(ROWS * MAX_ROW_BYTES) + rows.bytes();
      value = key + row.keyLength();
      OffHeap.copy(row.keyAddress(), key, row.keyLength());
      OffHeap.copy(row.valueAddress(), value, row.valueLength());
    }
    rows.add(key, row.keyLength(), value, row.valueLength(), row.commitTs());
    if (!isShort || rows.size() == ROWS) {
      flush(sink);
    }
  }

  void flush(RowSink sink) {
    if (rows.size() > 0) {
      try {
        sink.add(rows);
      } finally {
        rows.clear(0);
      }
    }
  }

  @Override
  public void close() {
    copies.close();
  }
}
