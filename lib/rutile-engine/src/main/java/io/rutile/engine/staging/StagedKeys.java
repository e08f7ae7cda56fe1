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
record StagedKeys(SortedTree<Change> laneChanges, @Nullable StagedKeys otherLanes) {
  @Nullable Node<Change> ceilingEntry(byte[] key) {
    return min(
        laneChanges.ceilingEntry(key), otherLanes == null ? null : otherLanes.ceilingEntry(key));
  }

  @Nullable Node<Change> higherEntry(byte[] key) {
    return min(
        laneChanges.higherEntry(key), otherLanes == null ? null : otherLanes.higherEntry(key));
  }

  @Nullable Node<Change> lowerEntry(byte[] key) {
    return max(laneChanges.lowerEntry(key), otherLanes == null ? null : otherLanes.lowerEntry(key));
  }

  @Nullable Node<Change> last() {
    return max(laneChanges.last(), otherLanes == null ? null : otherLanes.last());
  }

  private static @Nullable Node<Change> min(@Nullable Node<Change> a, @Nullable Node<Change> b) {
    return b == null || (a != null && Bytes.compare(a.key, b.key) < 0) ? a : b;
  }

  private static @Nullable Node<Change> max(@Nullable Node<Change> a, @Nullable Node<Change> b) {
    return b == null || (a != null && Bytes.compare(a.key, b.key) > 0) ? a : b;
  }
}
