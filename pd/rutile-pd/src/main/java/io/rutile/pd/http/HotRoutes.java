package io.rutile.pd.http;

import com.google.common.collect.Lists;
import io.rutile.base.bytes.Bytes;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.hot.Dimension;
import io.rutile.pd.schedule.hot.HotBucket;
import io.rutile.pd.schedule.hot.HotKind;
import io.rutile.pd.schedule.hot.HotPeer;
import io.rutile.pd.schedule.hot.HotPeers;
import io.rutile.pd.schedule.hot.Load;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Routes for hot peers, hot buckets and store load. */
public final class HotRoutes {
  private static final String HOTSPOT = "/pd/api/v1/hotspot";

  private final LeaderOnlyHandlers leaderOnly;

  public HotRoutes(LeaderOnlyHandlers leaderOnly) {
    this.leaderOnly = leaderOnly;
  }

  public void addTo(Router router) {
    router
        .get(
            HOTSPOT + "/regions/read",
            leaderOnly.scan((session, request) -> regions(session, request, HotKind.READ)))
        .get(
            HOTSPOT + "/regions/write",
            leaderOnly.scan((session, request) -> regions(session, request, HotKind.WRITE)))
        .get(HOTSPOT + "/buckets", leaderOnly.scan(HotRoutes::buckets))
        .get(HOTSPOT + "/stores", leaderOnly.handler(HotRoutes::stores));
  }

  private static HttpResponse regions(LeaderSession session, HttpRequest request, HotKind kind) {
    List<String> storeIds = request.query().getOrDefault("store_id", List.of());
    var cluster = session.cluster();
    Map<String, Object> json =
        cluster.schedule(coordinator -> {
          Map<String, Object> result = new LinkedHashMap<>();
          Map<String, Object> asPeer = new LinkedHashMap<>();
          Map<String, Object> asLeader = new LinkedHashMap<>();
          for (StoreInfo store : cluster.image().liveStores()) {
            String id = String.valueOf(store.id());
            if (storeIds.isEmpty() || storeIds.contains(id)) {
              asPeer.put(id, storeStats(coordinator.hot(), kind, store.id(), false));
              asLeader.put(id, storeStats(coordinator.hot(), kind, store.id(), true));
            }
          }
          result.put("as_peer", asPeer);
          result.put("as_leader", asLeader);
          return result;
        });
    return Json.streamed(json);
  }

  private static Map<String, Object> storeStats(
      HotPeers hot, HotKind kind, long storeId, boolean leadersOnly) {
    Load store = hot.reportedLoad(kind, storeId);
    Load total = hot.hotPeerLoad(kind, storeId, leadersOnly);
    List<HotPeer> peers =
        hot.onStore(kind, storeId).stream().filter(peer -> !leadersOnly || peer.leader()).toList();
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("store_bytes", Json.number(store.bytes()));
    json.put("store_keys", Json.number(store.keys()));
    json.put("store_query", Json.number(store.queries()));
    json.put("total_flow_bytes", Json.number(total.bytes()));
    json.put("total_flow_keys", Json.number(total.keys()));
    json.put("total_flow_query", Json.number(total.queries()));
    json.put("regions_count", peers.size());
    json.put("statistics", Lists.transform(peers, HotRoutes::peer));
    return json;
  }

  private static Map<String, Object> peer(HotPeer peer) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("store_id", peer.storeId());
    json.put("region_id", peer.regionId());
    json.put("is_leader", peer.leader());
    json.put("is_learner", peer.learner());
    json.put("hot_degree", peer.degree());
    json.put("flow_bytes", Json.number(peer.load().bytes()));
    json.put("flow_keys", Json.number(peer.load().keys()));
    json.put("flow_query", Json.number(peer.load().queries()));
    return json;
  }

  private static HttpResponse buckets(LeaderSession session, HttpRequest request) {
    List<Long> regions =
        request.query().getOrDefault("region_id", List.of()).stream()
            .map(HotRoutes::regionId)
            .toList();
    var cluster = session.cluster();
    long degree = cluster.image().config().schedule().hotRegionCacheHitsThreshold();
    Map<String, Object> json = new LinkedHashMap<>();
    cluster
        .schedule(coordinator -> coordinator.hotBuckets().withMinDegree(degree, regions))
        .forEach((region, hot) ->
            json.put(String.valueOf(region), Lists.transform(hot, HotRoutes::bucket)));
    return Json.streamed(json);
  }

  /** As in TiKV's PD, an invalid ID is treated as a nonexistent region. */
  private static long regionId(String text) {
    try {
      return Long.parseUnsignedLong(text);
    } catch (NumberFormatException e) {
      return 0;
    }
  }

  private static Map<String, Object> bucket(HotBucket bucket) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("start_key", Bytes.hex(bucket.startKey()));
    json.put("end_key", Bytes.hex(bucket.endKey()));
    json.put("hot_degree", bucket.degree());
    json.put("read_bytes", bucket.readBytes());
    json.put("read_keys", bucket.readKeys());
    json.put("write_bytes", bucket.writeBytes());
    json.put("write_keys", bucket.writeKeys());
    return json;
  }

  private static HttpResponse stores(LeaderSession session, HttpRequest request) {
    var cluster = session.cluster();
    Map<String, Object> json =
        cluster.schedule(coordinator -> {
          Map<String, Object> rates = new LinkedHashMap<>();
          for (Dimension dimension : Dimension.values()) {
            String name = dimension.rateName();
            rates.put(
                name + "-write-rate", rates(session, coordinator.hot(), HotKind.WRITE, dimension));
            rates.put(
                name + "-read-rate", rates(session, coordinator.hot(), HotKind.READ, dimension));
          }
          return rates;
        });
    return HttpResponse.json(json);
  }

  private static Map<String, Object> rates(
      LeaderSession session, HotPeers hot, HotKind kind, Dimension dimension) {
    Map<String, Object> rates = new LinkedHashMap<>();
    for (StoreInfo store : session.cluster().image().liveStores()) {
      rates.put(
          String.valueOf(store.id()),
          Json.number(hot.reportedLoad(kind, store.id()).of(dimension)));
    }
    return rates;
  }
}
