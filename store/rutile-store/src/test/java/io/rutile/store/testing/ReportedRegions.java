package io.rutile.store.testing;

import io.rutile.base.bytes.Bytes;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.store.region.Epochs;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The latest heartbeat of each region. As in PD, regions never overlap: if two do, the older one
 * has been split or merged, and is dropped. Thread-safe.
 */
final class ReportedRegions {
  private final Map<Long, RegionHeartbeatRequest> byId = new TreeMap<>();
  private final NavigableMap<byte[], RegionHeartbeatRequest> byStartKey =
      new TreeMap<>(Bytes.ORDER);

  synchronized @Nullable RegionHeartbeatRequest get(long regionId) {
    return byId.get(regionId);
  }

  /** Returns all heartbeats, ordered by region ID. */
  synchronized List<RegionHeartbeatRequest> all() {
    return new ArrayList<>(byId.values());
  }

  /** Returns the heartbeat of the region that contains {@code key}, or null. */
  synchronized @Nullable RegionHeartbeatRequest locate(byte[] key) {
    Map.Entry<byte[], RegionHeartbeatRequest> floor = byStartKey.floorEntry(key);
    if (floor == null) {
      return null;
    }
    byte[] end = floor.getValue().getRegion().getEndKey().toByteArray();
    return Bytes.inRange(key, floor.getKey(), end) ? floor.getValue() : null;
  }

  /**
   * Records a heartbeat unless a newer one is known for this region or an overlapping one. A new
   * leader may not have applied the region's latest change yet.
   */
  synchronized void record(RegionHeartbeatRequest report) {
    Region region = report.getRegion();
    RegionHeartbeatRequest known = byId.get(region.getId());
    if (known != null
        && (known.getTerm() > report.getTerm()
            || Epochs.isStale(region.getRegionEpoch(), known.getRegion().getRegionEpoch()))) {
      return;
    }
    List<RegionHeartbeatRequest> replaced = overlapping(region);
    if (replaced.stream().anyMatch(other -> version(other) > version(report))) {
      return;
    }
    replaced.forEach(this::remove);
    if (known != null) {
      remove(known);
    }
    byId.put(region.getId(), report);
    byStartKey.put(region.getStartKey().toByteArray(), report);
  }

  /** Returns the heartbeats of the regions that overlap {@code region}. */
  private List<RegionHeartbeatRequest> overlapping(Region region) {
    byte[] start = region.getStartKey().toByteArray();
    byte[] end = region.getEndKey().toByteArray();
    List<RegionHeartbeatRequest> overlaps = new ArrayList<>();
    RegionHeartbeatRequest first = locate(start);
    if (first != null) {
      overlaps.add(first);
    }
    NavigableMap<byte[], RegionHeartbeatRequest> later = byStartKey.tailMap(start, false);
    overlaps.addAll((end.length == 0 ? later : later.headMap(end, false)).values());
    return overlaps;
  }

  private void remove(RegionHeartbeatRequest report) {
    byId.remove(report.getRegion().getId());
    byStartKey.remove(report.getRegion().getStartKey().toByteArray());
  }

  private static long version(RegionHeartbeatRequest report) {
    return report.getRegion().getRegionEpoch().getVersion();
  }
}
