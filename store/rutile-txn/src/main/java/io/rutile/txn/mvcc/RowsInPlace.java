package io.rutile.txn.mvcc;

/**
 * Some rows of a scan, by the addresses at which the storage engine has them. In arrays, so that a
 * loop over them makes no call a row.
 *
 * <p>Filled by a scan and shown to a {@link RowSink}, which may read it until it returns.
 */
public final class RowsInPlace {
  private long[] keys = new long[1];
  private int[] keyLengths = new int[1];
  private long[] values = new long[1];
  private int[] valueLengths = new int[1];
  private long[] commitTs = new long[1];
  private int size;
  private long bytes;

  /** Begins anew, with room for so many rows. */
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
    int at = size;
    keys[at] = key;
    keyLengths[at] = keyLength;
    values[at] = value;
    valueLengths[at] = valueLength;
    commitTs[at] = timestamp;
    bytes += keyLength + valueLength;
    size = at + 1;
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

  /** When each row was committed; 0 where that is not known. */
  public long[] commitTs() {
    return commitTs;
  }
}
