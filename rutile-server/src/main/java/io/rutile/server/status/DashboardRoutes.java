package io.rutile.server.status;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.dashboard.DashboardFiles;
import io.rutile.dashboard.SettingsPage;
import io.rutile.rpc.diagnostics.LogPage;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The page of one store for people, and its JSON. PD asks for the same JSON to show it on the
 * cluster's page.
 */
public final class DashboardRoutes {
  private static final String API = DashboardFiles.ROOT + "/api";

  private final Supplier<Map<String, Object>> about;
  private final OnlineConfig config;
  private final LoadPage load;
  private final LogPage logs;

  /**
   * @param about who this store is and what it holds
   * @param logFile where the process logs at present
   */
  public DashboardRoutes(
      Clock clock,
      MetricRegistry metrics,
      OnlineConfig config,
      Supplier<Map<String, Object>> about,
      Supplier<Optional<Path>> logFile) {
    this.about = about;
    this.config = config;
    this.load = new LoadPage(clock, metrics);
    this.logs = new LogPage(logFile);
  }

  public void addTo(Router router) {
    Map<String, String> links = new LinkedHashMap<>();
    links.put("/metrics", "Prometheus metrics");
    links.put("/ready?verbose", "Readiness checks");
    links.put("/config", "Settings, as JSON");
    DashboardFiles.addTo(router, links);
    router
        .get(API + "/about", request -> HttpResponse.json(about.get()))
        .get(API + "/load", request -> load.answer())
        .get(
            API + "/settings",
            request -> SettingsPage.of(config.items(), config.values(), config.defaults()))
        .get(API + "/logs", logs);
  }
}
