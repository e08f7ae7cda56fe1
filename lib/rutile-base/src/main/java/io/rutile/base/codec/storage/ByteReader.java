package io.rutile.base.codec.storage;

import io.rutile.base.codec.MemComparable;
import io.rutile.base.codec.Numbers;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import java.util.Arrays;

/**
 * A cursor over stored bytes. Every read checks its bounds and throws only {@link
 * CorruptionException}, so bad input cannot crash a decoder that is built on this class. Not
 * thread-safe. The array is not copied, and must not change while it is being read.
 */
public final class ByteReader {
  private final byte[] bytes;
  private final int limit;
  private int position;

  public ByteReader(byte[] bytes) {
    this(bytes, 0, bytes.length);
  }

  /** Reads {@code bytes[from, to)}. */
  public ByteReader(byte[] bytes, int from, int to) {
    if (from < 0 || to < from || to > bytes.length) {
      throw new IndexOutOfBoundsException(from + ".." + to + " of " + bytes.length);
    }
    this.bytes = bytes;
    this.position = from;
    this.limit = to;
  }

  /** The underlying array, which positions index into. */
  public byte[] array() {
    return bytes;
  }

  public int position() {
    return position;
  }

  public int remaining() {
    return limit - position;
  }

  public boolean hasRemaining() {
    return position < limit;
  }

  public byte peek() {
    require(1);
    return bytes[position];
  }

  public byte readByte() {
    require(1);
    return bytes[position++];
  }

  public int readUnsignedByte() {
    return readByte() & 0xFF;
  }

  /** Reads a big-endian long. */
  public long readLong() {
    require(Long.BYTES);
    long value = Numbers.getLong(bytes, position);
    position += Long.BYTES;
    return value;
  }

  /** Reads a long in memcomparable format. */
  public long readComparableLong() {
    return readLong() ^ Long.MIN_VALUE;
  }

  /** Reads a double in memcomparable format. */
  public double readComparableDouble() {
    return Numbers.comparableToDouble(readLong());
  }

  public int readInt() {
    require(Integer.BYTES);
    int value = Numbers.getInt(bytes, position);
    position += Integer.BYTES;
    return value;
  }

  /** Reads an unsigned LEB128 varint of at most ten bytes. */
  public long readVarint() {
    long value = 0;
    int offset = position;
    for (int shift = 0; shift < 64; shift += 7) {
      if (offset >= limit) {
        throw endOfInput(1);
      }
      byte b = bytes[offset++];
      if (shift == 63 && (b & 0xFF) > 1) {
        break;
      }
      value |= (long) (b & 0x7F) << shift;
      if (b >= 0) {
        position = offset;
        return value;
      }
    }
    throw new CorruptionException(
        ErrorCodes.CODEC_IO, "a varint at offset " + position + " is longer than 64 bits");
  }

  /** Reads a zig-zag signed LEB128 varint. */
  public long readSignedVarint() {
    long raw = readVarint();
    return (raw >>> 1) ^ -(raw & 1);
  }

  public byte[] readBytes(int length) {
    if (length < 0 || length > remaining()) {
      throw endOfInput(length);
    }
    byte[] out = Arrays.copyOfRange(bytes, position, position + length);
    position += length;
    return out;
  }

  public void skip(int length) {
    if (length < 0 || length > remaining()) {
      throw endOfInput(length);
    }
    position += length;
  }

  /** Reads "compact bytes": a length as a signed varint, then that many bytes. */
  public byte[] readCompactBytes() {
    return readBytes(readCompactLength());
  }

  /** Reads the length prefix of compact bytes, and checks it against the remaining input. */
  public int readCompactLength() {
    long length = readSignedVarint();
    if (length < 0 || length > remaining()) {
      throw endOfInput(length);
    }
    return (int) length;
  }

  /** Reads a byte string in memcomparable format. */
  public byte[] readMemComparable() {
    int end = MemComparable.encodedEnd(bytes, position, limit);
    byte[] out = MemComparable.decode(bytes, position, end);
    position = end;
    return out;
  }

  /** Skips a byte string in memcomparable format. */
  public void skipMemComparable() {
    position = MemComparable.encodedEnd(bytes, position, limit);
  }

  private void require(int length) {
    if (limit - position < length) {
      throw endOfInput(length);
    }
  }

  private CorruptionException endOfInput(long neededBytes) {
    return new CorruptionException(
        ErrorCodes.CODEC_IO,
        "unexpected end of input: "
            + neededBytes
            + " bytes needed at offset "
            + position
            + ", "
            + remaining()
            + " left");
  }
}
