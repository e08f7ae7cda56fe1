package io.rutile.server.status;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.dashboard.DashboardFiles;
import io.rutile.dashboard.ProfilePages;
import io.rutile.profiler.JvmReports;
import io.rutile.profiler.ProfileEvent;
import io.rutile.rpc.access.Right;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.JsonErrors;
import io.rutile.rpc.http.Router;
import io.rutile.store.RegionStatus;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * The routes of the status port that have TiKV's paths and formats.
 *
 * <p>Thread-safe. Call {@link #stop} before closing the server that uses the routes.
 */
public final class StatusRoutes {
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final long PROFILE_SECONDS = 10;

  private final MetricRegistry metrics;
  private final Readiness readiness;
  private final OnlineConfig config;
  private final LongFunction<Optional<RegionStatus>> regions;
  private final ProfilePages profiles;

  /**
   * @param regions looks up a region of this store by ID
   * @param name the store's name in profiles
   */
  public StatusRoutes(
      MetricRegistry metrics,
      Readiness readiness,
      OnlineConfig config,
      LongFunction<Optional<RegionStatus>> regions,
      Supplier<String> name) {
    this.metrics = metrics;
    this.readiness = readiness;
    this.config = config;
    this.regions = regions;
    this.profiles = new ProfilePages(name);
  }

  public Router router() {
    return new Router(new HttpMetrics(metrics, Clock.system()))
        .getAllowingAnyCertificate("/metrics", this::metrics)
        .getAllowingAnyCertificate("/status", request -> HttpResponse.empty(200))
        .get("/ready", this::ready)
        .getAllowingAnyCertificate("/config", request -> HttpResponse.json(config.tree()))
        .post("/config", this::changeConfig)
        .put("/config/reload", this::reloadConfig)
        .get("/engine_type", request -> HttpResponse.text(200, "raft-kv"))
        .get("/region/{id}", this::region)
        .put("/log-level", this::changeLogLevel)
        .getAllowingAnyCertificate(
            "/debug/pprof/profile", request -> profile(request, ProfileEvent.CPU))
        .get("/debug/pprof/allocs", request -> profile(request, ProfileEvent.ALLOCATION))
        .get("/debug/pprof/mutex", request -> profile(request, ProfileEvent.LOCK))
        .get("/debug/pprof/heap", this::heap)
        .get(DashboardFiles.ROOT + "/api/profile", request -> profile(request, ProfileEvent.CPU))
        .get("/debug/pprof/cmdline", request -> HttpResponse.text(200, commandLine()))
        .allow(Right.ANYONE, "/status", "/ready")
        .allow(Right.CLIENT, "/metrics");
  }

  /** Ends long-running requests. */
  public void stop() {
    profiles.close();
  }

  private HttpResponse profile(HttpRequest request, ProfileEvent event)
      throws InterruptedException {
    return profiles.serve(request, event, PROFILE_SECONDS, ProfilePages.Format.HTML);
  }

  /** Live objects by class, or an allocation profile for {@code go tool pprof}. */
  private HttpResponse heap(HttpRequest request) throws InterruptedException {
    return ProfilePages.isGoTool(request)
        ? profile(request, ProfileEvent.ALLOCATION)
        : HttpResponse.text(200, JvmReports.liveClasses());
  }

  private static String commandLine() {
    return ProcessHandle.current().info().commandLine().orElse("rutile");
  }

  private HttpResponse metrics(HttpRequest request) {
    return HttpResponse.bytes(200, MetricRegistry.contentType(), metrics.scrape());
  }

  private HttpResponse ready(HttpRequest request) {
    Map<String, Boolean> details = readiness.details();
    int status = details.containsValue(false) ? 500 : 200;
    return request.query().containsKey("verbose")
        ? HttpResponse.json(status, details)
        : HttpResponse.empty(status);
  }

  private HttpResponse changeConfig(HttpRequest request) {
    Map<String, Object> items = jsonObject(request);
    Map<String, String> texts = new LinkedHashMap<>();
    items.forEach((key, value) -> texts.put(key, String.valueOf(value)));
    boolean persist = !"false".equals(request.queryParameter("persist"));
    try {
      config.change(texts, persist);
    } catch (RutileException e) {
      throw new HttpException(500, "failed to update, error: " + e.getMessage());
    }
    return HttpResponse.empty(200);
  }

  private HttpResponse reloadConfig(HttpRequest request) {
    try {
      config.reload();
    } catch (RutileException e) {
      throw new HttpException(500, "failed to reload, error: " + e.getMessage());
    }
    return HttpResponse.empty(200);
  }

  private HttpResponse region(HttpRequest request) {
    long id = request.longPathParameter("id");
    RegionStatus status =
        regions.apply(id).orElseThrow(() -> new HttpException(404, "region not found: " + id));
    return HttpResponse.json(RegionPage.of(status));
  }

  private HttpResponse changeLogLevel(HttpRequest request) {
    Object level = jsonObject(request).get("log-level");
    if (!(level instanceof String name)) {
      throw new HttpException(400, "expected {\"log-level\": \"info\"}");
    }
    try {
      config.change(Map.of("log.level", name), false);
    } catch (RutileException e) {
      throw new HttpException(400, String.valueOf(e.getMessage()));
    }
    return HttpResponse.empty(200);
  }

  private static Map<String, Object> jsonObject(HttpRequest request) {
    try {
      return JSON.readValue(request.body(), new TypeReference<Map<String, Object>>() {});
    } catch (JacksonException e) {
      throw new HttpException(400, "the body is not a JSON object: " + JsonErrors.describe(e));
    }
  }
}
