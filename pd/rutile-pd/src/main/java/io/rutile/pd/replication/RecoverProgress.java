package io.rutile.pd.replication;

import io.rutile.base.bytes.Bytes;
import io.rutile.pd.config.DrAutoSyncConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.replicationmodepb.RegionReplicationState;
import java.util.List;

/**
 * Tracks how many regions have caught up in DR auto-sync recovery, for one state ID. A cursor scans
 * the regions in key order. Regions before it have caught up and cannot fall behind while the state
 * ID is unchanged, so they are not checked again. This holds only once every store has acknowledged
 * the state ID; otherwise a leader could still commit with a simple majority. Corruption can also
 * set a region back, so {@link ReplicationMode} starts over when a region has no intact voter in
 * one data center.
 *
 * <p>Guarded by its owner.
 */
final class RecoverProgress {
  private static final int BATCH_SIZE = 1024;

  private final long stateId;
  private byte[] cursor = Bytes.EMPTY;
  private int recovered;
  private int total;
  private boolean complete;

  RecoverProgress(long stateId) {
    this.stateId = stateId;
  }

  /** Advances the cursor to the first region that has not caught up. */
  void advance(ClusterImage image, DrAutoSyncConfig config) {
    RegionImage regions = image.regions();
    total = regions.size();
    while (!complete) {
      List<RegionInfo> batch = regions.tree().scan(cursor, Bytes.EMPTY, BATCH_SIZE);
      if (batch.isEmpty()) {
        return;
      }
      for (RegionInfo region : batch) {
        if (!hasRecovered(region)
            || image.intactVoters(region, config.labelKey(), config.primary()).isEmpty()
            || image.intactVoters(region, config.labelKey(), config.dr()).isEmpty()) {
          return;
        }
        cursor = region.endKey();
        recovered++;
        if (cursor.length == 0) {
          complete = true;
          return;
        }
      }
    }
  }

  /** Whether the region covers the cursor, leaving no hole, and has caught up. */
  private boolean hasRecovered(RegionInfo region) {
    return Bytes.compare(region.startKey(), cursor) <= 0
        && region.replicationStatus().getStateId() == stateId
        && region.replicationStatus().getState() == RegionReplicationState.INTEGRITY_OVER_LABEL;
  }

  boolean isComplete() {
    return complete;
  }

  int recovered() {
    return recovered;
  }

  int total() {
    return total;
  }

  /** The recovered fraction, from 0 to 1. */
  double fraction() {
    return complete ? 1 : total == 0 ? 0 : Math.min(1.0, (double) recovered / (total + 1));
  }
}
