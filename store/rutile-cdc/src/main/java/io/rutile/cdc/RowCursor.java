package io.rutile.cdc;

import org.jspecify.annotations.Nullable;

/** A sequence of rows that can be paused after any of them. Owned by one thread at a time. */
interface RowCursor extends AutoCloseable {
  /** Returns the next row, or null at the end. The previous row can no longer be read. */
  @Nullable PendingRow next();

  /**
   * Closes the engine cursors, which pin memtables and SST files. The current row can still be
   * read, and the sequence resumes after it.
   */
  default void releaseCursors() {}

  @Override
  default void close() {}
}
