package io.rutile.txn.mvcc;

/**
 * Receives the rows of a scan: a {@link RowBlock}, which copies them, or a consumer that extracts
 * only what it needs. Owned by the thread that reads.
 */
public interface RowSink {
  int size();

  /** Whether the sink holds so many bytes that it should be drained before more rows are added. */
  boolean isFull();

  /** Adds rows. Their addresses are valid only during the call. */
  void add(RowsInPlace rows);

  /**
   * Adds a row.
   *
   * @param key a user key: not encoded, and without a timestamp
   * @param timestamp the row's commit_ts; 0 if unknown
   */
  void add(byte[] key, byte[] value, long timestamp);

  /** The total size of its rows' encoded keys and values. */
  long storedBytes();

  /** The user key of the last row. */
  byte[] lastKey();
}
