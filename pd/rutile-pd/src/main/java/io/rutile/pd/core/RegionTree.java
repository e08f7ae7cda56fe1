package io.rutile.pd.core;

import io.rutile.base.bytes.Bytes;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Regions ordered by start key: an immutable weight-balanced tree. A change copies the path to the
 * root, O(log n), and shares the rest, so that a reader's tree never changes under it. Nodes count
 * their subtree, which gives a region by rank (random picks) and counts of ranges in O(log n).
 *
 * <p>A search at a million regions is a walk over some twenty nodes, most of which are in no cache.
 * So a node holds the first {@value #HEAD_BYTES} bytes of its key itself, which decide nearly every
 * comparison, and the key is looked at only when they are equal.
 *
 * <p>The tree itself allows overlapping regions; who puts one in first removes what {@link
 * #overlaps} finds.
 */
public final class RegionTree {
  public static final RegionTree EMPTY = new RegionTree(null);

  /** A subtree may be this many times heavier than its sibling. */
  private static final int BALANCE = 3;

  /** When the inner grandchild is this many times heavier than the outer, rotate twice. */
  private static final int DOUBLE_ROTATION = 2;

  /** Bytes of a key that a node holds itself: a whole key of a table's row has 27. */
  private static final int HEAD_BYTES = 24;

  private static final VarHandle WORD =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  /** A key with its head in three words, filled up with zeros. */
  private static class Head {
    final byte[] key;
    private final long first;
    private final long second;
    private final long third;

    Head(byte[] key) {
      byte[] head = key.length >= HEAD_BYTES ? key : Arrays.copyOf(key, HEAD_BYTES);
      this.key = key;
      this.first = (long) WORD.get(head, 0);
      this.second = (long) WORD.get(head, Long.BYTES);
      this.third = (long) WORD.get(head, 2 * Long.BYTES);
    }

    Head(Head same) {
      this.key = same.key;
      this.first = same.first;
      this.second = same.second;
      this.third = same.third;
    }

    /** Order of the keys. A key that ends within the head is smaller than all that continue it. */
    final int compareTo(Head other) {
      if (first != other.first) {
        return Long.compareUnsigned(first, other.first);
      }
      if (second != other.second) {
        return Long.compareUnsigned(second, other.second);
      }
      if (third != other.third) {
        return Long.compareUnsigned(third, other.third);
      }
      return Bytes.compare(key, other.key);
    }
  }

  private static final class Node extends Head {
    private final RegionInfo region;
    private final @Nullable Node left;
    private final @Nullable Node right;
    private final int size;

    private Node(RegionInfo region) {
      super(region.startKey());
      this.region = region;
      this.left = null;
      this.right = null;
      this.size = 1;
    }

    /** The entry of a node above other subtrees. */
    private Node(Node entry, @Nullable Node left, @Nullable Node right) {
      super(entry);
      this.region = entry.region;
      this.left = left;
      this.right = right;
      this.size = 1 + sizeOf(left) + sizeOf(right);
    }
  }

  private final @Nullable Node root;

  private RegionTree(@Nullable Node root) {
    this.root = root;
  }

  private static int sizeOf(@Nullable Node node) {
    return node == null ? 0 : node.size;
  }

  public int size() {
    return sizeOf(root);
  }

  /** With {@code region} in place of one of the same start key, if any. */
  public RegionTree put(RegionInfo region) {
    return new RegionTree(put(root, new Node(region)));
  }

  private static Node put(@Nullable Node node, Node fresh) {
    if (node == null) {
      return fresh;
    }
    int order = fresh.compareTo(node);
    if (order == 0) {
      return new Node(fresh, node.left, node.right);
    }
    return order < 0
        ? balanced(node, put(node.left, fresh), node.right)
        : balanced(node, node.left, put(node.right, fresh));
  }

  /** Without the region of that start key, if any. */
  public RegionTree remove(byte[] startKey) {
    return new RegionTree(remove(root, new Head(startKey)));
  }

  private static @Nullable Node remove(@Nullable Node node, Head key) {
    if (node == null) {
      return null;
    }
    int order = key.compareTo(node);
    if (order < 0) {
      return balanced(node, remove(node.left, key), node.right);
    }
    if (order > 0) {
      return balanced(node, node.left, remove(node.right, key));
    }
    if (node.left == null) {
      return node.right;
    }
    if (node.right == null) {
      return node.left;
    }
    Node successor = first(node.right);
    return balanced(successor, node.left, remove(node.right, successor));
  }

  private static Node first(Node node) {
    Node at = node;
    while (at.left != null) {
      at = at.left;
    }
    return at;
  }

  /** The entry of a node above subtrees of which one may have become too heavy by one. */
  private static Node balanced(Node entry, @Nullable Node left, @Nullable Node right) {
    int leftSize = sizeOf(left);
    int rightSize = sizeOf(right);
    if (leftSize + rightSize <= 1) {
      return new Node(entry, left, right);
    }
    if (right != null && rightSize > BALANCE * leftSize) {
      return rotateLeft(entry, left, right);
    }
    if (left != null && leftSize > BALANCE * rightSize) {
      return rotateRight(entry, left, right);
    }
    return new Node(entry, left, right);
  }

  private static Node rotateLeft(Node entry, @Nullable Node left, Node right) {
    Node inner = right.left;
    if (inner != null && inner.size >= DOUBLE_ROTATION * sizeOf(right.right)) {
      return new Node(
          inner, new Node(entry, left, inner.left), new Node(right, inner.right, right.right));
    }
    return new Node(right, new Node(entry, left, inner), right.right);
  }

  private static Node rotateRight(Node entry, Node left, @Nullable Node right) {
    Node inner = left.right;
    if (inner != null && inner.size >= DOUBLE_ROTATION * sizeOf(left.left)) {
      return new Node(
          inner, new Node(left, left.left, inner.left), new Node(entry, inner.right, right));
    }
    return new Node(left, left.left, new Node(entry, inner, right));
  }

  /** The region that contains {@code key}, or null. */
  public @Nullable RegionInfo find(byte[] key) {
    RegionInfo floor = floor(key);
    return floor != null && floor.endsAfter(key) ? floor : null;
  }

  /** The region with the greatest start key not greater than {@code key}, or null. */
  public @Nullable RegionInfo floor(byte[] key) {
    RegionInfo best = null;
    Head wanted = new Head(key);
    Node node = root;
    while (node != null) {
      if (node.compareTo(wanted) <= 0) {
        best = node.region;
        node = node.right;
      } else {
        node = node.left;
      }
    }
    return best;
  }

  /** The region with the greatest start key smaller than {@code key}, or null. */
  public @Nullable RegionInfo lower(byte[] key) {
    RegionInfo best = null;
    Head wanted = new Head(key);
    Node node = root;
    while (node != null) {
      if (node.compareTo(wanted) < 0) {
        best = node.region;
        node = node.right;
      } else {
        node = node.left;
      }
    }
    return best;
  }

  /** The neighbour that starts where {@code region} ends, or null. */
  public @Nullable RegionInfo after(RegionInfo region) {
    if (region.endKey().length == 0) {
      return null;
    }
    RegionInfo next = floor(region.endKey());
    return next != null && Bytes.compare(next.startKey(), region.endKey()) == 0 ? next : null;
  }

  /** The neighbour that ends where {@code region} starts, or null. */
  public @Nullable RegionInfo before(RegionInfo region) {
    RegionInfo before = lower(region.startKey());
    return before != null && Bytes.compare(before.endKey(), region.startKey()) == 0 ? before : null;
  }

  /** The first key of [start, end) that is in no region, or null; an empty end is unbounded. */
  public byte @Nullable [] firstHole(byte[] start, byte[] end) {
    byte[] key = start;
    do {
      RegionInfo region = find(key);
      if (region == null) {
        return key;
      }
      key = region.endKey();
    } while (key.length > 0 && (end.length == 0 || Bytes.compare(key, end) < 0));
    return null;
  }

  /** Regions that share a key with [start, end), in order; an empty end is unbounded. */
  public List<RegionInfo> overlaps(byte[] start, byte[] end) {
    return scan(start, end, 0);
  }

  /**
   * Regions from the one containing {@code start} (or the next one) while they start before {@code
   * end}.
   *
   * @param limit at most so many, 0 or less for all
   */
  public List<RegionInfo> scan(byte[] start, byte[] end, int limit) {
    List<RegionInfo> found = new ArrayList<>();
    RegionInfo containing = find(start);
    byte[] from = containing == null ? start : containing.startKey();
    forEach(
        from,
        region -> {
          if (end.length > 0 && Bytes.compare(region.startKey(), end) >= 0) {
            return false;
          }
          found.add(region);
          return limit <= 0 || found.size() < limit;
        });
    return found;
  }

  /**
   * Calls back regions whose start key is {@code from} or greater, in order, while it says true.
   */
  public void forEach(byte[] from, Predicate<RegionInfo> consumer) {
    visit(root, new Head(from), consumer);
  }

  private static boolean visit(@Nullable Node node, Head from, Predicate<RegionInfo> consumer) {
    if (node == null) {
      return true;
    }
    if (node.compareTo(from) < 0) {
      return visit(node.right, from, consumer);
    }
    return visit(node.left, from, consumer)
        && consumer.test(node.region)
        && visit(node.right, from, consumer);
  }

  /** Number of regions whose start key is smaller than {@code key}. */
  public int rank(byte[] key) {
    int rank = 0;
    Head wanted = new Head(key);
    Node node = root;
    while (node != null) {
      if (node.compareTo(wanted) < 0) {
        rank += 1 + sizeOf(node.left);
        node = node.right;
      } else {
        node = node.left;
      }
    }
    return rank;
  }

  /** The region at position {@code rank}, counted from 0 in key order. */
  public RegionInfo at(int rank) {
    int remaining = rank;
    Node node = root;
    while (node != null) {
      int before = sizeOf(node.left);
      if (remaining < before) {
        node = node.left;
      } else if (remaining == before) {
        return node.region;
      } else {
        remaining -= before + 1;
        node = node.right;
      }
    }
    throw new IndexOutOfBoundsException("rank " + rank + " of " + size());
  }
}
