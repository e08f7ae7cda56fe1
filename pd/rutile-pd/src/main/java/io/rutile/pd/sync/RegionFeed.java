package io.rutile.pd.sync;

import io.rutile.pd.core.LongTree;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.SyncRegionResponse;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Produces the updates that bring one follower's region map up to date with the leader's.
 *
 * <p>The feed keeps the immutable {@link RegionImage} that it sent last, and compares it with the
 * current one. Images share their unchanged subtrees, so this costs time in proportion to the
 * changes, and the cluster loop does no work for it. There is no change log to overflow: a slow
 * follower skips intermediate states. Only changes of metadata and leader are sent, not traffic
 * statistics.
 *
 * <p>Owned by: the thread that serves the follower.
 */
public final class RegionFeed {
  /** A page ends once it has reached this size. */
  static final int PAGE_BYTES = 128 << 10;

  private final Queue<Long> removed = new ArrayDeque<>();
  private final Queue<RegionInfo> changed = new ArrayDeque<>();

  /** The regions that the follower will have once both queues have been sent. */
  private LongTree<RegionInfo> sent = LongTree.empty();

  /** The next page, or null if the follower is up to date. A region without peers is a removal. */
  public @Nullable SyncRegionResponse next(RegionImage current) {
    if (isDrained()) {
      compare(current.byId());
    }
    if (isDrained()) {
      return null;
    }
    SyncRegionResponse.Builder page = SyncRegionResponse.newBuilder();
    int bytes = 0;
    while (bytes < PAGE_BYTES && !isDrained()) {
      RegionInfo region = removed.isEmpty() ? changed.remove() : tombstone(removed.remove());
      page.addRegions(region.meta()).addRegionLeaders(region.leaderHint());
      bytes += region.meta().getSerializedSize() + region.leaderHint().getSerializedSize();
    }
    return page.build();
  }

  private boolean isDrained() {
    return removed.isEmpty() && changed.isEmpty();
  }

  private void compare(LongTree<RegionInfo> current) {
    LongTree<RegionInfo> before = sent;
    before.forEachNotIn(
        current,
        (id, region) -> {
          if (current.get(id) == null) {
            removed.add(id);
          }
        });
    current.forEachNotIn(
        before,
        (id, region) -> {
          RegionInfo old = before.get(id);
          if (old == null
              || old.metaDiffers(region)
              || !old.leaderHint().equals(region.leaderHint())) {
            changed.add(region);
          }
        });
    sent = current;
  }

  private static RegionInfo tombstone(long id) {
    return RegionInfo.inherited(Region.newBuilder().setId(id).build(), null);
  }
}
