package io.rutile.pd.sync;

import io.rutile.base.bytes.Bytes;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.RegionStorage;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.SyncRegionResponse;
import org.jspecify.annotations.Nullable;

/**
 * One member's copy of the region map. On a follower, pages of regions from the leader update it;
 * on the leader, the cluster loop owns the region map and writes through to disk. Region leaders
 * are kept in memory only.
 *
 * <p>A region in a page never replaces a newer region, so a leader that starts with a stale region
 * map does not spread it.
 *
 * <p>Guarded by {@code this}. The lock is uncontended except around a change of leader.
 */
public final class RegionReplica implements RegionStorage {
  private final RegionStorage disk;

  /** The region map, or null while it is only on disk or is owned by the cluster loop. */
  private @Nullable RegionImage image;

  /**
   * Whether {@link #image} is unchanged since the cluster loop released it, and so still has
   * heartbeat data.
   */
  private boolean released;

  /** Closing this replica also closes {@code disk}. */
  public RegionReplica(RegionStorage disk) {
    this.disk = disk;
  }

  /** Applies a page of the leader's {@link RegionFeed}. */
  public synchronized void apply(SyncRegionResponse page) {
    RegionImage regions = load();
    try {
      for (int i = 0; i < page.getRegionsCount(); i++) {
        Region meta = page.getRegions(i);
        RegionInfo region = RegionInfo.inherited(meta, page.getRegionLeaders(i));
        if (meta.getPeersCount() == 0) {
          regions = regions.remove(meta.getId());
          disk.delete(meta.getId());
        } else if (regions.staleReason(region) == null) {
          regions = disk.put(regions, region);
        }
      }
    } finally {
      image = regions;
    }
    disk.flush();
  }

  /**
   * Transfers ownership of the region map to the caller. The replica keeps no copy until {@link
   * #release}.
   */
  @Override
  public synchronized RegionImage load() {
    RegionImage regions = image;
    image = null;
    if (regions == null) {
      regions = disk.load();
    } else if (released) {
      regions = withoutHeartbeats(regions);
    }
    released = false;
    return regions;
  }

  private static RegionImage withoutHeartbeats(RegionImage regions) {
    return RegionImage.ofInherited(
        regions.tree().overlaps(Bytes.EMPTY, Bytes.EMPTY).stream()
            .map(region -> RegionInfo.inherited(region.meta(), region.leaderHint())));
  }

  /**
   * Takes the region map back at the end of a leader term. It runs in constant time, because the
   * caller may have to start serving timestamps next.
   */
  @Override
  public synchronized void release(RegionImage last) {
    image = last;
    released = true;
  }

  /** The number of regions held for the next leader term; 0 while this member leads. */
  public synchronized int size() {
    return image == null ? 0 : image.size();
  }

  @Override
  public synchronized void save(Region region) {
    disk.save(region);
  }

  @Override
  public synchronized void delete(long regionId) {
    disk.delete(regionId);
  }

  @Override
  public synchronized void flush() {
    disk.flush();
  }

  @Override
  public synchronized void close() {
    disk.close();
  }
}
