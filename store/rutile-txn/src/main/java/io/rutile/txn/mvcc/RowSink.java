package io.rutile.txn.mvcc;

/**
 * Where a scan puts the rows that it reads: a {@link RowBlock}, which copies them, or somebody who
 * takes only what is wanted of them. Owned by the thread that reads.
 */
public interface RowSink {
  /** How many rows it has. */
  int size();

  /** Whether it holds so many bytes that it should be worked off first. */
  boolean isFull();

  /** Adds rows. Their addresses are good only until this returns. */
  void add(RowsInPlace rows);

  /**
   * Adds a row.
   *
   * @param key a user key: plain, without a timestamp
   * @param timestamp when it was committed; 0 if that is not known
   */
  void add(byte[] key, byte[] value, long timestamp);

  /** Bytes of the encoded keys and of the values of its rows. */
  long storedBytes();

  /** The user key of the last row. */
  byte[] lastKey();
}
