package io.rutile.engine.memory;

import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.Cf;
import io.rutile.engine.batch.EncodedBatch;
import java.util.EnumMap;
import java.util.Map;

/** One immutable state of all column families. */
final class MemoryState {
  static final MemoryState EMPTY = new MemoryState(new EnumMap<>(Cf.class));

  private final Map<Cf, SortedTree<byte[]>> trees;

  private MemoryState(Map<Cf, SortedTree<byte[]>> trees) {
    this.trees = trees;
  }

  SortedTree<byte[]> tree(Cf cf) {
    return trees.getOrDefault(cf, SortedTree.empty());
  }

  MemoryState with(Cf cf, SortedTree<byte[]> tree) {
    MemoryState changed = new MemoryState(new EnumMap<>(trees));
    changed.trees.put(cf, tree);
    return changed;
  }

  MemoryState after(EncodedBatch batch) {
    MemoryState changed = new MemoryState(new EnumMap<>(trees));
    batch.forEach(
        new EncodedBatch.Visitor() {
          @Override
          public void put(Cf cf, byte[] key, byte[] value) {
            changed.trees.put(cf, changed.tree(cf).put(key, value));
          }

          @Override
          public void delete(Cf cf, byte[] key) {
            changed.trees.put(cf, changed.tree(cf).remove(key));
          }

          @Override
          public void deleteRange(Cf cf, byte[] start, byte[] end) {
            changed.trees.put(cf, changed.tree(cf).removeRange(start, end));
          }
        });
    return changed;
  }
}
