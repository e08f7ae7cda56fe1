package io.rutile.cdc;

import io.rutile.proto.cdcpb.Event.Row;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects rows into one event, reserving memory for each row before its values are read. Owned by
 * one thread at a time.
 */
final class RowBatcher {
  private static final int MAX_ROWS = 256;
  private static final long MAX_BYTES = 1 << 20;

  enum StopReason {
    END_OF_ROWS,
    BATCH_FULL,
    NO_MEMORY
  }

  /** Rows and the bytes reserved for them, which the holder of the batch must release. */
  record Batch(List<Row> rows, long bytes) {}

  private final FeedMemory.Account memory;
  private final FeedMemory.Producer producer;
  private List<Row> rows = new ArrayList<>();
  private long bytes;

  /** The row for which there was no memory. */
  private @Nullable PendingRow pending;

  RowBatcher(FeedMemory.Account memory, FeedMemory.Producer producer) {
    this.memory = memory;
    this.producer = producer;
  }

  /** Adds rows from the cursor. Callers must pass the same cursor until its rows have ended. */
  StopReason fill(RowCursor cursor) {
    while (rows.size() < MAX_ROWS && bytes < MAX_BYTES) {
      PendingRow row = pending != null ? pending : cursor.next();
      if (row == null) {
        return StopReason.END_OF_ROWS;
      }
      if (!memory.reserveRow(row.bytes(), producer)) {
        pending = row;
        return StopReason.NO_MEMORY;
      }
      pending = null;
      bytes += row.bytes();
      rows.add(row.read());
    }
    return StopReason.BATCH_FULL;
  }

  /** Hands over the collected rows and starts a new batch. */
  Batch take() {
    Batch batch = new Batch(rows, bytes);
    rows = new ArrayList<>();
    bytes = 0;
    return batch;
  }

  /** Drops the collected rows after a failure. */
  void discard() {
    pending = null;
    memory.releaseRows(take().bytes());
  }
}
