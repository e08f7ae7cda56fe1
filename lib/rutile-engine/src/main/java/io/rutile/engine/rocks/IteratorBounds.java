package io.rutile.engine.rocks;

import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.base.threshold.Threshold;
import org.rocksdb.DirectSlice;
import org.rocksdb.ReadOptions;

/**
 * The mutable bounds of an iterator that is reused for several ranges. RocksDB keeps pointers to
 * them, and allows them to change before a seek. Owned by the iterator, and freed after it.
 */
final class IteratorBounds implements AutoCloseable {
  static final int MAX_KEY_BYTES = Threshold.of(256);

  private final OffHeapBuffer keys = new OffHeapBuffer();
  private final long lowerAddress = keys.reserve(2 * MAX_KEY_BYTES);
  private final long upperAddress = lowerAddress + MAX_KEY_BYTES;
  private final DirectSlice lower = new DirectSlice(OffHeap.view(lowerAddress, MAX_KEY_BYTES), 0);
  private final DirectSlice upper = new DirectSlice(OffHeap.view(upperAddress, MAX_KEY_BYTES), 0);
  private int lowerLength;
  private int upperLength;

  IteratorBounds(ReadOptions options) {
    options.setIterateLowerBound(lower).setIterateUpperBound(upper);
  }

  /**
   * Whether these bounds can be stored. A range without an upper bound cannot, because that would
   * need a null pointer.
   */
  static boolean canStore(byte[] from, byte[] to) {
    return to.length > 0 && Math.max(from.length, to.length) <= MAX_KEY_BYTES;
  }

  /** Replaces the bounds. The iterator's next move must be a seek. */
  void set(byte[] from, byte[] to) {
    if (!canStore(from, to)) {
      throw new IllegalArgumentException("the bounds do not fit a pooled iterator");
    }
    OffHeap.copyFrom(from, lowerAddress);
    OffHeap.copyFrom(to, upperAddress);
    if (from.length != lowerLength || to.length != upperLength) {
      lowerLength = from.length;
      upperLength = to.length;
      lower.setLength(lowerLength);
      upper.setLength(upperLength);
    }
  }

  @Override
  public void close() {
    lower.close();
    upper.close();
    keys.close();
  }
}
