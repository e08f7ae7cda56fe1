package io.rutile.pd.http;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.schedule.SchedulerRun;
import io.rutile.pd.schedule.SchedulerTable;
import io.rutile.pd.schedule.checker.CheckerKind;
import io.rutile.pd.schedule.schedulers.BalanceRangeScheduler;
import io.rutile.pd.schedule.schedulers.KeyRanges;
import io.rutile.pd.schedule.schedulers.SchedulerFactory;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.PercentEncoding;
import io.rutile.rpc.http.Router;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Routes that manage, configure and diagnose schedulers, and pause checkers. */
public final class SchedulerRoutes {
  private static final String SCHEDULERS = "/pd/api/v1/schedulers";
  private static final String CHECKER = "/pd/api/v1/checker";
  private static final String SETTINGS = "/pd/api/v1/scheduler-config";

  private final LeaderOnlyHandlers leaderOnly;

  public SchedulerRoutes(LeaderOnlyHandlers leaderOnly) {
    this.leaderOnly = leaderOnly;
  }

  public void addTo(Router router) {
    router
        .get(SCHEDULERS, leaderOnly.handler(SchedulerRoutes::names))
        .post(SCHEDULERS, leaderOnly.handler(SchedulerRoutes::add))
        .delete(SCHEDULERS + "/{name}", leaderOnly.handler(SchedulerRoutes::remove))
        .post(SCHEDULERS + "/{name}", leaderOnly.handler(SchedulerRoutes::pause))
        .get(SCHEDULERS + "/diagnostic/{name}", leaderOnly.handler(SchedulerRoutes::diagnose))
        .get(CHECKER + "/{name}", leaderOnly.handler(SchedulerRoutes::checkerStatus))
        .post(CHECKER + "/{name}", leaderOnly.handler(SchedulerRoutes::pauseChecker))
        .get(SETTINGS, leaderOnly.handler(SchedulerRoutes::allSettings))
        .get(SETTINGS + "/{name}/list", leaderOnly.handler(SchedulerRoutes::settings))
        .post(SETTINGS + "/{name}/config", leaderOnly.handler(SchedulerRoutes::configure))
        .put(SETTINGS + "/{name}/job", leaderOnly.handler(SchedulerRoutes::addJob))
        .delete(SETTINGS + "/{name}/job", leaderOnly.handler(SchedulerRoutes::cancelJob))
        .delete(
            SETTINGS + "/{name}/delete/{store}", leaderOnly.handler(SchedulerRoutes::removeStore));
  }

  /** A snapshot of a scheduler's status, taken on the cluster loop's thread. */
  private record State(String name, String status, String summary, long ageMillis) {}

  private static List<State> states(LeaderSession session) {
    var cluster = session.cluster();
    return cluster.schedule(coordinator -> {
      long now = cluster.image().nowNanos();
      boolean halted = coordinator.isHalted(cluster.image());
      List<State> states = new ArrayList<>();
      for (SchedulerRun run : coordinator.runs()) {
        states.add(
            new State(
                run.name(),
                run.status(now, halted),
                run.summary(),
                (now - run.diagnosedNanos()) / 1_000_000));
      }
      return states;
    });
  }

  private static HttpResponse names(LeaderSession session, HttpRequest request) {
    String status = request.queryParameter("status", "");
    if (status.isEmpty()) {
      return HttpResponse.json(session.cluster().schedulers().names());
    }
    return switch (status) {
      case "paused" ->
          HttpResponse.json(
              states(session).stream()
                  .filter(state -> state.status.equals("paused"))
                  .map(State::name)
                  .toList());
      case "disabled" -> HttpResponse.json(List.of());
      default -> throw new HttpException(400, "status must be paused or disabled, not " + status);
    };
  }

  private static HttpResponse add(LeaderSession session, HttpRequest request) {
    Map<String, Object> body = Body.object(request);
    KeyRanges ranges = KeyRanges.of(rawKey(body, "start_key"), rawKey(body, "end_key"));
    String name = Body.text(body, "name");
    SchedulerTable schedulers = session.cluster().schedulers();
    if (name.equals("scatter-range") || name.equals("scatter-range-scheduler")) {
      schedulers.addForRange(Body.text(body, "range_name"), ranges);
      return HttpResponse.json("The scheduler is created.");
    }
    if (name.equals(BalanceRangeScheduler.NAME)) {
      schedulers.addRangeJob(body, jobRanges(body), now());
      return HttpResponse.json("The scheduler is created.");
    }
    if (SchedulerFactory.needsSettings(name)) {
      schedulers.addWithSettings(name, body);
      return HttpResponse.json("The scheduler is created.");
    }
    long store = body.containsKey("store_id") ? Body.number(body, "store_id") : 0;
    if (store != 0) {
      session.cluster().store(store); // Throws if the store is unknown.
    }
    schedulers.add(name, store, ranges);
    if (body.containsKey("limit")) {
      schedulers.configure(name, Map.of("limit", Body.number(body, "limit")));
    }
    return HttpResponse.json("The scheduler is created.");
  }

  /** Reads a percent-encoded key from the body. */
  private static byte[] rawKey(Map<String, Object> body, String item) {
    Object text = body.get(item);
    return text == null ? new byte[0] : PercentEncoding.decode(text.toString());
  }

