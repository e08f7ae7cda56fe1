package io.rutile.pd.cluster;

import io.rutile.base.bytes.Bytes;
import io.rutile.pd.core.ClusterImage;
import io.rutile.proto.pdpb.QueryStats;
import io.rutile.proto.pdpb.StoreStats;
import java.util.function.Supplier;

/**
 * Detects from heartbeats whether the cluster has been written to. Region sizes are estimates that
 * can miss the first keys, so the stores' write counts are used as well. Thread-safe.
 */
public final class ClusterUsage {
  private final Supplier<ClusterImage> image;
  private volatile boolean hasSeenWrites;

  ClusterUsage(Supplier<ClusterImage> image) {
    this.image = image;
  }

  void onHeartbeat(StoreStats stats) {
    QueryStats queries = stats.getQueryStats();
    if (queries.getPut() > 0 || queries.getPrewrite() > 0) {
      hasSeenWrites = true;
    }
  }

  public boolean hasData() {
    if (!hasSeenWrites) {
      image
          .get()
          .regions()
          .tree()
          .forEach(
              Bytes.EMPTY,
              region -> {
                // An empty region counts as 1 MiB.
                if (region.flow().keys() > 0 || region.sizeMib() > 1) {
                  hasSeenWrites = true;
                }
                return !hasSeenWrites;
              });
    }
    return hasSeenWrites;
  }
}
