package io.rutile.base.codec.storage;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import io.rutile.base.memory.MemoryAccount;
import java.util.Arrays;

/** A growing byte buffer with the encodings of {@link ByteReader}. Not thread-safe. */
public final class ByteWriter {
  private final MemoryAccount memory;

  private byte[] bytes;
  private int size;

  public ByteWriter() {
    this(64);
  }

  public ByteWriter(int capacity) {
    this.memory = MemoryAccount.UNLIMITED;
    this.bytes = new byte[capacity];
  }

  /** A buffer that reserves its memory as it grows. */
  public ByteWriter(MemoryAccount memory) {
    this.memory = memory;
    this.bytes = Bytes.EMPTY;
  }

  public int size() {
    return size;
  }

  /** Discards the contents and keeps the buffer. */
  public void clear() {
    size = 0;
  }

  public ByteWriter writeByte(int value) {
    ensureRemaining(1);
    bytes[size++] = (byte) value;
    return this;
  }

  /** Writes a big-endian long, which preserves the order of unsigned numbers. */
  public ByteWriter writeLong(long value) {
    ensureRemaining(Long.BYTES);
    Numbers.putLong(bytes, size, value);
    size += Long.BYTES;
    return this;
  }

  /** Writes a long in memcomparable format. */
  public ByteWriter writeComparableLong(long value) {
    return writeLong(value ^ Long.MIN_VALUE);
  }

  /** Writes a double in memcomparable format, in which -0.0 sorts just below 0.0. */
  public ByteWriter writeComparableDouble(double value) {
    return writeLong(Numbers.doubleToComparable(value));
  }

  public ByteWriter writeInt(int value) {
    ensureRemaining(Integer.BYTES);
    Numbers.putInt(bytes, size, value);
    size += Integer.BYTES;
    return this;
  }

  /** Writes an unsigned LEB128 varint of one to ten bytes. */
  public ByteWriter writeVarint(long value) {
    ensureRemaining(Numbers.MAX_VARINT_BYTES);
    size = Numbers.putVarint(bytes, size, value);
    return this;
  }

  /** Writes a zig-zag signed LEB128 varint. */
  public ByteWriter writeSignedVarint(long value) {
    return writeVarint((value << 1) ^ (value >> 63));
  }

  public ByteWriter write(byte[] source) {
    return write(source, 0, source.length);
  }

  public ByteWriter write(byte[] source, int from, int length) {
    ensureRemaining(length);
    System.arraycopy(source, from, bytes, size, length);
    size += length;
    return this;
  }

  /** Reserves bytes for the caller to fill through {@link #array()}, and returns their offset. */
  public int reserve(int length) {
    ensureRemaining(length);
    int start = size;
    size += length;
    return start;
  }

  /** Writes the length as a signed varint, then the bytes. */
  public ByteWriter writeCompactBytes(byte[] source) {
    writeSignedVarint(source.length);
    return write(source);
  }

  /** A copy of what was written. */
  public byte[] toByteArray() {
    return Arrays.copyOf(bytes, size);
  }

  /** The buffer itself; valid up to {@link #size()} and until the next write. */
  public byte[] array() {
    return bytes;
  }

  private void ensureRemaining(int length) {
    if (bytes.length - size < length) {
      bytes = memory.ensureCapacity(bytes, (long) size + length);
    }
  }
}
