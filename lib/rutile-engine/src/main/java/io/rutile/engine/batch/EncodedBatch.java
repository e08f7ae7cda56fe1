package io.rutile.engine.batch;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.WriteBatch;
import java.util.Arrays;
import java.util.Objects;

/**
 * A write batch held in one byte array, in RocksDB's WriteBatch format: an 8-byte sequence number
 * (zero until written), a 4-byte count, then the operations. Each has a tag, the CF ID unless it is
 * the default CF, and length-prefixed keys and values.
 *
 * <p>This way a batch costs one native call instead of one per operation, it holds no native memory
 * that could leak or be used after free, and a save point is just an offset. The CF IDs are the
 * ordinals of {@link Cf}; an engine checks them against its files when it opens.
 *
 * <p>Owned by one thread until it is written.
 */
public final class EncodedBatch implements WriteBatch {
  /** The callbacks of {@link #forEach}. */
  public interface Visitor {
    void put(Cf cf, byte[] key, byte[] value);

    void delete(Cf cf, byte[] key);

    void deleteRange(Cf cf, byte[] start, byte[] end);
  }

  /** The callbacks of {@link #forEachKey}. */
  public interface KeyVisitor {
    void put(byte[] key);

    void delete(byte[] key);

    void deleteRange(byte[] start, byte[] end);
  }

  /** The callbacks of {@link #forEachInPlace}, which get ranges of the batch's buffer. */
  public interface InPlaceVisitor {
    void put(Cf cf, byte[] buffer, int keyFrom, int keyTo, int valueFrom, int valueTo);

    default void delete(Cf cf, byte[] buffer, int keyFrom, int keyTo) {}

    default void deleteRange(Cf cf, KeyRange range) {}
  }

  public static final int HEADER_BYTES = 12;

  /** A cleared batch keeps a buffer of at most this size. */
  private static final int MAX_RETAINED_BYTES = Threshold.of(8 << 20);

  private static final int INITIAL_BYTES = 256;
  private static final int COUNT_OFFSET = 8;
  private static final byte DELETE = 0x0;
  private static final byte PUT = 0x1;
  private static final byte CF_DELETE = 0x4;
  private static final byte CF_PUT = 0x5;
  private static final byte CF_DELETE_RANGE = 0xE;
  private static final byte DELETE_RANGE = 0xF;
  private static final Cf[] CFS = Cf.values();

  private byte[] buffer = new byte[INITIAL_BYTES];
  private int size = HEADER_BYTES;
  private int count;
  private int lane;
  private int[] savePoints = new int[4];
  private int savePointInts;
  private boolean hasRangeDeletes;

  /** A bitmask of the CFs that any operation touches. */
  private int touchedCfs;

  /** A bitmask of the CFs that have point deletions. */
  private int cfsWithDeletes;

  /** Downcasts the batch, rejecting one that belongs to another kind of engine. */
  public static EncodedBatch of(WriteBatch batch) {
    if (batch instanceof EncodedBatch encoded) {
      return encoded;
    }
    throw new EngineException(
        EngineException.Kind.INVALID_ARGUMENT, "the batch belongs to a different engine");
  }

  @Override
  public void put(Cf cf, byte[] key, byte[] value) {
    begin(PUT, CF_PUT, cf, (long) key.length + value.length);
    writeBytes(key);
    writeBytes(value);
    count++;
  }

  @Override
  public void delete(Cf cf, byte[] key) {
    cfsWithDeletes |= 1 << cf.ordinal();
    begin(DELETE, CF_DELETE, cf, key.length);
    writeBytes(key);
    count++;
  }

