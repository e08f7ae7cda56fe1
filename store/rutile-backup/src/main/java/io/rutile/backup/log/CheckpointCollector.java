package io.rutile.backup.log;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.text.Texts;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.logbackuppb.RegionCheckpoint;
import io.rutile.proto.logbackuppb.RegionIdentity;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * One round of collecting checkpoints from the leaders of a task's regions. The results accumulate
 * in {@link CheckpointSpans}, so no single round has to reach every region. Used once, by one
 * thread.
 */
final class CheckpointCollector {
  private static final int PAGE_REGIONS = 1024;

  private final LogCluster cluster;
  private final CheckpointSpans spans;
  private final Set<Long> stores = new TreeSet<>();
  private final Set<Long> unreachable = new HashSet<>();
  private long slowestCheckpoint = Long.MAX_VALUE;
  private String slowest = "";
  private @Nullable String lastError;

  CheckpointCollector(LogCluster cluster, CheckpointSpans spans) {
    this.cluster = cluster;
    this.spans = spans;
  }

  void collect(KeyRange range) {
    byte[] next = range.start();
    do {
      List<RegionInfo> page = cluster.scanRegions(next, range.end(), PAGE_REGIONS);
      Map<Long, Map<RegionIdentity, Region>> byLeader = new TreeMap<>();
      for (RegionInfo info : page) {
        Region region = info.region();
        if (Bytes.compare(region.getStartKey().toByteArray(), next) > 0) {
          lastError = "PD has no region before region " + region.getId();
        }
        next = region.getEndKey().toByteArray();
        Peer leader = info.leader();
        if (leader == null) {
          lastError = "region " + region.getId() + " has no leader";
        } else {
          byLeader
              .computeIfAbsent(leader.getStoreId(), store -> new LinkedHashMap<>())
              .put(identity(region), region);
        }
      }
      byLeader.forEach(this::collectFromStore);
      if (page.isEmpty()) {
        lastError = "PD has no region for the end of the key space";
        return;
      }
    } while (next.length > 0 && Bytes.inRange(next, range.start(), range.end()));
  }

  private static RegionIdentity identity(Region region) {
    return RegionIdentity.newBuilder()
        .setId(region.getId())
        .setEpochVersion(region.getRegionEpoch().getVersion())
        .build();
  }

  private void collectFromStore(long storeId, Map<RegionIdentity, Region> regions) {
    if (unreachable.contains(storeId)) {
      return;
    }
    List<RegionCheckpoint> results;
    try {
      results = cluster.checkpoints(storeId, List.copyOf(regions.keySet()));
    } catch (RuntimeException e) {
      unreachable.add(storeId);
      lastError = "store " + storeId + " does not report its checkpoints: " + e.getMessage();
      return;
    }
    stores.add(storeId);
    for (RegionCheckpoint result : results) {
      Region region = regions.get(result.getRegion());
      if (region == null || result.hasErr()) {
        lastError =
            Texts.format(
                "store %d reports no checkpoint for region %d: %s",
                storeId, result.getRegion().getId(), result.getErr().getMessage());
        continue;
      }
      spans.raise(
          region.getStartKey().toByteArray(),
          region.getEndKey().toByteArray(),
          result.getCheckpoint());
      if (result.getCheckpoint() < slowestCheckpoint) {
        slowestCheckpoint = result.getCheckpoint();
        slowest = "region " + region.getId() + " on store " + storeId + " is furthest behind";
      }
    }
  }

  /** The stores that have responded. */
  Set<Long> stores() {
    return stores;
  }

  /** Returns what most likely holds the global checkpoint back. */
  String bottleneck() {
    return lastError == null ? slowest : lastError;
  }
}
