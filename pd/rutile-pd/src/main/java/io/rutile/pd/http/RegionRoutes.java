package io.rutile.pd.http;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreRegions;
import io.rutile.pd.keyspace.KeyspaceBoundaries;
import io.rutile.pd.schedule.hot.Load;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Routes that look up and list regions. */
public final class RegionRoutes {
  private static final String V1 = "/pd/api/v1";
  private static final String BY_KEY = V1 + "/region/key";
  private static final int TOP_LIMIT = 16;
  private static final int SCAN_LIMIT = 16;

  /** The default bucket width of a histogram, in multiples of its minimum width. */
  private static final long DEFAULT_BOUND = 10;

  private final LeaderOnlyHandlers leaderOnly;

  public RegionRoutes(LeaderOnlyHandlers leaderOnly) {
    this.leaderOnly = leaderOnly;
  }

  public void addTo(Router router) {
    router
        .get(V1 + "/regions", leaderOnly.scan(RegionRoutes::all))
        .get(V1 + "/regions/count", leaderOnly.handler(RegionRoutes::count))
        .get(V1 + "/regions/key", leaderOnly.scan(RegionRoutes::scan))
        .get(V1 + "/regions/store/{id}", leaderOnly.scan(RegionRoutes::storeRegions))
        .get(V1 + "/regions/sibling/{id}", leaderOnly.handler(RegionRoutes::siblings))
        .get(V1 + "/region/id/{id}", leaderOnly.handler(RegionRoutes::byId))
        .get(BY_KEY, leaderOnly.handler(RegionRoutes::byKey)) // the key is empty, or only slashes
        .get(BY_KEY + "/{key...}", leaderOnly.handler(RegionRoutes::byKey))
        .get(V1 + "/stats/region", leaderOnly.scan(RegionRoutes::statistics));
    addTopRoute(
        router, "writeflow", Comparator.comparingLong(region -> region.flow().bytesWritten()));
    addTopRoute(router, "readflow", Comparator.comparingLong(region -> region.flow().bytesRead()));
    addTopRoute(router, "size", Comparator.comparingLong(RegionInfo::sizeMib));
    addTopRoute(router, "keys", Comparator.comparingLong(region -> region.flow().keys()));
    addTopRoute(router, "confver", Comparator.comparingLong(region -> region.epoch().getConfVer()));
    addTopRoute(router, "version", Comparator.comparingLong(region -> region.epoch().getVersion()));
    addTopRoute(router, "cpu", Comparator.comparingLong(region -> region.flow().cpuPercent()));
    addTopRoute(
        router,
        "readquery",
        Comparator.comparingLong(region -> Load.readQueries(region.flow().queries())));
    addTopRoute(
        router,
        "writequery",
        Comparator.comparingLong(region -> Load.writeQueries(region.flow().queries())));
    router
        .get(V1 + "/regions/range-holes", leaderOnly.scan(RegionRoutes::holes))
        .get(V1 + "/regions/keyspace/id/{id}", leaderOnly.scan(RegionRoutes::keyspaceRegions))
        .get(V1 + "/regions/check/hist-size", leaderOnly.scan(RegionRoutes::sizes))
        .get(V1 + "/regions/check/hist-keys", leaderOnly.scan(RegionRoutes::keyCounts));
    addCheckRoute(router, "miss-peer");
    addCheckRoute(router, "extra-peer");
    addCheckRoute(router, "down-peer");
    addCheckRoute(router, "pending-peer");
    addCheckRoute(router, "learner-peer");
    addCheckRoute(router, "empty-region");
    addCheckRoute(router, "offline-peer");
    addCheckRoute(router, "oversized-region");
    addCheckRoute(router, "undersized-region");
  }

  private static RegionImage regions(LeaderSession session) {
    return session.cluster().image().regions();
  }

  private static HttpResponse all(LeaderSession session, HttpRequest request) {
    return Json.regions(regions(session).tree().scan(new byte[0], new byte[0], 0));
  }

