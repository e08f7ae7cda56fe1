package io.rutile.pd.core;

import io.rutile.base.bytes.Bytes;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * PD's region map: all known regions, indexed by key, ID and store. Immutable; a change returns a
 * new image in O(peers log n).
 *
 * @param tree non-overlapping regions, by start key
 * @param totalSizeMib the sum of the regions' approximate sizes
 * @param superseded the pre-split regions of splits whose resulting regions have not all sent a
 *     heartbeat yet
 */
public record RegionImage(
    RegionTree tree,
    LongTree<RegionInfo> byId,
    LongTree<StoreRegions> byStore,
    long totalSizeMib,
    SupersededRegions superseded) {
  public static final RegionImage EMPTY =
      new RegionImage(
          RegionTree.EMPTY, LongTree.empty(), LongTree.empty(), 0, SupersededRegions.NONE);

  /**
   * Builds an image in bulk, which is several times faster than one {@link #put} per region. Where
   * regions overlap, the newer one wins.
   *
   * @param regions {@linkplain RegionInfo#inherited inherited} regions with distinct IDs
   */
  public static RegionImage ofInherited(Stream<RegionInfo> regions) {
    List<RegionInfo> disjoint = new ArrayList<>();
    List<RegionInfo> overlapping = new ArrayList<>();
    regions
        .sorted(Comparator.comparing(RegionInfo::startKey, Bytes.ORDER))
        .forEachOrdered(region -> {
          boolean overlaps = !disjoint.isEmpty() && disjoint.getLast().endsAfter(region.startKey());
          // An empty range could share its start key with the next region.
          (overlaps || !region.endsAfter(region.startKey()) ? overlapping : disjoint).add(region);
        });
    RegionTree tree = RegionTree.ofSorted(disjoint);
    disjoint.sort((a, b) -> Long.compareUnsigned(a.id(), b.id()));
    RegionImage image =
        new RegionImage(
            tree,
            LongTree.ofSorted(disjoint, RegionInfo::id, region -> region),
            indexByStore(disjoint),
            0,
            SupersededRegions.NONE);
    for (RegionInfo region : overlapping) {
      if (image.staleReason(region) == null) {
        image = image.put(region);
      }
    }
    return image;
  }

  private static LongTree<StoreRegions> indexByStore(List<RegionInfo> regionsById) {
    Map<Long, StoreRegions.InheritedBuilder> stores = new HashMap<>();
    Set<Long> seen = new HashSet<>();
    for (RegionInfo region : regionsById) {
      Long id = region.id();
      seen.clear();
      for (Peer peer : region.peers()) {
        if (seen.add(peer.getStoreId())) {
          stores
              .computeIfAbsent(peer.getStoreId(), _ -> new StoreRegions.InheritedBuilder())
              .add(id, peer);
        }
      }
    }
    LongTree<StoreRegions> index = LongTree.empty();
    for (Map.Entry<Long, StoreRegions.InheritedBuilder> store : stores.entrySet()) {
      index = index.put(store.getKey(), store.getValue().build());
    }
    return index;
  }

  public int size() {
    return byId.size();
  }

  public @Nullable RegionInfo region(long id) {
    return byId.get(id);
  }

  /**
   * The region to which a client should send a key. While a split is only partly reported, this may
   * be the region from before the split. Scheduling decisions use {@link #tree} instead.
   */
  public @Nullable RegionInfo find(byte[] key) {
    RegionInfo region = tree.find(key);
    return region == null ? superseded.find(key) : region;
  }

  /** Returns the region that precedes the one that {@link #find} returns for {@code key}. */
  public @Nullable RegionInfo findPrevious(byte[] key) {
    RegionInfo region = find(key);
    if (region == null) {
      return null;
    }
    RegionInfo previous = tree.before(region);
    return previous == null ? superseded.before(region) : previous;
  }

  /** Whether {@code key} is in a hole that the remaining heartbeats of a split should fill. */
  public boolean isAwaitingSplitReport(byte[] key) {
    return tree.find(key) == null && superseded.find(key) != null;
  }

  public StoreRegions onStore(long storeId) {
    StoreRegions storeRegions = byStore.get(storeId);
    return storeRegions == null ? StoreRegions.NONE : storeRegions;
  }

  /**
   * Whether every key belongs to a region whose leader has reported. Until then, a region that is
   * unknown or only loaded from disk may be on any store.
   */
  public boolean isComplete() {
    int[] leaderCount = {0};
    byStore.forEach((storeId, storeRegions) -> leaderCount[0] += storeRegions.leaderCount());
    return leaderCount[0] >= size() && tree.firstHole(Bytes.EMPTY, Bytes.EMPTY) == null;
  }

  /** Average approximate size in MiB; 0 without regions. */
  public long averageSizeMib() {
    return size() == 0 ? 0 : totalSizeMib / size();
  }

  /**
   * Returns why {@code report} is stale, or null if it is not. It is stale if a newer region
   * overlaps it, or if the same region was seen with a later term or epoch.
   *
   * <p>A heartbeat is compared only with other heartbeats, never with an {@linkplain
   * RegionInfo#inherited inherited} region. Such a region may look newer than it is, because unsafe
   * recovery can move epochs back.
   */
  public @Nullable String staleReason(RegionInfo report) {
    RegionInfo known = byId.get(report.id());
    if (known == null || !known.hasSameRange(report)) {
      for (RegionInfo other : tree.overlaps(report.startKey(), report.endKey())) {
        if (canSupersede(other, report)
            && report.epoch().getVersion() < other.epoch().getVersion()) {
          return "region is stale: " + report + ", overlaps " + other;
        }
      }
    }
    if (known == null || !canSupersede(known, report)) {
      return null;
    }
    if (report.term() < known.term()
        || report.epoch().getVersion() < known.epoch().getVersion()
        || report.epoch().getConfVer() < known.epoch().getConfVer()) {
      return "region is stale: " + report + ", known " + known;
    }
    return null;
  }

  private static boolean canSupersede(RegionInfo known, RegionInfo report) {
    return known.isReported() || !report.isReported();
  }

  /** The other regions that putting {@code region} would remove. */
  public List<RegionInfo> displacedBy(RegionInfo region) {
    List<RegionInfo> displaced = new ArrayList<>();
    RegionInfo known = byId.get(region.id());
    if (known != null && known.hasSameRange(region)) {
      return displaced;
    }
    for (RegionInfo other : tree.overlaps(region.startKey(), region.endKey())) {
      if (other.id() != region.id()) {
        displaced.add(other);
      }
    }
    return displaced;
  }

  /** Returns an image with {@code region} added and the regions that it overlaps removed. */
  public RegionImage put(RegionInfo region) {
    RegionImage image = this;
    RegionInfo known = byId.get(region.id());
    RegionTree changedTree;
    SupersededRegions changedSuperseded = superseded;
    if (known != null && known.hasSameRange(region)) {
      changedTree = tree.put(region);
    } else {
      List<RegionInfo> replaced = displacedBy(region);
      for (RegionInfo other : replaced) {
        image = image.remove(other.id());
      }
      changedTree = image.tree;
      if (known != null) {
        changedTree = changedTree.remove(known.startKey());
        replaced.add(known);
      }
      changedTree = changedTree.put(region);
      changedSuperseded = superseded.update(region, replaced, changedTree);
    }
    return new RegionImage(
        changedTree,
        image.byId.put(region.id(), region),
        reindexed(image.byStore, known, region),
        image.totalSizeMib - (known == null ? 0 : known.sizeMib()) + region.sizeMib(),
        changedSuperseded);
  }

  public RegionImage remove(long regionId) {
    RegionInfo known = byId.get(regionId);
    if (known == null) {
      return this;
    }
    return new RegionImage(
        tree.remove(known.startKey()),
        byId.remove(regionId),
        reindexed(byStore, known, null),
        totalSizeMib - known.sizeMib(),
        superseded);
  }

  /**
   * Drops the superseded regions that were already in {@code earlier}. This leaves holes where the
   * new regions have still not reported.
   */
  public RegionImage expireSuperseded(SupersededRegions earlier) {
    SupersededRegions remaining = superseded.without(earlier);
    return remaining == superseded
        ? this
        : new RegionImage(tree, byId, byStore, totalSizeMib, remaining);
  }

  private static LongTree<StoreRegions> reindexed(
      LongTree<StoreRegions> byStore, @Nullable RegionInfo old, @Nullable RegionInfo updated) {
    Set<Long> touched = new LinkedHashSet<>();
    collectStores(old, touched);
    collectStores(updated, touched);
    LongTree<StoreRegions> changed = byStore;
    for (long storeId : touched) {
      StoreRegions.PeerRoles before = old == null ? null : StoreRegions.PeerRoles.of(old, storeId);
      StoreRegions.PeerRoles after =
          updated == null ? null : StoreRegions.PeerRoles.of(updated, storeId);
      long oldSize = old == null ? 0 : old.sizeMib();
      long newSize = updated == null ? 0 : updated.sizeMib();
      if (oldSize == newSize && before != null && before.equals(after)) {
        continue;
      }
      StoreRegions storeRegions = changed.get(storeId);
      long regionId = updated == null ? Objects.requireNonNull(old).id() : updated.id();
      changed =
          changed.put(
              storeId,
              (storeRegions == null ? StoreRegions.NONE : storeRegions)
                  .change(regionId, before, oldSize, after, newSize));
    }
    return changed;
  }

  private static void collectStores(@Nullable RegionInfo region, Set<Long> stores) {
    if (region != null) {
      for (Peer peer : region.peers()) {
        stores.add(peer.getStoreId());
      }
    }
  }
}
