package io.rutile.engine.rowcache;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.collect.SortedTree;
import java.util.Arrays;

/** Key ranges whose cached rows are outdated. Immutable. */
final class StaleRanges {
  static final StaleRanges NONE = new StaleRanges(SortedTree.empty());

  /** Disjoint ranges of on-disk keys, as a map from start to end. */
  private final SortedTree<byte[]> ends;

  private StaleRanges(SortedTree<byte[]> ends) {
    this.ends = ends;
  }

  int size() {
    return ends.size();
  }

  /** Returns a copy that also covers a range of on-disk keys. */
  StaleRanges with(KeyRange range) {
    byte[] start = range.start();
    byte[] end = Bytes.smallerEnd(range.end(), KeyCodec.dataEndKey(Bytes.EMPTY));
    if (Bytes.compare(start, end) >= 0) {
      return this;
    }
    SortedTree.Node<byte[]> first = ends.floorEntry(start);
    if (first != null && Bytes.compare(first.value, start) >= 0) {
      start = first.key;
    }
    SortedTree.Node<byte[]> last = ends.floorEntry(end);
    if (last != null && Bytes.compare(last.value, end) > 0) {
      end = last.value;
    }
    return new StaleRanges(ends.removeRange(start, end).put(start, end));
  }

  /** Whether a range contains the row, or starts among the row's versions. */
  boolean overlapsRow(byte[] row) {
    if (ends.size() == 0) {
      return false;
    }
    byte[] key = KeyCodec.dataKey(row);
    SortedTree.Node<byte[]> before = ends.floorEntry(key);
    SortedTree.Node<byte[]> after = ends.higherEntry(key);
    return (before != null && Bytes.compare(key, before.value) < 0)
        || (after != null && Arrays.mismatch(key, after.key) == key.length);
  }
}
