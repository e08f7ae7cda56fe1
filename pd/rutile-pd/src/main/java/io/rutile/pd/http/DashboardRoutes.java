package io.rutile.pd.http;

import io.rutile.base.clock.Clock;
import io.rutile.base.config.ConfigItem;
import io.rutile.base.log.Logging;
import io.rutile.base.release.Build;
import io.rutile.base.release.ReleaseVersion;
import io.rutile.dashboard.DashboardFiles;
import io.rutile.dashboard.SettingsPage;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.config.ConfigStore;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.config.PdFile;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.heat.Traffic;
import io.rutile.pd.member.LeaderCycle;
import io.rutile.rpc.diagnostics.LogPage;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.json.JsonMapper;

/**
 * The dashboard, and the JSON endpoints that it needs beyond PD's API. Every member serves it, and
 * forwards to the leader where necessary.
 */
public final class DashboardRoutes {
  private static final String API = DashboardFiles.ROOT + "/api";

  /** An upper bound on the requested range, longer than the history's retention. */
  private static final long MAX_MINUTES = TimeUnit.DAYS.toMinutes(7);

  private final LeaderCycle cycle;
  private final LeaderOnlyHandlers leaderOnly;
  private final Clock clock;
  private final ServerPages servers;
  private final String member;

  /** {@code servers} proxies to stores and other members; {@code member} is this member's name. */
  public DashboardRoutes(
      LeaderCycle cycle,
      LeaderOnlyHandlers leaderOnly,
      Clock clock,
      ServerPages servers,
      String member) {
    this.cycle = cycle;
    this.leaderOnly = leaderOnly;
    this.clock = clock;
    this.servers = servers;
    this.member = member;
  }

  public void addTo(Router router) {
    Map<String, String> links = new LinkedHashMap<>();
    links.put("/metrics", "Prometheus metrics");
    links.put("/pd/api/v1/health", "PD member health");
    links.put("/pd/api/v1/stores", "Stores (JSON)");
    DashboardFiles.addTo(router, links);
    router
        .get(API + "/about", this::about)
        .get(API + "/health", leaderOnly.handler(DashboardRoutes::health))
        .get(API + "/heat", leaderOnly.scan(this::heat))
        .get(API + "/settings", leaderOnly.handler(DashboardRoutes::settings))
        // A method reference would load Logback even in programs with another logging backend.
        .get(API + "/logs", new LogPage(() -> Logging.file()))
        .get(API + "/stores/{id}/{page}", leaderOnly.handler(servers::proxyToStore))
        .get(API + "/members/{name}/{page}", servers::proxyToMember);
  }

  /** Identifies this member. */
  private HttpResponse about(HttpRequest request) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("kind", "pd");
    json.put("name", member);
    json.put("cluster_id", String.valueOf(cycle.clusterId()));
    json.put("version", "v" + ReleaseVersion.CURRENT);
    json.put("release", Build.DESCRIPTION);
    return HttpResponse.json(json);
  }

  /** Returns the heat map for a query such as {@code ?kind=written_bytes&minutes=60}. */
  private HttpResponse heat(LeaderSession session, HttpRequest request) {
    String label = request.queryParameter("kind", Traffic.WRITTEN_BYTES.label());
    Traffic kind =
        Arrays.stream(Traffic.values())
            .filter(traffic -> traffic.label().equals(label))
            .findAny()
            .orElseThrow(() -> new HttpException(400, "kind: unknown traffic type " + label));
    long minutes = Math.clamp(request.longQueryParameter("minutes", 60), 1, MAX_MINUTES);
    long since = clock.wallMillis() - TimeUnit.MINUTES.toMillis(minutes);
    // Not pretty-printed, because it has many numbers.
    return HttpResponse.bytes(
        200,
        "application/json; charset=utf-8",
        JsonMapper.shared().writeValueAsBytes(session.cluster().heat().map(kind, since).toJson()));
  }

  /** The cluster-wide settings. All but the TSO's can change at runtime. */
  private static HttpResponse settings(LeaderSession session, HttpRequest request) {
    List<ConfigItem> items =
        PdFile.mapper().items().stream()
            .map(item ->
                new ConfigItem(
                    item.key(),
                    item.about(),
                    item.allowed(),
                    item.defaultValue(),
                    ConfigStore.isOnline(item.key())))
            .toList();
    return SettingsPage.of(items, byKey(session.config().current()), byKey(PdConfig.DEFAULT));
  }

  private static Map<String, Object> byKey(PdConfig config) {
    Map<String, Object> values = new HashMap<>();
    flatten("", config.toMap(), values);
    return values;
  }

  /** Adds a section's items at every depth. An item may itself be a map, so maps are added too. */
  private static void flatten(String prefix, Map<?, ?> section, Map<String, Object> values) {
    section.forEach((key, value) -> {
      values.put(prefix + key, value);
      if (value instanceof Map<?, ?> nested) {
        flatten(prefix + key + ".", nested, values);
      }
    });
  }

  /** Counts all regions, and those with each kind of problem. */
  private static HttpResponse health(LeaderSession session, HttpRequest request) {
    ClusterImage image = session.cluster().image();
    int replicas = image.config().replication().maxReplicas();
    int[] counts = new int[5];
    image
        .regions()
        .tree()
        .forEach(
            new byte[0],
            region -> {
              count(region, replicas, counts);
              return true;
            });
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("replicas", replicas);
    json.put("regions", counts[0]);
    json.put("without_leader", counts[1]);
    json.put("miss_peer", counts[2]);
    json.put("down_peer", counts[3]);
    json.put("pending_peer", counts[4]);
    return HttpResponse.json(json);
  }

  private static void count(RegionInfo region, int replicas, int[] counts) {
    counts[0]++;
    counts[1] += region.leader() == null ? 1 : 0;
    counts[2] += region.peers().size() < replicas ? 1 : 0;
    counts[3] += region.downPeers().isEmpty() ? 0 : 1;
    counts[4] += region.pendingPeers().isEmpty() ? 0 : 1;
  }
}
