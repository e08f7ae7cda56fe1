package io.rutile.pd.http;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.hot.HotKind;
import io.rutile.pd.schedule.hot.HotPeer;
import io.rutile.pd.schedule.hot.HotPeers;
import io.rutile.pd.schedule.hot.Load;
import io.rutile.proto.metapb.Peer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Statistics of a set of regions, in total and by store. Sizes are in MiB, traffic per second. */
final class RegionStatistics {
  /** Count, size and keys by store. */
  private static final class ByStore {
    private final Map<Long, Long> counts = new TreeMap<>();
    private final Map<Long, Long> sizes = new TreeMap<>();
    private final Map<Long, Long> keys = new TreeMap<>();

    private void add(long store, RegionInfo region) {
      counts.merge(store, 1L, Long::sum);
      sizes.merge(store, region.sizeMib(), Long::sum);
      keys.merge(store, region.flow().keys(), Long::sum);
    }

    private void addEmptyStore(long store) {
      List.of(counts, sizes, keys).forEach(totals -> totals.putIfAbsent(store, 0L));
    }

    private void addTo(Map<String, Object> json, String role) {
      json.put("store_" + role + "_count", counts);
      json.put("store_" + role + "_size", sizes);
      json.put("store_" + role + "_keys", keys);
    }
  }

  /** The load of hot peers, by store. */
  private static final class Traffic {
    private final Map<Long, Load> loads = new TreeMap<>();

    private void add(long store, Load load) {
      loads.merge(store, load, Load::plus);
    }

    private void addTo(Map<String, Object> json, String role) {
      Map<Long, Long> bytes = new TreeMap<>();
      Map<Long, Long> keys = new TreeMap<>();
      Map<Long, Long> queries = new TreeMap<>();
      loads.forEach((store, load) -> {
        bytes.put(store, (long) load.bytes());
        keys.put(store, (long) load.keys());
        queries.put(store, (long) load.queries());
      });
      json.put("store_" + role + "_bytes", bytes);
      json.put("store_" + role + "_keys", keys);
      json.put("store_" + role + "_query", queries);
    }
  }

  private final ByStore leaders = new ByStore();
  private final ByStore peers = new ByStore();
  private int count;
  private int empty;
  private long size;
  private long userSize;
  private long columnarSize;
  private long keys;

  private void add(RegionInfo region, @Nullable Map<Long, String> engines) {
    count++;
    empty += region.sizeMib() <= 1 ? 1 : 0;
    size += region.sizeMib();
    userSize += region.flow().kvSizeMib();
    columnarSize += region.flow().columnarKvSizeMib();
    keys += region.flow().keys();
    long leader = region.leaderStoreId();
    if (leader != 0 && (engines == null || engines.containsKey(leader))) {
      leaders.add(leader, region);
    }
    for (Peer peer : region.peers()) {
      if (engines == null || engines.containsKey(peer.getStoreId())) {
        peers.add(peer.getStoreId(), region);
      }
    }
  }

  private Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("count", count);
    json.put("empty_count", empty);
    json.put("storage_size", size);
    json.put("user_storage_size", userSize);
    json.put("user_columnar_storage_size", columnarSize);
    json.put("storage_keys", keys);
    leaders.addTo(json, "leader");
    peers.addTo(json, "peer");
    return json;
  }

  static Map<String, Object> of(List<RegionInfo> regions) {
    RegionStatistics statistics = new RegionStatistics();
    regions.forEach(region -> statistics.add(region, null));
    return statistics.toJson();
  }

  static Map<String, Object> countOf(List<RegionInfo> regions) {
    RegionStatistics statistics = new RegionStatistics();
    statistics.count = regions.size();
    return statistics.toJson();
  }

  /**
   * Returns the statistics including the traffic of hot peers on the engine's stores. Stores
   * without hot peers are listed too.
   *
   * @param engine {@code tikv}, {@code tiflash}, or anything else for all stores
   */
  static Map<String, Object> withTraffic(
      List<RegionInfo> regions, List<StoreInfo> stores, String engine, HotPeers hot) {
    Map<Long, String> engines = new TreeMap<>();
    for (StoreInfo store : stores) {
      String storeEngine = store.isTiFlash() ? "tiflash" : "tikv";
      if (engine.equals(storeEngine) || !(engine.equals("tikv") || engine.equals("tiflash"))) {
        engines.put(store.id(), storeEngine);
      }
    }
    RegionStatistics statistics = new RegionStatistics();
    Traffic written = new Traffic();
    Traffic readByLeaders = new Traffic();
    Traffic readByPeers = new Traffic();
    for (long store : engines.keySet()) {
      statistics.leaders.addEmptyStore(store);
      statistics.peers.addEmptyStore(store);
      List.of(written, readByLeaders, readByPeers)
          .forEach(traffic -> traffic.add(store, Load.NONE));
    }
    for (RegionInfo region : regions) {
      statistics.add(region, engines);
      for (Peer peer : region.peers()) {
        long store = peer.getStoreId();
        if (engines.containsKey(store)) {
          Load reads = load(hot.peer(HotKind.READ, store, region.id()));
          readByPeers.add(store, reads);
          readByLeaders.add(store, store == region.leaderStoreId() ? reads : Load.NONE);
          written.add(store, load(hot.peer(HotKind.WRITE, store, region.id())));
        }
      }
    }
    Map<String, Object> json = statistics.toJson();
    written.addTo(json, "write");
    readByLeaders.addTo(json, "leader_read");
    readByPeers.addTo(json, "peer_read");
    json.put("store_engine", engines);
    return json;
  }

  private static Load load(@Nullable HotPeer peer) {
    return peer == null ? Load.NONE : peer.load();
  }
}
