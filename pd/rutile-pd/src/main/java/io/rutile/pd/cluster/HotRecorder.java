package io.rutile.pd.cluster;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.hot.HotHistory;
import io.rutile.pd.schedule.hot.HotKind;
import io.rutile.pd.schedule.hot.HotPeer;
import io.rutile.pd.schedule.hot.HotPeers;
import io.rutile.pd.schedule.hot.HotRecord;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.List;

/**
 * Appends the current hot peers to the history every {@code schedule.hot-regions-write-interval}.
 * Owned by: the housekeeping thread.
 */
final class HotRecorder {
  private final Clock clock;
  private final Cluster cluster;
  private final HotHistory history;
  private long lastNanos;

  HotRecorder(Clock clock, Cluster cluster, HotHistory history) {
    this.clock = clock;
    this.cluster = cluster;
    this.history = history;
    this.lastNanos = clock.monotonicNanos();
  }

  void tick() {
    ScheduleConfig config = cluster.image().config().schedule();
    long now = clock.monotonicNanos();
    long interval = config.hotRegionsWriteInterval().duration().toNanos();
    if (config.hotRegionsReservedDays() == 0 || now - lastNanos < interval) {
      return;
    }
    lastNanos = now;
    long wallMillis = clock.wallMillis();
    List<HotRecord> records =
        cluster.schedule(coordinator -> collect(cluster.image(), coordinator.hot(), wallMillis));
    history.append(records, wallMillis, config.hotRegionsReservedDays());
  }

  private static List<HotRecord> collect(ClusterImage image, HotPeers hot, long wallMillis) {
    int threshold = (int) image.config().schedule().hotRegionCacheHitsThreshold();
    List<HotRecord> records = new ArrayList<>();
    for (HotKind kind : HotKind.values()) {
      for (StoreInfo store : image.liveStores()) {
        for (HotPeer peer : hot.onStore(kind, store.id())) {
          RegionInfo region = image.regions().region(peer.regionId());
          if (region != null && peer.degree() >= threshold) {
            records.add(record(wallMillis, kind, peer, region));
          }
        }
      }
    }
    return records;
  }

  private static HotRecord record(long wallMillis, HotKind kind, HotPeer peer, RegionInfo region) {
    Peer regionPeer = region.peerOnStore(peer.storeId());
    return new HotRecord(
        wallMillis,
        peer.regionId(),
        regionPeer == null ? 0 : regionPeer.getId(),
        peer.storeId(),
        peer.leader(),
        peer.learner(),
        HotRecord.kindName(kind),
        peer.degree(),
        peer.load().bytes(),
        peer.load().keys(),
        peer.load().queries(),
        Bytes.hex(region.startKey()),
        Bytes.hex(region.endKey()));
  }
}
