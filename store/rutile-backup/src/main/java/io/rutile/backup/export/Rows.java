package io.rutile.backup.export;

import java.util.List;

/**
 * The rows of one region's snapshot that go into a backup, in key order. For a value of {@link
 * #BATCH_BYTES} or more, memory is reserved before the value is copied, and the value ends its
 * batch. Owned by one thread.
 */
interface Rows extends AutoCloseable {
  int BATCH_ROWS = 256;
  int BATCH_BYTES = 64 << 10;

  /**
   * Returns the next batch, or an empty list at the end. The caller must be done with the previous
   * batch.
   */
  List<Row> next();

  /** Closes the cursors. Idempotent. */
  @Override
  void close();
}
