package io.rutile.pd.core;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.collect.SortedTree;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable set of regions, ordered by start key.
 *
 * <p>It does not reject overlapping regions, so before adding a region the caller must remove those
 * that {@link #overlaps} returns.
 */
public final class RegionTree {
  public static final RegionTree EMPTY = new RegionTree(SortedTree.empty());

  private final SortedTree<RegionInfo> byStartKey;

  private RegionTree(SortedTree<RegionInfo> byStartKey) {
    this.byStartKey = byStartKey;
  }

  static RegionTree ofSorted(List<RegionInfo> regions) {
    return new RegionTree(SortedTree.ofSorted(regions, RegionInfo::startKey, region -> region));
  }

  public int size() {
    return byStartKey.size();
  }

  /** Adds {@code region}, replacing any region with the same start key. */
  public RegionTree put(RegionInfo region) {
    return new RegionTree(byStartKey.put(region.startKey(), region));
  }

  /** Removes the region with this start key, if any. */
  public RegionTree remove(byte[] startKey) {
    return new RegionTree(byStartKey.remove(startKey));
  }

  /** The region that contains {@code key}, or null. */
  public @Nullable RegionInfo find(byte[] key) {
    RegionInfo floor = floor(key);
    return floor != null && floor.endsAfter(key) ? floor : null;
  }

  /** The region with the greatest start key not greater than {@code key}, or null. */
  public @Nullable RegionInfo floor(byte[] key) {
    SortedTree.Node<RegionInfo> node = byStartKey.floorEntry(key);
    return node == null ? null : node.value;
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
    SortedTree.Node<RegionInfo> node = byStartKey.lowerEntry(region.startKey());
    return node != null && Bytes.compare(node.value.endKey(), region.startKey()) == 0
        ? node.value
        : null;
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

  /** Returns the regions overlapping [start, end), in order. A limit of 0 or less is unlimited. */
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

  /** Visits the regions that start at or after {@code from}, until the visitor returns false. */
  public void forEach(byte[] from, Predicate<RegionInfo> visitor) {
    byStartKey.forEachFrom(from, visitor);
  }

  /** Number of regions whose start key is smaller than {@code key}. */
  public int rank(byte[] key) {
    return byStartKey.rank(key);
  }

  /** The region at position {@code rank}, counted from 0 in key order. */
  public RegionInfo at(int rank) {
    return byStartKey.getByRank(rank).value;
  }
}
