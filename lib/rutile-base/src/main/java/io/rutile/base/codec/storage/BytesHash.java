package io.rutile.base.codec.storage;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * A fast 64-bit hash for in-memory tables; never stored. Unlike {@code Arrays.hashCode}, it does
 * not collide on keys that end in consecutive integers, as TiDB's do. Stateless.
 */
public final class BytesHash {
  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

  private BytesHash() {}

  public static long of(byte[] bytes) {
    return of(bytes, 0, bytes.length);
  }

  /** The hash of bytes [from, to). */
  public static long of(byte[] bytes, int from, int to) {
    long hash = MULTIPLIER * (to - from + 1L);
    int at = from;
    for (; at + Long.BYTES <= to; at += Long.BYTES) {
      hash = mix(hash ^ (long) LONGS.get(bytes, at));
    }
    long rest = 0;
    for (; at < to; at++) {
      rest = rest << Byte.SIZE | bytes[at] & 0xFF;
    }
    return mix(hash ^ rest);
  }

  private static long mix(long value) {
    long mixed = value * MULTIPLIER;
    return mixed ^ mixed >>> 32;
  }
}
