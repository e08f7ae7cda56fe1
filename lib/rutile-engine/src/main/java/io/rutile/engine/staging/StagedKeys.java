package io.rutile.engine.staging;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.collect.SortedTree;
import io.rutile.base.collect.SortedTree.Node;
import io.rutile.engine.staging.StagedChanges.Change;
import org.jspecify.annotations.Nullable;

/** One CF's changes in several lanes, searched as one sorted map. Immutable. */
record StagedKeys(SortedTree<Change> lane, @Nullable StagedKeys others) {
  @Nullable Node<Change> atOrAfter(byte[] key) {
    return lower(lane.atOrAfter(key), others == null ? null : others.atOrAfter(key));
  }

  @Nullable Node<Change> after(byte[] key) {
    return lower(lane.after(key), others == null ? null : others.after(key));
  }

  @Nullable Node<Change> before(byte[] key) {
    return higher(lane.before(key), others == null ? null : others.before(key));
  }

  @Nullable Node<Change> last() {
    return higher(lane.last(), others == null ? null : others.last());
  }

  private static @Nullable Node<Change> lower(
      @Nullable Node<Change> one, @Nullable Node<Change> other) {
    return other == null || (one != null && Bytes.compare(one.key, other.key) < 0) ? one : other;
  }

  private static @Nullable Node<Change> higher(
      @Nullable Node<Change> one, @Nullable Node<Change> other) {
    return other == null || (one != null && Bytes.compare(one.key, other.key) > 0) ? one : other;
  }
}
