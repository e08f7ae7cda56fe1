package io.rutile.base.memory;

import java.util.Arrays;

/**
 * Accounts for the memory of buffers and collections whose size a client controls. They reserve
 * memory before allocating it. The account's owner releases everything at the end, so a buffer only
 * releases what it drops earlier.
 */
public interface MemoryAccount {
  /** Accepts every reservation. */
  MemoryAccount UNLIMITED =
      new MemoryAccount() {
        @Override
        public void reserve(long bytes) {}

        @Override
        public void release(long bytes) {}
      };

  /** Reserves memory, or throws and reserves nothing. */
  void reserve(long bytes);

  void release(long bytes);

  /** Returns a resized copy of the array. Both arrays are reserved while the bytes are copied. */
  default byte[] resize(byte[] array, int length) {
    reserve(length);
    byte[] resized = Arrays.copyOf(array, length);
    release(array.length);
    return resized;
  }

  /** The array, or a larger copy of it, with room for {@code needed} bytes. */
  default byte[] ensureCapacity(byte[] array, long needed) {
    if (needed <= array.length) {
      return array;
    }
    long maxLength = Integer.MAX_VALUE - 8;
    if (needed > maxLength) {
      reserve(needed); // Lets an account with a limit throw its own error first.
      throw new IllegalStateException("a buffer cannot hold " + needed + " bytes");
    }
    // Large arrays grow by only half, because unused capacity also counts against the limit.
    long grown = array.length + (long) (array.length < 1 << 20 ? array.length : array.length / 2);
    return resize(array, (int) Math.min(maxLength, Math.max(needed, grown)));
  }
}
