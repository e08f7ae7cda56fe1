package io.rutile.store.read;

import io.rutile.base.bytes.Bytes;
import io.rutile.store.region.ReadRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Keeps a few evenly spaced samples of the keys that one request reads, for load-based splitting.
 * The spacing doubles as the read continues, so a long scan copies very few keys. Thread-safe.
 */
final class KeySampler {
  private static final int MAX_KEYS = 16;

  private final List<byte[]> keys = new ArrayList<>();
  private long entries;
  private long spacing = 1;

  /**
   * Records that {@code count} more entries were read, the last of which has this key.
   *
   * @return how many more entries may be read before the next call
   */
  synchronized long add(long count, Supplier<byte[]> key) {
    entries += count;
    while (entries > keys.size() * spacing) {
      keys.add(key.get());
      if (keys.size() == MAX_KEYS) {
        for (int i = MAX_KEYS - 1; i > 0; i -= 2) {
          keys.remove(i);
        }
        spacing *= 2;
      }
    }
    return keys.size() * spacing - entries;
  }

  /** The range that a scan from {@code start} actually covered. */
  synchronized ReadRange asScan(byte[] start) {
    if (keys.isEmpty()) {
      return ReadRange.point(start);
    }
    List<byte[]> sorted = keys.stream().sorted(Bytes.ORDER).toList();
    return new ReadRange(
        sorted.getFirst(), sorted.get(sorted.size() / 2), sorted.getLast(), entries);
  }

  /** The keys of a get or batch get, each as a separate read. */
  synchronized List<ReadRange> asGets() {
    return keys.stream().map(ReadRange::point).toList();
  }
}
