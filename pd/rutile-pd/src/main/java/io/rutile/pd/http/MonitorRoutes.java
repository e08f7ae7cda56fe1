package io.rutile.pd.http;

import io.rutile.base.clock.Clock;
import io.rutile.dashboard.DashboardFiles;
import io.rutile.dashboard.DashboardJson;
import io.rutile.dashboard.LoadHistory;
import io.rutile.meta.MetaKv;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.monitor.Diagnosis;
import io.rutile.pd.monitor.Finding;
import io.rutile.pd.monitor.LogBackupTask;
import io.rutile.pd.monitor.Monitor;
import io.rutile.pd.monitor.Timeline;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpHandler;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/** Routes that serve the monitor's findings and history as JSON, for the dashboard and scripts. */
public final class MonitorRoutes {
  private static final String API = DashboardFiles.ROOT + "/api";

  /**
   * Kept short because the leader responds from memory. A leader that takes longer is frozen or
   * partitioned.
   */
  private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(2);

  private static final long DEFAULT_EVENT_LIMIT = 200;

  private final LeaderOnlyHandlers leaderOnly;
  private final Monitor monitor;
  private final MetaKv meta;
  private final Clock clock;

  public MonitorRoutes(LeaderOnlyHandlers leaderOnly, Monitor monitor, MetaKv meta, Clock clock) {
    this.leaderOnly = leaderOnly;
    this.monitor = monitor;
    this.meta = meta;
    this.clock = clock;
  }

  public void addTo(Router router) {
    router
        .get(API + "/findings", findings())
        .get(API + "/findings/{kind}/regions", leaderOnly.handler(this::regions))
        .get(API + "/events", this::events)
        .get(
            LoadHistory.PATH,
            leaderOnly.handler(
                (session, request) -> monitor.history(session).serve(request, clock.wallMillis())))
        .get(
            API + "/log-backup",
            leaderOnly.handler(
                (session, _) -> DashboardJson.response(LogBackupTask.readAll(session.meta()))));
  }

  /** Reports a missing leader as a finding, not as an error. */
  private HttpHandler findings() {
    HttpHandler fromLeader =
        leaderOnly.handler(
            (session, _) -> DashboardJson.response(monitor.diagnosis(session)), LEADER_TIMEOUT);
    return request -> {
      try {
        return fromLeader.handle(request);
      } catch (HttpException e) {
        String reason = "This member reports: " + e.getMessage();
        return DashboardJson.response(Diagnosis.withoutLeader(clock.wallMillis(), reason));
      }
    };
  }

  private HttpResponse regions(LeaderSession session, HttpRequest request) {
    String name = request.pathParameter("kind");
    Finding.Kind kind =
        Arrays.stream(Finding.Kind.values())
            .filter(known -> known.toString().equals(name))
            .findAny()
            .orElseThrow(() -> new HttpException(404, "unknown kind of finding: " + name));
    RegionImage regions = session.cluster().image().regions();
    return Json.regions(
        monitor.regionIds(session, kind).stream()
            .map(regions::region)
            .filter(Objects::nonNull)
            .toList());
  }

  /** Lists events, newest first. Example query: {@code ?type=election&type=start&limit=200}. */
  private HttpResponse events(HttpRequest request) {
    List<String> types = request.query().getOrDefault("type", List.of());
    return DashboardJson.response(
        Timeline.read(meta).stream()
            .filter(event -> types.isEmpty() || types.contains(event.type()))
            .limit(Math.max(0, request.longQueryParameter("limit", DEFAULT_EVENT_LIMIT)))
            .toList());
  }
}
