package io.rutile.pd.http;

import io.rutile.base.metric.Readings;
import io.rutile.pd.cluster.Cluster;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.cluster.StoreProgress.Progress;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreRegions;
import io.rutile.pd.core.StoreScores;
import io.rutile.pd.member.LeaderCycle;
import io.rutile.pd.schedule.hot.HotKind;
import io.rutile.pd.schedule.hot.HotPeer;
import io.rutile.pd.schedule.hot.HotPeers;
import io.rutile.pd.schedule.hot.Load;
import io.rutile.pd.schedule.operator.StoreLimits;
import io.rutile.proto.metapb.NodeState;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The cluster metrics of Grafana's PD dashboard, under PD's names. They are computed from the
 * leader's current {@link ClusterImage} on each scrape. Followers export none.
 */
public record ClusterMetrics(LeaderCycle cycle) implements Readings {
  private static final String TYPE = "type";

  @Override
  public void read(Sink sink) {
    LeaderSession session = cycle.session();
    if (session == null || !session.isBootstrapped()) {
      return;
    }
    Cluster cluster = session.cluster();
    ClusterImage image = cluster.image();
    readStatus(sink, image);
    readRegions(sink, image);
    readConfig(sink, image.config());
    cluster.storeProgress().all().forEach((id, progress) -> readProgress(sink, id, progress));
    for (StoreInfo store : image.liveStores()) {
      readStore(sink, image, store);
    }
    Map<String, Integer> running = new TreeMap<>();
    cluster.schedule(coordinator -> {
      coordinator.operators().all().forEach(o -> running.merge(o.description(), 1, Integer::sum));
      for (StoreInfo store : image.liveStores()) {
        for (HotKind kind : HotKind.values()) {
          readHot(sink, coordinator.hot(), kind, store);
        }
      }
      return running;
    });
    running.forEach(
        (type, count) -> sink.put("pd_schedule_operators_running", Map.of(TYPE, type), count));
    for (String name : cluster.schedulers().names()) {
      sink.put("pd_scheduler_status", Map.of("kind", name, TYPE, "allow"), 1);
    }
  }

  private static void readProgress(Sink sink, long store, Progress progress) {
    Map<String, String> labels =
        Map.of("address", "", "store", store + "", "action", progress.action().label());
    sink.put("pd_cluster_progress", labels, progress.done());
    sink.put("pd_cluster_speed", labels, progress.mibPerSecond());
    sink.put("pd_cluster_eta", labels, progress.leftSeconds());
  }

  private static void readStatus(Sink sink, ClusterImage image) {
    long now = image.nowNanos();
    long maxDown = image.config().schedule().maxStoreDownTime().duration().toNanos();
    double lowSpaceRatio = image.config().schedule().lowSpaceRatio();
    Map<String, Predicate<StoreInfo>> filters =
        Map.ofEntries(
            Map.entry("store_up_count", s -> s.isUp() && !s.isDisconnected(now)),
            Map.entry(
                "store_disconnected_count",
                s -> s.isUp() && s.isDisconnected(now) && s.silentNanos(now) <= maxDown),
            Map.entry("store_down_count", s -> s.isUp() && s.silentNanos(now) > maxDown),
            Map.entry("store_unhealth_count", s -> s.isUp() && s.isUnhealthy(now)),
            Map.entry("store_offline_count", StoreInfo::isRemoving),
            Map.entry("store_tombstone_count", StoreInfo::isRemoved),
            Map.entry(
                "store_low_space_count",
                s -> s.isUp() && s.isLowSpace(lowSpaceRatio, image.regions().onStore(s.id()))),
            Map.entry("store_slow_count", s -> s.isUp() && s.isSlow()),
            Map.entry("store_preparing_count", StoreInfo::isPreparing),
            Map.entry(
                "store_serving_count",
                s -> s.isUp() && s.meta().getNodeState() == NodeState.Serving),
            Map.entry("store_removing_count", StoreInfo::isRemoving),
            Map.entry("store_removed_count", StoreInfo::isRemoved));
    filters.forEach(
        (type, filter) -> status(sink, type, image.storeList().stream().filter(filter).count()));
    long leaders = 0;
    long peers = 0;
    long capacity = 0;
    long used = 0;
    for (StoreInfo store : image.liveStores()) {
      leaders += image.regions().onStore(store.id()).leaderCount();
      peers += image.regions().onStore(store.id()).regionCount();
      capacity += store.stats().getCapacity();
      used += store.stats().getUsedSize();
    }
    status(sink, "leader_count", leaders);
    status(sink, "region_count", peers);
    status(sink, "storage_capacity", capacity);
    status(sink, "storage_size", used);
  }

  private static void status(Sink sink, String type, double value) {
    sink.put("pd_cluster_status", Map.of(TYPE, type), value);
  }