  private static HttpResponse count(LeaderSession session, HttpRequest request) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("count", regions(session).size());
    return HttpResponse.json(json);
  }

  private static byte[] key(HttpRequest request, byte[] raw) {
    return "hex".equals(request.queryParameter("format", ""))
        ? hexKey(new String(raw, StandardCharsets.UTF_8))
        : raw;
  }

  private static int limit(HttpRequest request, int defaultLimit) {
    return Math.clamp(request.longQueryParameter("limit", defaultLimit), -1, Integer.MAX_VALUE);
  }

  private static HttpResponse scan(LeaderSession session, HttpRequest request) {
    byte[] start = key(request, request.queryBytes("key"));
    byte[] end = key(request, request.queryBytes("end_key"));
    int limit = limit(request, SCAN_LIMIT);
    return Json.regions(regions(session).tree().scan(start, end, limit));
  }

  private static HttpResponse storeRegions(LeaderSession session, HttpRequest request) {
    RegionImage image = regions(session);
    StoreRegions storeRegions = image.onStore(request.longPathParameter("id"));
    List<RegionInfo> found = new ArrayList<>();
    for (var ids :
        List.of(storeRegions.leaders(), storeRegions.followers(), storeRegions.learners())) {
      ids.forEach((id, mark) -> {
        RegionInfo region = image.region(id);
        if (region != null) {
          found.add(region);
        }
      });
    }
    found.sort(Comparator.comparingLong(RegionInfo::id));
    return Json.regions(found);
  }

  private static HttpResponse siblings(LeaderSession session, HttpRequest request) {
    RegionImage image = regions(session);
    RegionInfo region = image.region(request.longPathParameter("id"));
    if (region == null) {
      throw new HttpException(404, "region not found");
    }
    List<RegionInfo> found = new ArrayList<>();
    RegionInfo before = image.tree().before(region);
    RegionInfo after = image.tree().after(region);
    if (before != null) {
      found.add(before);
    }
    if (after != null) {
      found.add(after);
    }
    return Json.regions(found);
  }

  private static HttpResponse byId(LeaderSession session, HttpRequest request) {
    return toResponse(regions(session).region(request.longPathParameter("id")));
  }

  private static HttpResponse byKey(LeaderSession session, HttpRequest request) {
    return toResponse(regions(session).find(key(request, request.pathBytesAfter(BY_KEY))));
  }

  private static HttpResponse toResponse(@Nullable RegionInfo region) {
    return region == null
        ? HttpResponse.bytes(
            200, "application/json; charset=utf-8", "null\n".getBytes(StandardCharsets.US_ASCII))
        : HttpResponse.json(Json.region(region));
  }

  private void addTopRoute(Router router, String name, Comparator<RegionInfo> order) {
    router.get(
        V1 + "/regions/" + name,
        leaderOnly.scan((session, request) -> {
          int limit = limit(request, TOP_LIMIT);
          List<RegionInfo> found =
              regions(session).tree().scan(new byte[0], new byte[0], 0).stream()
                  .sorted(order.reversed())
                  .limit(Math.max(0, limit))
                  .toList();
          return Json.regions(found);
        }));
  }

  private void addCheckRoute(Router router, String name) {
    router.get(
        V1 + "/regions/check/" + name,
        leaderOnly.scan((session, request) -> {
          ClusterImage image = session.cluster().image();
          List<RegionInfo> found = new ArrayList<>();
          for (RegionInfo region : image.regions().tree().scan(new byte[0], new byte[0], 0)) {
            if (matches(name, region, image)) {
              found.add(region);
            }
          }
          return Json.regions(found);
        }));
  }

  private static boolean matches(String name, RegionInfo region, ClusterImage image) {
    int replicas = image.config().replication().maxReplicas();
    return switch (name) {
      case "miss-peer" -> region.peers().size() < replicas;
      case "extra-peer" -> region.peers().size() > replicas;
      case "down-peer" -> !region.downPeers().isEmpty();
      case "pending-peer" -> !region.pendingPeers().isEmpty();
      case "learner-peer" -> !region.learners().isEmpty();
      case "empty-region" -> region.sizeMib() <= 1;
      case "offline-peer" -> hasOfflinePeer(region, image);
      case "oversized-region" ->
          image.regionSizes(region).isOversized(region.sizeMib() << 20, region.flow().keys());
      case "undersized-region" ->
          region.sizeMib() <= image.config().schedule().maxMergeRegionSize()
              && region.flow().keys() <= image.config().schedule().effectiveMaxMergeRegionKeys();
      default -> throw new IllegalArgumentException(name);
    };
  }

  private static boolean hasOfflinePeer(RegionInfo region, ClusterImage image) {
    return region.peers().stream()
        .map(peer -> image.store(peer.getStoreId()))
        .anyMatch(store -> store == null || !store.isUp());
  }

  /** A histogram of region sizes, in MiB. */
  private static HttpResponse sizes(LeaderSession session, HttpRequest request) {
    return histogram(session, request, 1, RegionInfo::sizeMib);
  }

  private static HttpResponse keyCounts(LeaderSession session, HttpRequest request) {
    return histogram(session, request, 1_000, region -> region.flow().keys());
  }

  private static HttpResponse histogram(
      LeaderSession session,
      HttpRequest request,
      long minWidth,
      ToLongFunction<RegionInfo> measure) {
    long step = Math.max(minWidth, request.longQueryParameter("bound", DEFAULT_BOUND * minWidth));
    TreeMap<Long, Integer> counts = new TreeMap<>();
    for (RegionInfo region : regions(session).tree().scan(new byte[0], new byte[0], 0)) {
      counts.merge(measure.applyAsLong(region) / step, 1, Integer::sum);
    }
    List<Object> buckets = new ArrayList<>();
    counts
        .descendingMap()
        .forEach((bucket, count) -> {
          Map<String, Object> json = new LinkedHashMap<>();
          json.put("start", bucket * step);
          json.put("end", (bucket + 1) * step - 1);
          json.put("count", count);
          buckets.add(json);
        });
    return HttpResponse.json(buckets);
  }

  /** The regions that overlap a keyspace. */
  private static HttpResponse keyspaceRegions(LeaderSession session, HttpRequest request) {
    int id = (int) request.longPathParameter("id");
    session.keyspaces().load(id); // Throws if the keyspace is unknown.
    int limit = limit(request, SCAN_LIMIT);
    Map<Long, RegionInfo> found = new LinkedHashMap<>();
    for (KeyRange range : KeyspaceBoundaries.rule(id).ranges()) {
      int remaining = limit - found.size();
      if (remaining > 0) {
        regions(session)
            .tree()
            .scan(range.start(), range.end(), remaining)
            .forEach(region -> found.put(region.id(), region));
      }
    }
    return Json.regions(List.copyOf(found.values()));
  }

  /** Ranges that no region covers. */
  private static HttpResponse holes(LeaderSession session, HttpRequest request) {
    List<List<String>> holes = new ArrayList<>();
    byte[][] end = {new byte[0]};
    boolean[] bounded = {false};
    regions(session)
        .tree()
        .forEach(
            new byte[0],
            region -> {
              if (Bytes.compare(end[0], region.startKey()) != 0) {
                holes.add(List.of(Bytes.hex(end[0]), Bytes.hex(region.startKey())));
              }
              end[0] = region.endKey();
              bounded[0] = region.endKey().length > 0;
              return true;
            });
    if (bounded[0]) {
      holes.add(List.of(Bytes.hex(end[0]), ""));
    }
    return Json.streamed(holes);
  }

  static byte[] hexKey(String text) {
    try {
      return HexFormat.of().parseHex(text);
    } catch (IllegalArgumentException e) {
      throw new HttpException(400, "key is not hexadecimal: " + text);
    }
  }

  private static HttpResponse statistics(LeaderSession session, HttpRequest request) {
    byte[] start = key(request, request.queryBytes("start_key"));
    byte[] end = key(request, request.queryBytes("end_key"));
    List<RegionInfo> found = regions(session).tree().scan(start, end, 0);
    if (request.query().containsKey("count")) {
      return HttpResponse.json(RegionStatistics.countOf(found));
    }
    if (!request.query().containsKey("use_hot")) {
      return HttpResponse.json(RegionStatistics.of(found));
    }
    String engine = request.queryParameter("engine", "");
    List<StoreInfo> stores = session.cluster().image().storeList();
    return HttpResponse.json(
        session
            .cluster()
            .schedule(coordinator ->
                RegionStatistics.withTraffic(found, stores, engine, coordinator.hot())));
  }
}
