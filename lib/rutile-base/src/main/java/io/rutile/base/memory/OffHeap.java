package io.rutile.base.memory;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_SHORT_UNALIGNED;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Accesses off-heap memory by address, such as the keys and values that a storage engine lends out.
 * A single segment spans all memory, so an access allocates nothing. It also checks nothing: using
 * a freed address can crash the process. Code that passes on an address must document how long it
 * is valid.
 *
 * <p>No method touches a byte outside the given ranges, since the next page may be unmapped.
 * Numbers are little-endian, as in row format v2, unless the method's name says otherwise.
 * Stateless.
 */
@SuppressWarnings("restricted") // The unbounded segment is the purpose of this class.
public final class OffHeap {
  private static final MemorySegment ALL = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

  private static final ValueLayout.OfLong LONG =
      JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
  private static final ValueLayout.OfLong BIG_ENDIAN_LONG =
      JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
  private static final ValueLayout.OfInt INT =
      JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
  private static final ValueLayout.OfShort SHORT =
      JAVA_SHORT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

  private static final VarHandle HEAP_LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  /** Up to this length, a loop is faster than a bulk copy. */
  private static final int MAX_LOOP_COPY_BYTES = 128;

  private OffHeap() {}

  public static byte getByte(long address) {
    return ALL.get(JAVA_BYTE, address);
  }

  public static short getShort(long address) {
    return ALL.get(SHORT, address);
  }

  public static int getInt(long address) {
    return ALL.get(INT, address);
  }

  public static long getLong(long address) {
    return ALL.get(LONG, address);
  }

  /** Reads a long in the byte order that keys use. */
  public static long getBigEndianLong(long address) {
    return ALL.get(BIG_ENDIAN_LONG, address);
  }

  public static void putByte(long address, byte value) {
    ALL.set(JAVA_BYTE, address, value);
  }

  public static void putLong(long address, long value) {
    ALL.set(LONG, address, value);
  }

  /** The same bytes as a direct buffer, which does not keep them alive. */
  public static ByteBuffer view(long address, int length) {
    return ALL.asSlice(address, length).asByteBuffer();
  }

  public static byte[] toArray(long address, int length) {
    byte[] bytes = new byte[length];
    copyTo(address, length, bytes, 0);
    return bytes;
  }

  public static void copyTo(long address, int length, byte[] dest, int destOffset) {
    if (length < Long.BYTES) {
      for (int i = 0; i < length; i++) {
        dest[destOffset + i] = getByte(address + i);
      }
    } else if (length > MAX_LOOP_COPY_BYTES) {
      MemorySegment.copy(ALL, JAVA_BYTE, address, dest, destOffset, length);
    } else {
      int last = length - Long.BYTES;
      for (int i = 0; i < last; i += Long.BYTES) {
        HEAP_LONG.set(dest, destOffset + i, getLong(address + i));
      }
      HEAP_LONG.set(dest, destOffset + last, getLong(address + last));
    }
  }

  public static void copyFrom(byte[] from, long address) {
    MemorySegment.copy(from, 0, ALL, JAVA_BYTE, address, from.length);
  }

  /** Copies between ranges that do not overlap. */
  public static void copy(long from, long to, int length) {
    if (length < Long.BYTES) {
      for (int i = 0; i < length; i++) {
        putByte(to + i, getByte(from + i));
      }
    } else if (length > MAX_LOOP_COPY_BYTES) {
      MemorySegment.copy(ALL, from, ALL, to, length);
    } else {
      int last = length - Long.BYTES;
      for (int i = 0; i < last; i += Long.BYTES) {
        putLong(to + i, getLong(from + i));
      }
      putLong(to + last, getLong(from + last));
    }
  }

  public static boolean equal(long a, long b, int length) {
    if (length < Long.BYTES) {
      for (int i = 0; i < length; i++) {
        if (getByte(a + i) != getByte(b + i)) {
          return false;
        }
      }
      return true;
    }
    // Compare from the end, where adjacent keys differ.
    for (int i = length - Long.BYTES; i > 0; i -= Long.BYTES) {
      if (getLong(a + i) != getLong(b + i)) {
        return false;
      }
    }
    return getLong(a) == getLong(b);
  }

  /** The length of the common prefix of two ranges. */
  public static int mismatch(long a, int lengthA, long b, int lengthB) {
    int common = Math.min(lengthA, lengthB);
    int i = 0;
    for (; i + Long.BYTES <= common; i += Long.BYTES) {
      long difference = getLong(a + i) ^ getLong(b + i);
      if (difference != 0) {
        return i + (Long.numberOfTrailingZeros(difference) >>> 3);
      }
    }
    while (i < common && getByte(a + i) == getByte(b + i)) {
      i++;
    }
    return i;
  }

  /** Unsigned lexicographic order, the order of keys. */
  public static int compare(long a, int lengthA, long b, int lengthB) {
    int commonPrefix = mismatch(a, lengthA, b, lengthB);
    return commonPrefix == lengthA || commonPrefix == lengthB
        ? lengthA - lengthB
        : Byte.compareUnsigned(getByte(a + commonPrefix), getByte(b + commonPrefix));
  }
}