  /** Parses a job's ranges, which are given as two comma-separated lists of keys. */
  private static KeyRanges jobRanges(Map<String, Object> body) {
    String[] starts = Body.text(body, "start-key").split(",", -1);
    String[] ends = Body.text(body, "end-key").split(",", -1);
    if (starts.length != ends.length) {
      throw new HttpException(400, "start-key and end-key have different numbers of keys");
    }
    List<KeyRange> ranges = new ArrayList<>();
    for (int i = 0; i < starts.length; i++) {
      ranges.add(new KeyRange(PercentEncoding.decode(starts[i]), PercentEncoding.decode(ends[i])));
    }
    return new KeyRanges(ranges);
  }

  private static void checkHasJobs(HttpRequest request) {
    if (!request.pathParameter("name").equals(BalanceRangeScheduler.NAME)) {
      throw new HttpException(404, "scheduler has no jobs: " + request.pathParameter("name"));
    }
  }

  private static HttpResponse addJob(LeaderSession session, HttpRequest request) {
    checkHasJobs(request);
    Map<String, Object> body = Body.object(request);
    session.cluster().schedulers().addRangeJob(body, jobRanges(body), now());
    return HttpResponse.json("The job is added.");
  }

  private static HttpResponse cancelJob(LeaderSession session, HttpRequest request) {
    checkHasJobs(request);
    long id = request.longQueryParameter("job-id", 0);
    session.cluster().schedulers().cancelRangeJob(id, now());
    return HttpResponse.json("The job is cancelled.");
  }

  private static HttpResponse remove(LeaderSession session, HttpRequest request) {
    session.cluster().schedulers().remove(request.pathParameter("name"));
    return HttpResponse.json("The scheduler is removed.");
  }

  private static HttpResponse pause(LeaderSession session, HttpRequest request) {
    long delay = Body.number(Body.object(request), "delay");
    session.cluster().schedulers().pause(request.pathParameter("name"), delay);
    return HttpResponse.json("Pause or resume the scheduler successfully.");
  }

  private static CheckerKind checker(HttpRequest request) {
    String name = request.pathParameter("name");
    CheckerKind kind = CheckerKind.of(name);
    if (kind == null) {
      throw new HttpException(404, "checker not found: " + name);
    }
    return kind;
  }

  private static HttpResponse checkerStatus(LeaderSession session, HttpRequest request) {
    CheckerKind kind = checker(request);
    boolean paused = session.cluster().schedule(coordinator -> coordinator.isPaused(kind));
    return HttpResponse.json(Map.of("paused", paused));
  }

  private static HttpResponse pauseChecker(LeaderSession session, HttpRequest request) {
    CheckerKind kind = checker(request);
    long delay = Body.number(Body.object(request), "delay");
    session
        .cluster()
        .schedule(coordinator -> {
          coordinator.pause(kind, delay);
          return Boolean.TRUE;
        });
    return HttpResponse.json("Pause or resume the checker successfully.");
  }

  private static HttpResponse diagnose(LeaderSession session, HttpRequest request) {
    String name = request.pathParameter("name");
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("name", name);
    if (!session.config().current().schedule().enableDiagnostic()) {
      json.put("status", "disabled");
      json.put("summary", "enable-diagnostic is false");
      return HttpResponse.json(json);
    }
    for (State state : states(session)) {
      if (state.name.equals(name)) {
        json.put("status", state.status);
        json.put("summary", state.summary);
        json.put("timestamp", now().minusMillis(state.ageMillis).getEpochSecond());
        return HttpResponse.json(json);
      }
    }
    json.put("status", "disabled");
    json.put("summary", "the scheduler does not exist");
    return HttpResponse.json(json);
  }

  private static HttpResponse allSettings(LeaderSession session, HttpRequest request) {
    Map<String, Object> json = new LinkedHashMap<>();
    for (String name : session.cluster().schedulers().names()) {
      json.put(name, settingsOf(session, name));
    }
    return HttpResponse.json(json);
  }

  private static Map<String, Object> settingsOf(LeaderSession session, String name) {
    Map<String, Object> settings = session.cluster().schedulers().settings(name);
    if (settings == null) {
      throw new HttpException(404, "scheduler not found: " + name);
    }
    return settings;
  }

  /** Returns a scheduler's settings. For the balance-range scheduler, PD returns only the jobs. */
  private static HttpResponse settings(LeaderSession session, HttpRequest request) {
    Map<String, Object> settings = settingsOf(session, request.pathParameter("name"));
    return HttpResponse.json(settings.getOrDefault(BalanceRangeScheduler.JOBS, settings));
  }

  private static HttpResponse configure(LeaderSession session, HttpRequest request) {
    String name = request.pathParameter("name");
    settingsOf(session, name); // Throws if the scheduler is unknown.
    Map<String, Object> body = Body.object(request);
    if (!body.containsKey("store_id")) {
      session.cluster().schedulers().configure(name, body);
      return HttpResponse.json("Config is updated.");
    }
    long store = Body.number(body, "store_id");
    session.cluster().store(store); // Throws if the store is unknown.
    KeyRanges ranges = KeyRanges.of(rawKey(body, "start_key"), rawKey(body, "end_key"));
    if (body.containsKey("batch") && settingsOf(session, name).containsKey("batch")) {
      session.cluster().schedulers().configure(name, Map.of("batch", Body.number(body, "batch")));
    }
    session.cluster().schedulers().add(name, store, ranges);
    return HttpResponse.json("The scheduler has been applied to the store.");
  }

  private static HttpResponse removeStore(LeaderSession session, HttpRequest request) {
    session
        .cluster()
        .schedulers()
        .remove(request.pathParameter("name") + "-" + request.longPathParameter("store"));
    return HttpResponse.json("The store is removed from the scheduler.");
  }

  private static Instant now() {
    return Instant.ofEpochMilli(Clock.system().wallMillis());
  }
}
