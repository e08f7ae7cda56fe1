package io.rutile.base.collect;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable sorted map with byte array keys, ordered unsigned. It is a persistent AVL tree: an
 * update copies only the path to the change, so a snapshot is just a reference. Thread-safe.
 *
 * @param <V> the type of the values
 */
public final class SortedTree<V> {
  private static final SortedTree<?> EMPTY = new SortedTree<>(null);

  /** An entry and its subtrees. */
  public static final class Node<V> {
    public final byte[] key;
    public final V value;
    private final @Nullable Node<V> left;
    private final @Nullable Node<V> right;
    private final int height;
    private final int size;

    private Node(byte[] key, V value, @Nullable Node<V> left, @Nullable Node<V> right) {
      this.key = key;
      this.value = value;
      this.left = left;
      this.right = right;
      this.height = 1 + Math.max(height(left), height(right));
      this.size = 1 + size(left) + size(right);
    }
  }

  private final @Nullable Node<V> root;

  private SortedTree(@Nullable Node<V> root) {
    this.root = root;
  }

  @SuppressWarnings("unchecked") // The empty tree holds no values.
  public static <V> SortedTree<V> empty() {
    return (SortedTree<V>) EMPTY;
  }

  /** Builds a tree in linear time. The items' keys must be strictly ascending. */
  public static <T, V> SortedTree<V> ofSorted(
      List<T> items, Function<T, byte[]> key, Function<T, V> value) {
    return new SortedTree<>(build(items, 0, items.size(), key, value));
  }

  private static <T, V> @Nullable Node<V> build(
      List<T> items, int from, int to, Function<T, byte[]> key, Function<T, V> value) {
    if (from == to) {
      return null;
    }
    int middle = (from + to) >>> 1;
    T item = items.get(middle);
    return new Node<>(
        key.apply(item),
        value.apply(item),
        build(items, from, middle, key, value),
        build(items, middle + 1, to, key, value));
  }

  public int size() {
    return size(root);
  }

  public @Nullable V get(byte[] key) {
    Node<V> node = findNode(key);
    return node == null ? null : node.value;
  }

  /** A faster lookup for a tree whose keys are all big-endian longs. */
  public @Nullable V get(long key) {
    Node<V> node = root;
    while (node != null) {
      int cmp = Long.compareUnsigned(key, Numbers.getLong(node.key, 0));
      if (cmp == 0) {
        return node.value;
      }
      node = cmp < 0 ? node.left : node.right;
    }
    return null;
  }

  private @Nullable Node<V> findNode(byte[] key) {
    Node<V> node = root;
    while (node != null) {
      int cmp = Arrays.compareUnsigned(key, node.key);
      if (cmp == 0) {
        return node;
      }
      node = cmp < 0 ? node.left : node.right;
    }
    return null;
  }

  public SortedTree<V> put(byte[] key, V value) {
    return new SortedTree<>(put(root, key, value));
  }

  public SortedTree<V> remove(byte[] key) {
    Node<V> changed = remove(root, key);
    return changed == root ? this : new SortedTree<>(changed);
  }

  /** Removes the keys in [start, end). An empty end means unbounded. */
  public SortedTree<V> removeRange(byte[] start, byte[] end) {
    SortedTree<V> tree = this;
    for (Node<V> node = ceilingEntry(start);
        node != null && (end.length == 0 || Arrays.compareUnsigned(node.key, end) < 0);
        node = higherEntry(node.key)) {
      tree = tree.remove(node.key);
    }
    return tree;
  }

  /** Visits the entries in key order. */
  public void forEach(BiConsumer<byte[], V> visitor) {
    forEach(root, visitor);
  }

  private static <V> void forEach(@Nullable Node<V> node, BiConsumer<byte[], V> visitor) {
    if (node != null) {
      forEach(node.left, visitor);
      visitor.accept(node.key, node.value);
      forEach(node.right, visitor);
    }
  }

  /** Visits the values at or after {@code start} in key order, until the visitor returns false. */
  public void forEachFrom(byte[] start, Predicate<V> visitor) {
    forEachFrom(root, start, visitor);
  }

  private static <V> boolean forEachFrom(
      @Nullable Node<V> node, byte[] start, Predicate<V> visitor) {
    if (node == null) {
      return true;
    }
    if (start.length > 0 && Arrays.compareUnsigned(node.key, start) < 0) {
      return forEachFrom(node.right, start, visitor);
    }
    return forEachFrom(node.left, start, visitor)
        && visitor.test(node.value)
        && forEachFrom(node.right, Bytes.EMPTY, visitor);
  }

  /**
   * Visits, in key order, every entry that {@code other} lacks or maps to another instance. Shared
   * subtrees are skipped, so comparing two versions of a tree costs only as much as their changes.
   */
  public void forEachNotIn(SortedTree<V> other, BiConsumer<byte[], V> visitor) {
    forEachNotIn(root, other, visitor);
  }

  private static <V> void forEachNotIn(
      @Nullable Node<V> node, SortedTree<V> other, BiConsumer<byte[], V> visitor) {
    if (node == null) {
      return;
    }
    Node<V> counterpart = other.findNode(node.key);
    if (counterpart == node) {
      return;
    }
    forEachNotIn(node.left, other, visitor);
    if (counterpart == null || counterpart.value != node.value) {
      visitor.accept(node.key, node.value);
    }
    forEachNotIn(node.right, other, visitor);
  }

