package io.rutile.pd.http;

import io.rutile.base.log.Logging;
import io.rutile.base.release.MixedCluster;
import io.rutile.base.release.ReleaseVersion;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.config.PdConfig;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.Map;
import java.util.Objects;

/**
 * Routes for the configuration. They show the persisted values without TTL overrides, because tools
 * read those before they set temporary limits.
 */
public final class ConfigRoutes {
  private static final String CONFIG = "/pd/api/v1/config";
  private static final String VERSION = "cluster-version";
  private static final String LOG_LEVEL = "log.level";

  private final LeaderOnlyHandlers leaderOnly;

  public ConfigRoutes(LeaderOnlyHandlers leaderOnly) {
    this.leaderOnly = leaderOnly;
  }

  public void addTo(Router router) {
    router
        .get(CONFIG, leaderOnly.handler(ConfigRoutes::all))
        .post(CONFIG, leaderOnly.handler(ConfigRoutes::change))
        .get(CONFIG + "/default", leaderOnly.handler(ConfigRoutes::defaults))
        .get(CONFIG + "/pd-server", leaderOnly.handler(ConfigRoutes::service))
        .get(CONFIG + "/cluster-version", leaderOnly.handler(ConfigRoutes::clusterVersion))
        .post(CONFIG + "/cluster-version", leaderOnly.handler(ConfigRoutes::changeClusterVersion));
    section(router, "schedule", "schedule", "The config is updated.");
    section(router, "replicate", "replication", "The config is updated.");
    section(
        router, "replication-mode", "replication-mode", "The replication mode config is updated.");
  }

  private void section(Router router, String pathSegment, String section, String successMessage) {
    router
        .get(
            CONFIG + "/" + pathSegment,
            leaderOnly.handler((session, request) ->
                HttpResponse.json(
                    toJson(session.config().current()).getOrDefault(section, Map.of()))))
        .post(
            CONFIG + "/" + pathSegment,
            leaderOnly.handler((session, request) -> {
              Map<String, Object> items = Body.object(request);
              if (section.equals("replication-mode")) {
                items.remove("set"); // Ignored, as in PD. TiUP sends it in rolling restarts.
              }
              session.config().change(Map.of(section, items));
              return HttpResponse.json(successMessage);
            }));
  }

  /** The settings, plus the derived items that tools expect. */
  static Map<String, Object> toJson(PdConfig config) {
    Map<String, Object> json = config.toMap();
    section(json, "schedule")
        .put("max-merge-region-keys", config.schedule().effectiveMaxMergeRegionKeys());
    section(json, "pd-server").put("dashboard-address", "none");
    return json;
  }

  @SuppressWarnings("unchecked") // a section is a map
  private static Map<String, Object> section(Map<String, Object> json, String name) {
    return (Map<String, Object>) Objects.requireNonNull(json.get(name));
  }

  private static HttpResponse all(LeaderSession session, HttpRequest request) {
    Map<String, Object> json = toJson(session.config().current());
    json.put(VERSION, version(session));
    return HttpResponse.json(json);
  }

  private static HttpResponse defaults(LeaderSession session, HttpRequest request) {
    return HttpResponse.json(toJson(PdConfig.DEFAULT));
  }

  private static HttpResponse service(LeaderSession session, HttpRequest request) {
    return HttpResponse.json(
        toJson(session.config().current()).getOrDefault("pd-server", Map.of()));
  }

  private static HttpResponse change(LeaderSession session, HttpRequest request) {
    Map<String, Object> changes = Body.object(request);
    if (!request.queryParameter("ttlSecond", "").isEmpty()) {
      long seconds = request.longQueryParameter("ttlSecond", 0);
      session.config().changeWithTtl(changes, seconds);
      return HttpResponse.json(
          seconds == 0 ? "The ttl config is deleted." : "The ttl config is updated.");
    }
    Object level = changes.remove(LOG_LEVEL);
    if (level != null) {
      setLogLevel(String.valueOf(level));
    }
    session.config().change(changes);
    return HttpResponse.json("The config is updated.");
  }

  /** Sets the log level of this member only. */
  static void setLogLevel(String level) {
    try {
      Logging.setLevel(level);
    } catch (IllegalArgumentException e) {
      throw new HttpException(400, "unknown log level: " + level);
    }
  }

  private static String version(LeaderSession session) {
    return session.isBootstrapped() ? session.cluster().version().toString() : "0.0.0";
  }

  private static HttpResponse clusterVersion(LeaderSession session, HttpRequest request) {
    return HttpResponse.json(version(session));
  }

  /** Sets the version that PD and the Rutile stores report. */
  private static HttpResponse changeClusterVersion(LeaderSession session, HttpRequest request) {
    String requested = Body.text(Body.object(request), VERSION);
    ReleaseVersion version = ReleaseVersion.parse(requested);
    if (version == null || !MixedCluster.isKnown(requested)) {
      throw new HttpException(
          400,
          "invalid cluster version " + requested + "; it must be " + MixedCluster.KNOWN_VERSIONS);
    }
    session.cluster().stores().setReportedVersion(version);
    return HttpResponse.json("The cluster version is updated.");
  }
}
