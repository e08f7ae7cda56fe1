package io.rutile.txn.mvcc;

/**
 * A batch of scanned rows, given by their addresses in the engine's memory. They are kept in
 * arrays, so that a loop over them needs no call per row.
 *
 * <p>Filled by a scan and passed to a {@link RowSink}, which may read it only during that call.
 */
public final class RowsInPlace {
  private long[] keys = new long[1];
  private int[] keyLengths = new int[1];
  private long[] values = new long[1];
  private int[] valueLengths = new int[1];
  private long[] commitTs = new long[1];
  private int size;
  private long bytes;

  /** Clears the batch, and ensures capacity for {@code rows} rows. */
  public void clear(int rows) {
    size = 0;
    bytes = 0;
    if (rows > keys.length) {
      keys = new long[rows];
      keyLengths = new int[rows];
      values = new long[rows];
      valueLengths = new int[rows];
      commitTs = new long[rows];
    }
  }

  /**
   * Adds a row, for which {@link #clear} has made room.
   *
   * @param key address of the encoded key, without a timestamp
   * @param timestamp see {@link #commitTs()}
   */
  public void add(long key, int keyLength, long value, int valueLength, long timestamp) {
    int index = size;
    keys[index] = key;
    keyLengths[index] = keyLength;
    values[index] = value;
    valueLengths[index] = valueLength;
    commitTs[index] = timestamp;
    bytes += keyLength + valueLength;
    size = index + 1;
  }

  public int size() {
    return size;
  }

  /** Bytes of all encoded keys and values. */
  public long bytes() {
    return bytes;
  }

  /** Addresses of the encoded keys, without timestamps. */
  public long[] keys() {
    return keys;
  }

  public int[] keyLengths() {
    return keyLengths;
  }

  /** Addresses of the values. */
  public long[] values() {
    return values;
  }

  public int[] valueLengths() {
    return valueLengths;
  }

  /** Each row's commit_ts; 0 if unknown. */
  public long[] commitTs() {
    return commitTs;
  }
}
