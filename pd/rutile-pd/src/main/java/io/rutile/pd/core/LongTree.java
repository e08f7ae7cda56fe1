package io.rutile.pd.core;

import io.rutile.base.codec.Numbers;
import io.rutile.base.collect.SortedTree;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** A {@link SortedTree} keyed by ID, in unsigned order. */
public final class LongTree<V> {
  private final SortedTree<V> tree;

  private LongTree(SortedTree<V> tree) {
    this.tree = tree;
  }

  public static <V> LongTree<V> empty() {
    return new LongTree<>(SortedTree.empty());
  }

  /** See {@link SortedTree#ofSorted}. */
  static <T, V> LongTree<V> ofSorted(List<T> items, ToLongFunction<T> key, Function<T, V> value) {
    return new LongTree<>(
        SortedTree.ofSorted(items, item -> Numbers.longBytes(key.applyAsLong(item)), value));
  }

  public int size() {
    return tree.size();
  }

  public @Nullable V get(long key) {
    return tree.get(key);
  }

  public LongTree<V> put(long key, V value) {
    return new LongTree<>(tree.put(Numbers.longBytes(key), value));
  }

  public LongTree<V> remove(long key) {
    SortedTree<V> changed = tree.remove(Numbers.longBytes(key));
    return changed == tree ? this : new LongTree<>(changed);
  }

  /** The key at position {@code rank}, counting from 0. */
  public long keyAt(int rank) {
    return Numbers.getLong(tree.getByRank(rank).key, 0);
  }

  /** Visits the entries in key order. */
  public void forEach(BiConsumer<Long, V> visitor) {
    tree.forEach(decoding(visitor));
  }

  /** See {@link SortedTree#forEachNotIn}. */
  public void forEachNotIn(LongTree<V> other, BiConsumer<Long, V> visitor) {
    tree.forEachNotIn(other.tree, decoding(visitor));
  }

  private static <V> BiConsumer<byte[], V> decoding(BiConsumer<Long, V> visitor) {
    return (key, value) -> visitor.accept(Numbers.getLong(key, 0), value);
  }
}
