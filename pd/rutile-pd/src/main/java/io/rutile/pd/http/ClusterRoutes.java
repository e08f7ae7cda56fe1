package io.rutile.pd.http;

import com.google.common.collect.Lists;
import io.rutile.base.config.ReadableDuration;
import io.rutile.base.error.ErrorCategory;
import io.rutile.pd.cluster.Cluster;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.cluster.MinResolvedTs;
import io.rutile.pd.config.GoDuration;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.gc.GcBarrier;
import io.rutile.pd.gc.GcScope;
import io.rutile.pd.gc.GcStates;
import io.rutile.pd.keyspace.ConfigConflictException;
import io.rutile.pd.tso.TsoException;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.keyspacepb.KeyspaceState;
import io.rutile.rpc.access.Right;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Cluster-wide routes: status, timestamps, safe points and keyspaces. */
public final class ClusterRoutes {
  private static final String V1 = "/pd/api/v1";
  private static final String AFFINITY_GROUPS = "/pd/api/v2/affinity-groups";
  private static final String KEYSPACES = "/pd/api/v2/keyspaces";

  private final LeaderOnlyHandlers leaderOnly;

  public ClusterRoutes(LeaderOnlyHandlers leaderOnly) {
    this.leaderOnly = leaderOnly;
  }

  public void addTo(Router router) {
    router
        .get(V1 + "/cluster", leaderOnly.handler(ClusterRoutes::describe))
        .get(V1 + "/cluster/status", leaderOnly.handler(ClusterRoutes::status))
        .get(V1 + "/min-resolved-ts", leaderOnly.handler(ClusterRoutes::minResolvedTs))
        .get(V1 + "/min-resolved-ts/{id}", leaderOnly.handler(ClusterRoutes::storeMinResolvedTs))
        .allow(Right.CLIENT, V1 + "/min-resolved-ts", V1 + "/min-resolved-ts/{id}")
        .get(V1 + "/gc/safepoint", leaderOnly.scan(ClusterRoutes::safePoints))
        .delete(
            V1 + "/gc/safepoint/{service}",
            leaderOnly.handler(ClusterRoutes::deleteServiceSafePoint))
        .post(V1 + "/admin/reset-ts", leaderOnly.handler(ClusterRoutes::resetTs))
        .get(AFFINITY_GROUPS, _ -> HttpResponse.json(Map.of("affinity_groups", Map.of())))
        .post(AFFINITY_GROUPS, ClusterRoutes::rejectAffinityGroups)
        .post(KEYSPACES, leaderOnly.handler(ClusterRoutes::createKeyspace))
        .get(KEYSPACES, leaderOnly.scan(ClusterRoutes::listKeyspaces))
        .get(KEYSPACES + "/{name}", leaderOnly.handler(ClusterRoutes::keyspace))
        .get(KEYSPACES + "/id/{id}", leaderOnly.handler(ClusterRoutes::keyspaceById))
        .route(
            "PATCH",
            KEYSPACES + "/{name}/config",
            leaderOnly.handler(ClusterRoutes::patchKeyspaceConfig))
        .put(KEYSPACES + "/{name}/state", leaderOnly.handler(ClusterRoutes::keyspaceState));
  }

  /**
   * Rejects affinity groups explicitly, because TiDB treats a 404 as success. Deletion succeeds, so
   * that a table with affinity can be dropped.
   */
  private static HttpResponse rejectAffinityGroups(HttpRequest request) {
    if (request.query().containsKey("delete")) {
      return HttpResponse.json(Map.of());
    }
    throw new HttpException(400, "affinity groups are not supported");
  }