  /** The number of keys that are smaller than {@code key}. */
  public int rank(byte[] key) {
    int rank = 0;
    Node<V> node = root;
    while (node != null) {
      if (Arrays.compareUnsigned(node.key, key) < 0) {
        rank += 1 + size(node.left);
        node = node.right;
      } else {
        node = node.left;
      }
    }
    return rank;
  }

  /** The entry with the given zero-based rank. */
  public Node<V> getByRank(int rank) {
    int remaining = rank;
    Node<V> node = root;
    while (node != null) {
      int leftSize = size(node.left);
      if (remaining == leftSize) {
        return node;
      }
      if (remaining < leftSize) {
        node = node.left;
      } else {
        remaining -= leftSize + 1;
        node = node.right;
      }
    }
    throw new IndexOutOfBoundsException("rank " + rank + " of " + size());
  }

  /** Whether there is a key in [start, end); an empty end means no bound. */
  public boolean hasKeyIn(byte[] start, byte[] end) {
    Node<V> first = ceilingEntry(start);
    return first != null && Bytes.inRange(first.key, start, end);
  }

  public @Nullable Node<V> first() {
    Node<V> node = root;
    while (node != null && node.left != null) {
      node = node.left;
    }
    return node;
  }

  public @Nullable Node<V> last() {
    Node<V> node = root;
    while (node != null && node.right != null) {
      node = node.right;
    }
    return node;
  }

  public @Nullable Node<V> ceilingEntry(byte[] key) {
    return findHigher(key, true);
  }

  public @Nullable Node<V> higherEntry(byte[] key) {
    return findHigher(key, false);
  }

  public @Nullable Node<V> floorEntry(byte[] key) {
    return findLower(key, true);
  }

  public @Nullable Node<V> lowerEntry(byte[] key) {
    return findLower(key, false);
  }

  private @Nullable Node<V> findHigher(byte[] key, boolean inclusive) {
    Node<V> found = null;
    Node<V> node = root;
    while (node != null) {
      int cmp = Arrays.compareUnsigned(key, node.key);
      if (cmp < 0 || (cmp == 0 && inclusive)) {
        found = node;
        node = node.left;
      } else {
        node = node.right;
      }
    }
    return found;
  }

  private @Nullable Node<V> findLower(byte[] key, boolean inclusive) {
    Node<V> found = null;
    Node<V> node = root;
    while (node != null) {
      int cmp = Arrays.compareUnsigned(key, node.key);
      if (cmp > 0 || (cmp == 0 && inclusive)) {
        found = node;
        node = node.right;
      } else {
        node = node.left;
      }
    }
    return found;
  }

  private static <V> int height(@Nullable Node<V> node) {
    return node == null ? 0 : node.height;
  }

  private static <V> int size(@Nullable Node<V> node) {
    return node == null ? 0 : node.size;
  }

  private static <V> Node<V> put(@Nullable Node<V> node, byte[] key, V value) {
    if (node == null) {
      return new Node<>(key, value, null, null);
    }
    int cmp = Arrays.compareUnsigned(key, node.key);
    if (cmp == 0) {
      return new Node<>(key, value, node.left, node.right);
    }
    return cmp < 0
        ? rebalance(node, put(node.left, key, value), node.right)
        : rebalance(node, node.left, put(node.right, key, value));
  }

  private static <V> @Nullable Node<V> remove(@Nullable Node<V> node, byte[] key) {
    if (node == null) {
      return null;
    }
    int cmp = Arrays.compareUnsigned(key, node.key);
    if (cmp < 0) {
      Node<V> left = remove(node.left, key);
      return left == node.left ? node : rebalance(node, left, node.right);
    }
    if (cmp > 0) {
      Node<V> right = remove(node.right, key);
      return right == node.right ? node : rebalance(node, node.left, right);
    }
    if (node.left == null) {
      return node.right;
    }
    if (node.right == null) {
      return node.left;
    }
    Node<V> successor = node.right;
    while (successor.left != null) {
      successor = successor.left;
    }
    return rebalance(successor, node.left, remove(node.right, successor.key));
  }

  /** Joins two subtrees, whose heights must differ by at most two, under {@code parent}'s entry. */
  private static <V> Node<V> rebalance(
      Node<V> parent, @Nullable Node<V> left, @Nullable Node<V> right) {
    if (left != null && left.height > height(right) + 1) {
      Node<V> inner = left.right;
      if (inner != null && inner.height > height(left.left)) {
        return new Node<>(
            inner.key,
            inner.value,
            new Node<>(left.key, left.value, left.left, inner.left),
            new Node<>(parent.key, parent.value, inner.right, right));
      }
      return new Node<>(
          left.key, left.value, left.left, new Node<>(parent.key, parent.value, left.right, right));
    }
    if (right != null && right.height > height(left) + 1) {
      Node<V> inner = right.left;
      if (inner != null && inner.height > height(right.right)) {
        return new Node<>(
            inner.key,
            inner.value,
            new Node<>(parent.key, parent.value, left, inner.left),
            new Node<>(right.key, right.value, inner.right, right.right));
      }
      return new Node<>(
          right.key,
          right.value,
          new Node<>(parent.key, parent.value, left, right.left),
          right.right);
    }
    return new Node<>(parent.key, parent.value, left, right);
  }
}
