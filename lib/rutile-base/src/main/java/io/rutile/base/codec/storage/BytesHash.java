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

  public static long of(byte[] bytes, int from, int to) {
    long hash = MULTIPLIER * (to - from + 1L);
    int offset = from;
    for (; offset + Long.BYTES <= to; offset += Long.BYTES) {
      hash = mix(hash ^ (long) LONGS.get(bytes, offset));
    }
    long tail = 0;
    for (; offset < to; offset++) {
      tail = tail << Byte.SIZE | bytes[offset] & 0xFF;
    }
    return mix(hash ^ tail);
  }

  private static long mix(long value) {
    long mixed = value * MULTIPLIER;
    return mixed ^ mixed >>> 32;
  }
}
