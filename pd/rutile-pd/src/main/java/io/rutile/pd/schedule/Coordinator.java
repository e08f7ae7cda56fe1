package io.rutile.pd.schedule;

import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.pdpb.StoreStats;

/** The scheduling callbacks of the cluster loop. They run on its thread and must not block. */
public interface Coordinator {
  /** Called after a region heartbeat was applied to {@code image}. */
  void onRegion(ClusterImage image, RegionInfo region);

  /** Called after a store heartbeat was applied to {@code image}. */
  void onStore(ClusterImage image, StoreStats stats);

  /** Called when a known region reports newer buckets. */
  void onBuckets(Buckets buckets);

  /** Called every few milliseconds. */
  void onTick(ClusterImage image);
}
