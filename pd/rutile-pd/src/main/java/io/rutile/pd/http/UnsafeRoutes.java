package io.rutile.pd.http;

import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.recovery.RecoveryOutput;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Routes for online unsafe recovery. */
public final class UnsafeRoutes {
  private static final String FAILED_STORES = "/pd/api/v1/admin/unsafe/remove-failed-stores";
  private static final long TIMEOUT_SECONDS = 600;

  private final LeaderOnlyHandlers leaderOnly;

  public UnsafeRoutes(LeaderOnlyHandlers leaderOnly) {
    this.leaderOnly = leaderOnly;
  }

  public void addTo(Router router) {
    router
        .post(
            FAILED_STORES, leaderOnly.handler((session, request) -> begin(session, request, false)))
        .post(
            FAILED_STORES + "/dry-run",
            leaderOnly.handler((session, request) -> begin(session, request, true)))
        .get(FAILED_STORES + "/show", leaderOnly.handler(UnsafeRoutes::show));
  }

  private static HttpResponse begin(LeaderSession session, HttpRequest request, boolean dryRun) {
    Map<String, Object> body = Body.object(request);
    boolean autoDetect = "true".equals(String.valueOf(body.get("auto-detect")));
    Set<Long> stores = new TreeSet<>();
    if (!autoDetect) {
      if (!(body.get("stores") instanceof List<?> ids)) {
        throw new HttpException(400, "Store ids are invalid");
      }
      ids.forEach(id -> stores.add(Body.number(Map.of("stores", id), "stores")));
    }
    long timeout = body.containsKey("timeout") ? Body.number(body, "timeout") : TIMEOUT_SECONDS;
    if (dryRun) {
      session.cluster().recovery().preview(stores, timeout, autoDetect);
    } else {
      session.cluster().recovery().begin(stores, timeout, autoDetect);
    }
    return HttpResponse.json("Request has been accepted.");
  }

  private static HttpResponse show(LeaderSession session, HttpRequest request) {
    return HttpResponse.json(
        session.cluster().recovery().show().stream().map(UnsafeRoutes::stage).toList());
  }

  private static Map<String, Object> stage(RecoveryOutput output) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("info", output.info());
    if (!output.time().isEmpty()) {
      json.put("time", output.time());
    }
    if (!output.actions().isEmpty()) {
      json.put("actions", output.actions());
    }
    if (!output.details().isEmpty()) {
      json.put("details", output.details());
    }
    return json;
  }
}
