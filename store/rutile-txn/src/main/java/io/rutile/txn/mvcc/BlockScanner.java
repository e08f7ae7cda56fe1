package io.rutile.txn.mvcc;

/**
 * Scans successive ranges at one timestamp, and adds their rows to a {@link RowSink} in batches.
 * Keys are user keys: not encoded, and without a timestamp. Owned by one thread; must be closed
 * before its snapshot.
 *
 * <p>Read methods throw {@link io.rutile.txn.error.TxnException} at a locked key or, under
 * RCCheckTS, at a newer version. The preceding rows are already in the sink by then.
 */
public interface BlockScanner extends AutoCloseable {
  /**
   * Starts scanning [start, end), replacing the previous range.
   *
   * @param end empty for unbounded
   */
  void begin(byte[] start, byte[] end);

  /**
   * Adds rows of the range, in the scanner's direction, until the sink has {@code rows} rows or is
   * full. Returns false once the range is exhausted.
   */
  boolean fill(RowSink sink, int rows);

  /** Adds the row of this key, if there is one. */
  boolean get(byte[] key, RowSink sink);

  /**
   * Whether the scan encountered a lock or a newer version. If so, a read of the same data at
   * another timestamp may differ, and the result must not be cached.
   */
  boolean metNewerData();

  @Override
  void close();
}
