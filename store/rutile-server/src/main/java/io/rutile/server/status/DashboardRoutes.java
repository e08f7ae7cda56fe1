package io.rutile.server.status;

import io.rutile.backup.export.BackupJournal;
import io.rutile.base.clock.Clock;
import io.rutile.cdc.FeedStatus;
import io.rutile.dashboard.DashboardFiles;
import io.rutile.dashboard.DashboardJson;
import io.rutile.dashboard.LoadHistory;
import io.rutile.dashboard.LoadTotals;
import io.rutile.dashboard.SettingsPage;
import io.rutile.dashboard.Vitals;
import io.rutile.rpc.diagnostics.LogPage;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpHandler;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A store's own dashboard and its JSON. PD fetches the same JSON for the cluster's dashboard.
 * Thread-safe.
 */
public final class DashboardRoutes {
  private static final String API = DashboardFiles.ROOT + "/api";

  /** The data sources that exist only once the store is serving. */
  public record Activity(
      Supplier<Vitals> vitals,
      Supplier<List<SlowRequest>> slowRequests,
      Supplier<List<FeedStatus>> feeds,
      Supplier<List<BackupJournal.Entry>> backups) {}

  private final Clock clock;
  private final Supplier<Map<String, Object>> nodeInfo;
  private final OnlineConfig config;
  private final LoadSampler load;
  private final LogPage logs;
  private final Supplier<@Nullable Activity> activity;

  /**
   * @param nodeInfo supplies the store's identity and region counts
   * @param logFile supplies the current log file
   * @param activity supplies the data sources, or null while the store is starting
   */
  public DashboardRoutes(
      Clock clock,
      LoadSampler load,
      OnlineConfig config,
      Supplier<Map<String, Object>> nodeInfo,
      Supplier<Optional<Path>> logFile,
      Supplier<@Nullable Activity> activity) {
    this.clock = clock;
    this.nodeInfo = nodeInfo;
    this.config = config;
    this.load = load;
    this.logs = new LogPage(logFile);
    this.activity = activity;
  }

  public void addTo(Router router) {
    Map<String, String> links = new LinkedHashMap<>();
    links.put("/metrics", "Prometheus metrics");
    links.put("/ready?verbose", "Readiness checks");
    links.put("/config", "Settings, as JSON");
    DashboardFiles.addTo(router, links);
    router
        .get(API + "/about", request -> HttpResponse.json(nodeInfo.get()))
        .get(Vitals.PATH, request -> DashboardJson.response(vitals()))
        .get(LoadTotals.PATH, request -> DashboardJson.response(load.totals()))
        .get(LoadHistory.PATH, request -> load.history().serve(request, clock.wallMillis()))
        .get(API + "/slow-requests", whenServing(Activity::slowRequests))
        .get(API + "/feeds", whenServing(Activity::feeds))
        .get(API + "/backups", whenServing(Activity::backups))
        .get(
            API + "/settings",
            request -> SettingsPage.of(config.items(), config.values(), config.defaults()))
        .get(API + "/logs", logs);
  }

  private Vitals vitals() {
    Activity serving = activity.get();
    return serving == null ? Vitals.STARTING : serving.vitals().get();
  }

  private HttpHandler whenServing(Function<Activity, Supplier<?>> page) {
    return request -> {
      Activity serving = activity.get();
      if (serving == null) {
        throw new HttpException(503, "the store is still starting");
      }
      return DashboardJson.response(page.apply(serving).get());
    };
  }
}