  private static void readRegions(Sink sink, ClusterImage image) {
    int replicas = image.config().replication().maxReplicas();
    List<StoreInfo> removing = image.liveStores().stream().filter(StoreInfo::isRemoving).toList();
    long[] counts = new long[6];
    image
        .regions()
        .tree()
        .forEach(
            new byte[0],
            region -> {
              count(removing, region, replicas, counts);
              return true;
            });
    String[] types = {
      "miss-peer-region-count",
      "extra-peer-region-count",
      "down-peer-region-count",
      "pending-peer-region-count",
      "offline-peer-region-count",
      "empty-region-count"
    };
    for (int i = 0; i < types.length; i++) {
      sink.put("pd_regions_status", Map.of(TYPE, types[i]), counts[i]);
    }
    // PD's alert rule uses this spelling, although PD itself does not export it.
    sink.put("pd_regions_status", Map.of(TYPE, "miss_peer_region_count"), counts[0]);
  }

  private static void count(
      List<StoreInfo> removing, RegionInfo region, int replicas, long[] counts) {
    counts[0] += region.peers().size() < replicas ? 1 : 0;
    counts[1] += region.peers().size() > replicas ? 1 : 0;
    counts[2] += region.downPeers().isEmpty() ? 0 : 1;
    counts[3] += region.pendingPeers().isEmpty() ? 0 : 1;
    boolean hasOfflinePeer =
        !removing.isEmpty()
            && removing.stream().anyMatch(store -> region.peerOnStore(store.id()) != null);
    counts[4] += hasOfflinePeer ? 1 : 0;
    counts[5] += region.sizeMib() <= 1 ? 1 : 0;
  }

  /** Exports numeric and boolean settings, labeled with the last part of their key. */
  private static void readConfig(Sink sink, PdConfig config) {
    for (String section : List.of("schedule", "replication")) {
      if (config.toMap().get(section) instanceof Map<?, ?> items) {
        items.forEach((name, value) -> {
          Map<String, String> labels = Map.of(TYPE, String.valueOf(name));
          switch (value) {
            case Number number -> sink.put("pd_config_status", labels, number.doubleValue());
            case String flag when flag.equals("true") -> sink.put("pd_config_status", labels, 1);
            case String flag when flag.equals("false") -> sink.put("pd_config_status", labels, 0);
            case null, default -> {}
          }
        });
      }
    }
  }

  private static void readStore(Sink sink, ClusterImage image, StoreInfo store) {
    StoreRegions regions = image.regions().onStore(store.id());
    var schedule = image.config().schedule();
    Map<String, Double> values = new TreeMap<>();
    values.put("leader_score", StoreScores.leaderScore(store, regions, schedule, 0));
    values.put("region_score", StoreScores.regionScore(store, regions, schedule, 0));
    values.put("leader_count", (double) regions.leaderCount());
    values.put("region_count", (double) regions.regionCount());
    values.put("leader_size", (double) regions.leaderSizeMib());
    values.put("region_size", (double) regions.regionSizeMib());
    values.put("learner_count", (double) regions.learners().size());
    values.put("store_available", (double) store.stats().getAvailable());
    values.put("store_used", (double) store.stats().getUsedSize());
    values.put("store_capacity", (double) store.stats().getCapacity());
    values.put("store_slow_score", (double) store.stats().getSlowScore());
    values.forEach(
        (type, value) -> sink.put("pd_scheduler_store_status", labels(store, type), value));
    Map.of(
            "add-peer", StoreLimits.perMinute(store, true, image),
            "remove-peer", StoreLimits.perMinute(store, false, image))
        .forEach((type, limit) ->
            sink.put(
                "pd_cluster_store_limit", Map.of("store", store.id() + "", TYPE, type), limit));
  }

  /** Exports the load of a store's hot peers, both in total and for leaders only. */
  private static void readHot(Sink sink, HotPeers hot, HotKind kind, StoreInfo store) {
    String rw = kind.name().toLowerCase(Locale.ROOT);
    List<HotPeer> peers = hot.onStore(kind, store.id());
    for (boolean leaders : new boolean[] {true, false}) {
      String suffix = leaders ? "_as_leader" : "_as_peer";
      Load load = hot.hotPeerLoad(kind, store.id(), leaders);
      long count = peers.stream().filter(peer -> !leaders || peer.leader()).count();
      String name = "pd_hotspot_status";
      sink.put(name, labels(store, "hot_" + rw + "_region" + suffix), count);
      sink.put(name, labels(store, "total_" + rw + "_bytes" + suffix), load.bytes());
      sink.put(name, labels(store, "total_" + rw + "_keys" + suffix), load.keys());
      sink.put(name, labels(store, "total_" + rw + "_query" + suffix), load.queries());
    }
  }

  private static Map<String, String> labels(StoreInfo store, String type) {
    return Map.of("address", store.meta().getAddress(), "store", store.id() + "", TYPE, type);
  }
}
