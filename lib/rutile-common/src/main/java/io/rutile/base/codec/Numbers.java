package io.rutile.base.codec;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Encodes numbers in byte arrays. A "comparable" encoding is eight big-endian bytes whose unsigned
 * byte order is the numeric order. For a signed integer, the sign bit is flipped. For a double, the
 * sign bit is set if it is not negative, and all bits are inverted if it is.
 */
public final class Numbers {
  /** The longest LEB128 form of a 64-bit number. */
  public static final int MAX_VARINT_BYTES = 10;

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

  private Numbers() {}

  public static long getLong(byte[] bytes, int offset) {
    return (long) LONG.get(bytes, offset);
  }

  public static void putLong(byte[] bytes, int offset, long value) {
    LONG.set(bytes, offset, value);
  }

  public static int getInt(byte[] bytes, int offset) {
    return (int) INT.get(bytes, offset);
  }

  public static void putInt(byte[] bytes, int offset, int value) {
    INT.set(bytes, offset, value);
  }

  /** The big-endian encoding. */
  public static byte[] longBytes(long value) {
    byte[] bytes = new byte[Long.BYTES];
    putLong(bytes, 0, value);
    return bytes;
  }

  public static long doubleToComparable(double value) {
    long bits = Double.doubleToRawLongBits(value);
    return bits >= 0 ? bits | Long.MIN_VALUE : ~bits;
  }

  public static double comparableToDouble(long bits) {
    return Double.longBitsToDouble(bits < 0 ? bits & Long.MAX_VALUE : ~bits);
  }

  /** The length of the unsigned LEB128 encoding. */
  public static int varintLength(long value) {
    return (63 - Long.numberOfLeadingZeros(value | 1)) / 7 + 1;
  }

  /** Writes the unsigned LEB128 form at {@code offset}; returns the index after it. */
  public static int putVarint(byte[] bytes, int offset, long value) {
    int next = offset;
    long remaining = value;
    while ((remaining & ~0x7FL) != 0) {
      bytes[next++] = (byte) (remaining | 0x80);
      remaining >>>= 7;
    }
    bytes[next++] = (byte) remaining;
    return next;
  }
}