  /**
   * Returns the cluster metadata. It works before bootstrap, because TiDB Operator creates no store
   * until this request succeeds.
   */
  private static HttpResponse describe(LeaderSession session, HttpRequest request) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", Json.id(session.clusterId()));
    json.put("max_peer_count", session.config().current().replication().maxReplicas());
    return HttpResponse.json(json);
  }

  private static HttpResponse status(LeaderSession session, HttpRequest request) {
    Map<String, Object> json = new LinkedHashMap<>();
    if (session.isBootstrapped()) {
      long nanos = session.cluster().bootstrapNanos();
      json.put("raft_bootstrap_time", Units.time(nanos / 1_000_000));
    }
    json.put("is_initialized", session.isBootstrapped() && isInitialized(session.cluster()));
    json.put("replication_status", "");
    return HttpResponse.json(json);
  }

  /** Whether every known region is fully replicated. */
  private static boolean isInitialized(Cluster cluster) {
    var image = cluster.image();
    boolean[] fullyReplicated = {image.regions().size() > 0};
    int replicas = image.config().replication().maxReplicas();
    image
        .regions()
        .tree()
        .forEach(
            new byte[0],
            region -> {
              fullyReplicated[0] = region.voters().size() >= replicas;
              return fullyReplicated[0];
            });
    return fullyReplicated[0];
  }

  /**
   * Returns the minimum resolved ts of the cluster. If the {@code scope} parameter selects stores,
   * returns the minimum for them, along with each store's value.
   */
  private static HttpResponse minResolvedTs(LeaderSession session, HttpRequest request) {
    MinResolvedTs resolved = session.cluster().minResolvedTs();
    ClusterImage image = session.cluster().image();
    String scope = request.queryParameter("scope", "");
    if (scope.isEmpty()) {
      return HttpResponse.json(minResolved(session, resolved.clusterMinimum()));
    }
    boolean all = scope.equals("cluster");
    List<Long> ids =
        all
            ? image.storeList().stream().map(StoreInfo::id).toList()
            : Arrays.stream(scope.split(",")).map(ClusterRoutes::parse).toList();
    long lowest = all ? resolved.clusterMinimum() : MinResolvedTs.UNBOUNDED;
    Map<String, Object> stores = new LinkedHashMap<>();
    for (Map.Entry<Long, Long> store : resolved.ofStores(ids, image).entrySet()) {
      long ts = store.getValue();
      stores.put(String.valueOf(store.getKey()), unsigned(ts));
      lowest = !all && Long.compareUnsigned(ts, lowest) < 0 ? ts : lowest;
    }
    Map<String, Object> json = minResolved(session, lowest);
    json.put("stores_min_resolved_ts", stores);
    return HttpResponse.json(json);
  }

  private static BigInteger unsigned(long ts) {
    return new BigInteger(Long.toUnsignedString(ts));
  }

  private static long parse(String id) {
    try {
      return Long.parseLong(id);
    } catch (NumberFormatException e) {
      throw new HttpException(
          400, "scope must be cluster or a list of store IDs, but contains " + id);
    }
  }

  private static Map<String, Object> minResolved(LeaderSession session, long ts) {
    ReadableDuration interval =
        session.config().current().pdServer().minResolvedTsPersistenceInterval();
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("is_real_time", !interval.duration().isZero());
    json.put("min_resolved_ts", unsigned(ts));
    json.put("persist_interval", GoDuration.text(interval.duration()));
    return json;
  }

  private static HttpResponse storeMinResolvedTs(LeaderSession session, HttpRequest request) {
    long id = request.longPathParameter("id");
    session.cluster().store(id); // Throws if the store is unknown.
    Map<Long, Long> found =
        session.cluster().minResolvedTs().ofStores(List.of(id), session.cluster().image());
    return HttpResponse.json(minResolved(session, found.getOrDefault(id, MinResolvedTs.UNBOUNDED)));
  }

  private static HttpResponse safePoints(LeaderSession session, HttpRequest request) {
    GcScope unified = GcScope.of(GcScope.UNIFIED);
    long lowest = session.gc().txnSafePoint(unified);
    List<GcBarrier> barriers = new ArrayList<>(session.gc().barriers(unified));
    barriers.addAll(session.gc().globalBarriers());
    barriers.add(new GcBarrier(GcStates.GC_WORKER, lowest, Long.MAX_VALUE));
    List<Object> services = new ArrayList<>();
    for (GcBarrier barrier : barriers) {
      Map<String, Object> service = new LinkedHashMap<>();
      service.put("service_id", barrier.id());
      service.put("expired_at", barrier.expiresAtSeconds());
      service.put("safe_point", barrier.ts());
      services.add(service);
      lowest = Math.min(lowest, barrier.ts());
    }
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("service_gc_safe_points", services);
    json.put("min_service_gc_safe_point", lowest);
    json.put("gc_safe_point", session.gc().gcSafePoint(unified));
    return Json.streamed(json);
  }

  private static HttpResponse deleteServiceSafePoint(LeaderSession session, HttpRequest request) {
    String service = request.pathParameter("service");
    if (session.gc().deleteBarrier(GcScope.UNIFIED, service) == null) {
      session.gc().deleteGlobalBarrier(service);
    }
    return HttpResponse.json("Delete service GC safepoint successfully.");
  }

  /**
   * Resets the TSO. With {@code force-use-larger}, which BR sets, the TSO may jump forward by any
   * amount, and a timestamp at or below the current TSO is not an error.
   */
  private static HttpResponse resetTs(LeaderSession session, HttpRequest request) {
    Map<String, Object> body = Body.object(request);
    long ts = Body.number(body, "tso");
    boolean force = "true".equals(String.valueOf(body.get("force-use-larger")));
    long gap =
        force ? Long.MAX_VALUE : session.config().current().pdServer().maxGapResetTs().toMillis();
    try {
      session.oracle().reset(ts, gap);
    } catch (TsoException e) {
      if (e.category() != ErrorCategory.CALLER) {
        throw e;
      }
      if (!force) {
        return HttpResponse.json(403, String.valueOf(e.getMessage()));
      }
    }
    return HttpResponse.json("Reset ts successfully.");
  }

  private static HttpResponse createKeyspace(LeaderSession session, HttpRequest request) {
    Map<String, Object> body = Body.object(request);
    Map<String, String> config = new LinkedHashMap<>();
    if (body.get("config") instanceof Map<?, ?> requested) {
      requested.forEach((key, value) -> config.put(String.valueOf(key), String.valueOf(value)));
    }
    return HttpResponse.json(
        Json.keyspace(session.createKeyspace(Body.text(body, "name"), config)));
  }

  private static HttpResponse listKeyspaces(LeaderSession session, HttpRequest request) {
    int limit = (int) request.longQueryParameter("limit", 100);
    int start = (int) request.longQueryParameter("page_token", 0);
    List<KeyspaceMeta> page = session.keyspaces().list(start, limit + 1);
    Map<String, Object> json = new LinkedHashMap<>();
    json.put(
        "keyspaces",
        Lists.transform(page.subList(0, Math.min(limit, page.size())), Json::keyspace));
    json.put("next_page_token", page.size() > limit ? String.valueOf(page.getLast().getId()) : "");
    return Json.streamed(json);
  }

  private static HttpResponse keyspace(LeaderSession session, HttpRequest request) {
    return HttpResponse.json(
        Json.keyspace(session.keyspaces().load(request.pathParameter("name"))));
  }

  private static HttpResponse keyspaceById(LeaderSession session, HttpRequest request) {
    return HttpResponse.json(
        Json.keyspace(session.keyspaces().load((int) request.longPathParameter("id"))));
  }

  private static HttpResponse patchKeyspaceConfig(LeaderSession session, HttpRequest request) {
    Map<String, Object> body = Body.object(request);
    if (!(body.get("config") instanceof Map<?, ?> changes)) {
      throw new HttpException(400, "config is missing");
    }
    Map<?, ?> expected =
        body.get("preconditions") instanceof Map<?, ?> requested ? requested : Map.of();
    try {
      return HttpResponse.json(
          Json.keyspace(
              session
                  .gc()
                  .changeKeyspaceConfig(
                      request.pathParameter("name"), items(changes), items(expected))));
    } catch (ConfigConflictException e) {
      throw new HttpException(409, String.valueOf(e.getMessage()));
    }
  }

  private static Map<String, @Nullable String> items(Map<?, ?> json) {
    Map<String, @Nullable String> items = new LinkedHashMap<>();
    json.forEach((key, value) ->
        items.put(String.valueOf(key), value == null ? null : String.valueOf(value)));
    return items;
  }

  private static HttpResponse keyspaceState(LeaderSession session, HttpRequest request) {
    String text = Body.text(Body.object(request), "state").toUpperCase(Locale.ROOT);
    KeyspaceState state;
    try {
      state = KeyspaceState.valueOf(text);
    } catch (IllegalArgumentException e) {
      throw new HttpException(400, "unknown keyspace state " + text);
    }
    KeyspaceMeta keyspace = session.keyspaces().load(request.pathParameter("name"));
    return HttpResponse.json(
        Json.keyspace(session.keyspaces().changeState(keyspace.getId(), state)));
  }
}
