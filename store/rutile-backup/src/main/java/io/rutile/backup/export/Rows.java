package io.rutile.backup.export;

import java.util.List;

/**
 * The rows of one region's snapshot that go into a backup, in key order. A value of {@link
 * #BATCH_BYTES} or more is reserved before it is copied, and ends its batch. Owned by one thread.
 */
interface Rows extends AutoCloseable {
  int BATCH_ROWS = 256;
  int BATCH_BYTES = 64 << 10;

  /** The next batch; empty at the end. The caller is done with the previous one. */
  List<Row> next();

  /** Closes the cursors and may be called more than once. */
  @Override
  void close();
}
