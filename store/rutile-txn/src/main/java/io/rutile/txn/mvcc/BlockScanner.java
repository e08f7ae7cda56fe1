package io.rutile.txn.mvcc;

/**
 * Reads rows of one range after the other into sinks, as a read at one timestamp sees them. Keys
 * are user keys here: plain, without a timestamp. Owned by one thread; closed before its snapshot.
 *
 * <p>Where a key is locked, or for reads that check it has a newer version, all methods that read
 * throw {@link io.rutile.txn.error.TxnException}; rows before it are in the sink.
 */
public interface BlockScanner extends AutoCloseable {
  /**
   * Begins with [start, end), in place of the range before.
   *
   * @param end empty for no bound
   */
  void begin(byte[] start, byte[] end);

  /**
   * Adds rows of the range, in the scanner's direction, until the sink has {@code rows} rows or is
   * full. False once the range has no more.
   */
  boolean fill(RowSink sink, int rows);

  /** Adds the row of this key, if there is one. */
  boolean get(byte[] key, RowSink sink);

  /**
   * Whether something stood in the way that another read of the same data at another timestamp may
   * see otherwise: a lock, or a newer version. Then an answer is no good for later reads.
   */
  boolean sawUnsettled();

  @Override
  void close();
}
