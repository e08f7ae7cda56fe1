package io.rutile.pd.core;

import io.rutile.base.bytes.Bytes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Regions that have split, kept until heartbeats have accounted for all of their keys. Immutable.
 *
 * <p>The regions that result from a split report one by one and in any order, so PD's region map
 * has a hole in the meantime. A client that looks up a key in the hole would back off for up to
 * half a second. It gets the region from before the split instead, and learns the new regions from
 * the store's EpochNotMatch error.
 *
 * <p>A superseded region is never trimmed. Clients cache regions by ID and epoch, and client-go
 * permanently loses a key range if it sees two ranges under one epoch.
 */
public final class SupersededRegions {
  public static final SupersededRegions NONE = new SupersededRegions(RegionTree.EMPTY);

  /** The superseded regions, which overlap the current regions but not each other. */
  private final RegionTree tree;

  private SupersededRegions(RegionTree tree) {
    this.tree = tree;
  }

  @Nullable RegionInfo find(byte[] key) {
    return tree.find(key);
  }

  /** The region that ends where {@code region} starts, or null. */
  @Nullable RegionInfo before(RegionInfo region) {
    return tree.before(region);
  }

  /**
   * Returns the superseded regions after a region with a new key range was added to the region map.
   *
   * @param replaced the regions that were removed to make room for {@code added}
   * @param current the region map, including {@code added}
   */
  SupersededRegions update(RegionInfo added, List<RegionInfo> replaced, RegionTree current) {
    RegionTree kept = tree;
    for (RegionInfo old : tree.overlaps(added.startKey(), added.endKey())) {
      if (hasNeighbors(added, old, current) && isCovered(old, current)) {
        kept = kept.remove(old.startKey());
      }
    }
    for (RegionInfo old : replaced) {
      if (old.isReported() && !isCovered(old, current)) {
        kept = add(kept, old);
      }
    }
    return kept == tree ? this : new SupersededRegions(kept);
  }

  /**
   * A cheap necessary condition for {@link #isCovered}, so that a split into n regions does not
   * walk the range n times.
   */
  private static boolean hasNeighbors(RegionInfo added, RegionInfo old, RegionTree current) {
    boolean first = Bytes.compare(added.startKey(), old.startKey()) <= 0;
    boolean last = added.endKey().length == 0 || !old.endsAfter(added.endKey());
    return (first || current.before(added) != null) && (last || current.after(added) != null);
  }

  private static boolean isCovered(RegionInfo old, RegionTree current) {
    return current.firstHole(old.startKey(), old.endKey()) == null;
  }

  /** Adds {@code old}, unless an ancestor that is still kept already covers its keys. */
  private static RegionTree add(RegionTree kept, RegionInfo old) {
    RegionTree changed = kept;
    for (RegionInfo other : kept.overlaps(old.startKey(), old.endKey())) {
      if (other.encloses(old.startKey(), old.endKey())) {
        return kept;
      }
      changed = changed.remove(other.startKey());
    }
    return changed.put(old);
  }

  /** Returns a copy without the regions that are also in {@code earlier}. */
  SupersededRegions without(SupersededRegions earlier) {
    RegionTree kept = tree;
    for (RegionInfo old : earlier.tree.overlaps(Bytes.EMPTY, Bytes.EMPTY)) {
      if (tree.find(old.startKey()) == old) {
        kept = kept.remove(old.startKey());
      }
    }
    return kept == tree ? this : new SupersededRegions(kept);
  }
}
