package io.rutile.txn.mvcc;

import io.rutile.base.codec.MemComparable;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.threshold.Threshold;
import java.util.Arrays;

/**
 * A batch of rows, with all keys packed into one array and all values into another, so that a row
 * needs no object. The arrays are reused after {@link #clear}.
 *
 * <p>Owned by the thread that runs the request.
 */
public final class RowBlock implements RowSink {
  /** The size at which a block is full, however few rows it has. */
  private static final int FULL_BYTES = Threshold.of(1 << 20);

  /** A value array that a huge row grew beyond this size is shrunk on clear. */
  private static final int MAX_RETAINED_BYTES = 4 * FULL_BYTES;

  private static final int INITIAL_ROWS = Threshold.of(32);
  private static final int MAX_INITIAL_BYTES = Threshold.of(4 << 10);

  /** The size of a row in the offset and timestamp arrays. */
  private static final int ROW_BYTES = 2 * Integer.BYTES + Long.BYTES;

  private final MemoryAccount memory;
  private int size;
  private byte[] keys = {};
  private int[] keyEnds = new int[INITIAL_ROWS + 1];
  private byte[] values = {};
  private int[] valueEnds = new int[INITIAL_ROWS + 1];
  private long[] commitTs = new long[INITIAL_ROWS];
  private long storedBytes;

  /** A block without memory accounting, for a few small rows or rows that are counted elsewhere. */
  public RowBlock() {
    this(MemoryAccount.UNLIMITED);
  }

  public RowBlock(MemoryAccount memory) {
    this.memory = memory;
    memory.reserve(capacityBytes());
  }

  private long capacityBytes() {
    return (long) keys.length + values.length + (long) ROW_BYTES * commitTs.length;
  }

  /** Releases the memory of a block that is dropped before its request ends. */
  public void free() {
    memory.release(capacityBytes());
  }

  /** The total length of its keys and values. */
  public long usedBytes() {
    return (long) keyEnds[size] + valueEnds[size];
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public boolean isFull() {
    return usedBytes() >= FULL_BYTES;
  }

  public void clear() {
    size = 0;
    storedBytes = 0;
    if (values.length > MAX_RETAINED_BYTES) {
      values = memory.resize(values, FULL_BYTES);
    }
  }

  /** The packed keys. Like {@link #values()}, valid until the next row is added. */
  public byte[] keys() {
    return keys;
  }

  public int keyStart(int row) {
    return keyEnds[row];
  }

  public int keyEnd(int row) {
    return keyEnds[row + 1];
  }

  public byte[] key(int row) {
    return Arrays.copyOfRange(keys, keyStart(row), keyEnd(row));
  }

  @Override
  public byte[] lastKey() {
    return key(size - 1);
  }

  @Override
  public long storedBytes() {
    return storedBytes;
  }

  public byte[] values() {
    return values;
  }

  public int valueStart(int row) {
    return valueEnds[row];
  }

  public int valueEnd(int row) {
    return valueEnds[row + 1];
  }

  /** The row's commit_ts; 0 if unknown. */
  public long commitTs(int row) {
    return commitTs[row];
  }

  @Override
  public void add(RowsInPlace rows) {
    long[] encodedKeys = rows.keys();
    int[] keyLengths = rows.keyLengths();
    long[] addresses = rows.values();
    int[] valueLengths = rows.valueLengths();
    long[] timestamps = rows.commitTs();
    for (int i = 0; i < rows.size(); i++) {
      int keyLength = KeyCodec.decodedLength(encodedKeys[i], keyLengths[i]);
      KeyCodec.decode(encodedKeys[i], keyLengths[i], ensureKeyCapacity(keyLength), keyEnds[size]);
      int valueLength = valueLengths[i];
      OffHeap.copyTo(addresses[i], valueLength, ensureValueCapacity(valueLength), valueEnds[size]);
      finishRow(keyLength, valueLength, timestamps[i]);
    }
    storedBytes += rows.bytes();
  }

  @Override
  public void add(byte[] key, byte[] value, long timestamp) {
    storedBytes += MemComparable.encodedLength(key.length) + value.length;
    System.arraycopy(key, 0, ensureKeyCapacity(key.length), keyEnds[size], key.length);
    System.arraycopy(value, 0, ensureValueCapacity(value.length), valueEnds[size], value.length);
    finishRow(key.length, value.length, timestamp);
  }

  /**
   * Copies a row from another block. It is not counted in {@link #storedBytes}, since nothing is
   * read from the engine.
   */
  public void add(RowBlock source, int row) {
    int keyLength = source.keyEnd(row) - source.keyStart(row);
    int valueLength = source.valueEnd(row) - source.valueStart(row);
    System.arraycopy(
        source.keys, source.keyStart(row), ensureKeyCapacity(keyLength), keyEnds[size], keyLength);
    System.arraycopy(
        source.values,
        source.valueStart(row),
        ensureValueCapacity(valueLength),
        valueEnds[size],
        valueLength);
    finishRow(keyLength, valueLength, source.commitTs[row]);
  }

  private byte[] ensureKeyCapacity(int length) {
    keys = ensureCapacity(keys, keyEnds[size], length);
    return keys;
  }

  private byte[] ensureValueCapacity(int length) {
    values = ensureCapacity(values, valueEnds[size], length);
    return values;
  }

  /** Finishes a row whose key and value have been appended. */
  private void finishRow(int keyLength, int valueLength, long timestamp) {
    if (size == commitTs.length) {
      memory.reserve((long) ROW_BYTES * size);
      commitTs = Arrays.copyOf(commitTs, size * 2);
      keyEnds = Arrays.copyOf(keyEnds, size * 2 + 1);
      valueEnds = Arrays.copyOf(valueEnds, size * 2 + 1);
    }
    keyEnds[size + 1] = keyEnds[size] + keyLength;
    valueEnds[size + 1] = valueEnds[size] + valueLength;
    commitTs[size] = timestamp;
    size++;
  }

  private byte[] ensureCapacity(byte[] array, int used, int length) {
    // Most scans read their rows directly from the engine's memory and never use their block, so
    // the arrays are allocated on first use.
    long initialBytes = Math.min((long) INITIAL_ROWS * length, MAX_INITIAL_BYTES);
    return memory.ensureCapacity(
        array, array.length == 0 ? Math.max(length, initialBytes) : (long) used + length);
  }
}
