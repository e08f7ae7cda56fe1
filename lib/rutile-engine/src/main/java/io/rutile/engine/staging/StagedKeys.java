package io.rutile.engine.staging;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.collect.SortedTree;
import io.rutile.base.collect.SortedTree.Node;
import io.rutile.engine.staging.StagedChanges.Change;
import org.jspecify.annotations.Nullable;

/**
 * A sorted view of one CF's staged (buffered) changes across several write lanes. It is a linked
 * list with one tree per lane, searched as a single map. Immutable.
 */
record StagedKeys(SortedTree<Change> lane, @Nullable StagedKeys others) {
  @Nullable Node<Change> ceilingEntry(byte[] key) {
    return min(lane.ceilingEntry(key), others == null ? null : others.ceilingEntry(key));
  }

  @Nullable Node<Change> higherEntry(byte[] key) {
    return min(lane.higherEntry(key), others == null ? null : others.higherEntry(key));
  }

  @Nullable Node<Change> lowerEntry(byte[] key) {
    return max(lane.lowerEntry(key), others == null ? null : others.lowerEntry(key));
  }

  @Nullable Node<Change> last() {
    return max(lane.last(), others == null ? null : others.last());
  }

  private static @Nullable Node<Change> min(@Nullable Node<Change> a, @Nullable Node<Change> b) {
    return b == null || (a != null && Bytes.compare(a.key, b.key) < 0) ? a : b;
  }

  private static @Nullable Node<Change> max(@Nullable Node<Change> a, @Nullable Node<Change> b) {
    return b == null || (a != null && Bytes.compare(a.key, b.key) > 0) ? a : b;
  }
}
