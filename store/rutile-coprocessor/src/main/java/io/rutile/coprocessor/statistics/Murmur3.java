package io.rutile.coprocessor.statistics;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** MurmurHash3 of 128 bits for 64-bit machines, with seed 0. */
final class Murmur3 {
  private static final long C1 = 0x87c37b91114253d5L;
  private static final long C2 = 0x4cf5ad432745937fL;
  private static final int BLOCK = 16;
  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  /** Both halves of a hash. */
  record Hash(long first, long second) {}

  private Murmur3() {}

  /** Of {@code bytes[from, to)}. */
  static Hash hash(byte[] bytes, int from, int to) {
    long h1 = 0;
    long h2 = 0;
    int at = from;
    for (; to - at >= BLOCK; at += BLOCK) {
      h1 ^= mixFirst((long) LONGS.get(bytes, at));
      h1 = (Long.rotateLeft(h1, 27) + h2) * 5 + 0x52dce729;
      h2 ^= mixSecond((long) LONGS.get(bytes, at + Long.BYTES));
      h2 = (Long.rotateLeft(h2, 31) + h1) * 5 + 0x38495ab5;
    }
    h2 ^= mixSecond(tail(bytes, at + Long.BYTES, to));
    h1 ^= mixFirst(tail(bytes, at, Math.min(to, at + Long.BYTES)));
    h1 ^= to - from;
    h2 ^= to - from;
    h1 += h2;
    h2 += h1;
    h1 = finish(h1);
    h2 = finish(h2);
    h1 += h2;
    h2 += h1;
    return new Hash(h1, h2);
  }

  /** The bytes up to the end as a number, lowest first; 0 if there are none. */
  private static long tail(byte[] bytes, int from, int to) {
    if (from < to && to >= Long.BYTES) {
      return (long) LONGS.get(bytes, to - Long.BYTES) >>> Byte.SIZE * (Long.BYTES - (to - from));
    }
    long value = 0;
    for (int i = to - 1; i >= from; i--) {
      value = value << Byte.SIZE | bytes[i] & 0xff;
    }
    return value;
  }

  private static long mixFirst(long value) {
    return Long.rotateLeft(value * C1, 31) * C2;
  }

  private static long mixSecond(long value) {
    return Long.rotateLeft(value * C2, 33) * C1;
  }

  private static long finish(long value) {
    long mixed = value;
    mixed = (mixed ^ mixed >>> 33) * 0xff51afd7ed558ccdL;
    mixed = (mixed ^ mixed >>> 33) * 0xc4ceb9fe1a85ec53L;
    return mixed ^ mixed >>> 33;
  }
}