  @Override
  public void deleteRange(Cf cf, byte[] start, byte[] end) {
    if (end.length == 0) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT, "a range deletion requires an end key");
    }
    if (Arrays.compareUnsigned(start, end) > 0) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT,
          "the end key of a range deletion is before its start key");
    }
    hasRangeDeletes = true;
    begin(DELETE_RANGE, CF_DELETE_RANGE, cf, (long) start.length + end.length);
    writeBytes(start);
    writeBytes(end);
    count++;
  }

  @Override
  public void setLane(int lane) {
    this.lane = Objects.checkIndex(lane, LOCAL_LANE + 1);
  }

  public int lane() {
    return lane;
  }

  @Override
  public int count() {
    return count;
  }

  @Override
  public long sizeBytes() {
    return size;
  }

  @Override
  public void setSavePoint() {
    if (savePointInts == savePoints.length) {
      savePoints = Arrays.copyOf(savePoints, savePoints.length * 2);
    }
    savePoints[savePointInts++] = size;
    savePoints[savePointInts++] = count;
  }

  @Override
  public void rollbackToSavePoint() {
    requireSavePoint();
    count = savePoints[--savePointInts];
    size = savePoints[--savePointInts];
  }

  @Override
  public void popSavePoint() {
    requireSavePoint();
    savePointInts -= 2;
  }

  @Override
  public void clear() {
    size = HEADER_BYTES;
    count = 0;
    lane = SHARED_LANE;
    savePointInts = 0;
    hasRangeDeletes = false;
    touchedCfs = 0;
    cfsWithDeletes = 0;
    if (buffer.length > MAX_RETAINED_BYTES) {
      buffer = new byte[INITIAL_BYTES];
    }
  }

  @Override
  public void close() {
    clear();
  }

  /** Whether the batch may hold range deletions. Stays true after a rollback. */
  public boolean hasRangeDeletes() {
    return hasRangeDeletes;
  }

  /** Whether the batch may delete a key in that CF. Stays true after a rollback. */
  public boolean hasPointDeletes(Cf cf) {
    return (cfsWithDeletes & 1 << cf.ordinal()) != 0;
  }

  /** Whether the batch may change that CF. Stays true after a rollback. */
  public boolean touchesCf(Cf cf) {
    return (touchedCfs & 1 << cf.ordinal()) != 0;
  }

  /** A copy of the batch in RocksDB's format. */
  public byte[] encoded() {
    byte[] copy = Arrays.copyOf(buffer, size);
    for (int i = 0; i < 4; i++) {
      copy[COUNT_OFFSET + i] = (byte) (count >>> (8 * i));
    }
    return copy;
  }

  /** Calls the visitor for each operation in the order in which they were added. */
  public void forEach(Visitor visitor) {
    Cursor cursor = new Cursor(buffer);
    while (cursor.position < size) {
      byte tag = buffer[cursor.position++];
      switch (tag) {
        case PUT -> visitor.put(Cf.DEFAULT, cursor.bytes(), cursor.bytes());
        case CF_PUT -> visitor.put(CFS[cursor.varint()], cursor.bytes(), cursor.bytes());
        case DELETE -> visitor.delete(Cf.DEFAULT, cursor.bytes());
        case CF_DELETE -> visitor.delete(CFS[cursor.varint()], cursor.bytes());
        case DELETE_RANGE -> visitor.deleteRange(Cf.DEFAULT, cursor.bytes(), cursor.bytes());
        case CF_DELETE_RANGE ->
            visitor.deleteRange(CFS[cursor.varint()], cursor.bytes(), cursor.bytes());
        default ->
            throw new IllegalStateException(
                "unknown write batch tag " + tag + " at offset " + cursor.position);
      }
    }
  }

  /** Calls the visitor for each operation on one CF, in order, skipping the values. */
  public void forEachKey(Cf cf, KeyVisitor visitor) {
    Cursor cursor = new Cursor(buffer);
    while (cursor.position < size) {
      byte tag = buffer[cursor.position++];
      boolean hasCfId = tag != PUT && tag != DELETE && tag != DELETE_RANGE;
      boolean matchesCf = cf == (hasCfId ? CFS[cursor.varint()] : Cf.DEFAULT);
      boolean isDelete = tag == DELETE || tag == CF_DELETE;
      if (!matchesCf) {
        cursor.skip();
        if (!isDelete) {
          cursor.skip();
        }
      } else if (isDelete) {
        visitor.delete(cursor.bytes());
      } else if (tag == PUT || tag == CF_PUT) {
        visitor.put(cursor.bytes());
        cursor.skip();
      } else {
        visitor.deleteRange(cursor.bytes(), cursor.bytes());
      }
    }
  }

  /** Calls the visitor for each operation, in order, copying only the bounds of range deletions. */
  public void forEachInPlace(InPlaceVisitor visitor) {
    Cursor cursor = new Cursor(buffer);
    while (cursor.position < size) {
      byte tag = buffer[cursor.position++];
      boolean hasCfId = tag != PUT && tag != DELETE && tag != DELETE_RANGE;
      Cf cf = hasCfId ? CFS[cursor.varint()] : Cf.DEFAULT;
      int keyFrom = cursor.skip();
      int keyTo = cursor.position;
      if (tag == DELETE || tag == CF_DELETE) {
        visitor.delete(cf, buffer, keyFrom, keyTo);
      } else if (tag == PUT || tag == CF_PUT) {
        int valueFrom = cursor.skip();
        visitor.put(cf, buffer, keyFrom, keyTo, valueFrom, cursor.position);
      } else {
        visitor.deleteRange(
            cf, new KeyRange(Arrays.copyOfRange(buffer, keyFrom, keyTo), cursor.bytes()));
      }
    }
  }

  private void requireSavePoint() {
    if (savePointInts == 0) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT, "the batch has no save point");
    }
  }

  private void begin(byte defaultTag, byte cfTag, Cf cf, long payloadBytes) {
    reserve(payloadBytes + 12);
    touchedCfs |= 1 << cf.ordinal();
    if (cf == Cf.DEFAULT) {
      buffer[size++] = defaultTag;
    } else {
      buffer[size++] = cfTag;
      buffer[size++] = (byte) cf.ordinal();
    }
  }

  private void reserve(long extraBytes) {
    long needed = size + extraBytes;
    if (needed > buffer.length) {
      if (needed > Integer.MAX_VALUE - 16) {
        throw new EngineException(
            EngineException.Kind.INVALID_ARGUMENT,
            "write batch of " + size + " bytes exceeds the limit of 2 GiB");
      }
      long grown = Math.min(Integer.MAX_VALUE - 16, Math.max(needed, buffer.length * 2L));
      buffer = Arrays.copyOf(buffer, (int) grown);
    }
  }

  private void writeBytes(byte[] bytes) {
    int length = bytes.length;
    while (length > 0x7F) {
      buffer[size++] = (byte) (length | 0x80);
      length >>>= 7;
    }
    buffer[size++] = (byte) length;
    System.arraycopy(bytes, 0, buffer, size, bytes.length);
    size += bytes.length;
  }

  /** Decodes the operations. */
  private static final class Cursor {
    private final byte[] buffer;
    private int position = HEADER_BYTES;

    Cursor(byte[] buffer) {
      this.buffer = buffer;
    }

    int varint() {
      int value = 0;
      for (int shift = 0; ; shift += 7) {
        byte next = buffer[position++];
        value |= (next & 0x7F) << shift;
        if (next >= 0) {
          return value;
        }
      }
    }

    /** Skips a key or value, and returns the offset of its bytes. */
    int skip() {
      int length = varint();
      position += length;
      return position - length;
    }

    byte[] bytes() {
      int length = varint();
      position += length;
      return Arrays.copyOfRange(buffer, position - length, position);
    }
  }
}
