package io.rutile.cdc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Finds the items whose key range contains a key. It is an interval tree laid out in a sorted list:
 * the middle item of each sublist is the root of that subtree, and stores the subtree's largest end
 * key. Immutable.
 */
final class RangeIndex<T> {
  private final List<T> items;
  private final Function<T, KeyRange> ranges;
  private final byte[][] largestEnds;

  RangeIndex(List<T> items, Function<T, KeyRange> ranges) {
    this.items =
        items.stream()
            .sorted(Comparator.comparing(item -> ranges.apply(item).start(), Bytes.ORDER))
            .toList();
    this.ranges = ranges;
    this.largestEnds = new byte[items.size()][];
    if (!items.isEmpty()) {
      fill(0, items.size());
    }
  }

  private byte[] fill(int from, int to) {
    int root = (from + to) >>> 1;
    byte[] end = ranges.apply(items.get(root)).end();
    if (from < root) {
      end = largerEnd(end, fill(from, root));
    }
    if (root + 1 < to) {
      end = largerEnd(end, fill(root + 1, to));
    }
    largestEnds[root] = end;
    return end;
  }

  private static byte[] largerEnd(byte[] a, byte[] b) {
    return b.length > 0 && isBefore(b, a) ? a : b;
  }

  private static boolean isBefore(byte[] key, byte[] end) {
    return end.length == 0 || Bytes.compare(key, end) < 0;
  }

  boolean isEmpty() {
    return items.isEmpty();
  }

  void forEachContaining(byte[] key, Consumer<T> action) {
    search(0, items.size(), key, action);
  }

  private void search(int from, int to, byte[] key, Consumer<T> action) {
    int root = (from + to) >>> 1;
    if (from == to || !isBefore(key, largestEnds[root])) {
      return;
    }
    search(from, root, key, action);
    KeyRange range = ranges.apply(items.get(root));
    if (Bytes.compare(range.start(), key) <= 0) {
      if (isBefore(key, range.end())) {
        action.accept(items.get(root));
      }
      search(root + 1, to, key, action);
    }
  }
}
