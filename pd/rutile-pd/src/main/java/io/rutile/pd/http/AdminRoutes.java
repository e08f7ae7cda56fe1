package io.rutile.pd.http;

import io.rutile.pd.cluster.ClusterCommand;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.schedule.SchedulerTable;
import io.rutile.pd.schedule.schedulers.LabelScheduler;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Administrative routes: label properties, markers, ID allocation, the region cache and the
 * replication mode.
 */
public final class AdminRoutes {
  private static final String V1 = "/pd/api/v1";
  private static final String PROPERTY = V1 + "/config/label-property";
  private static final String MARKERS = V1 + "/admin/cluster/markers/";

  private final LeaderOnlyHandlers leaderOnly;

  public AdminRoutes(LeaderOnlyHandlers leaderOnly) {
    this.leaderOnly = leaderOnly;
  }

  public void addTo(Router router) {
    router
        .get(PROPERTY, leaderOnly.handler(AdminRoutes::properties))
        .post(PROPERTY, leaderOnly.handler(AdminRoutes::setProperty))
        .post(V1 + "/admin/base-alloc-id", leaderOnly.handler(AdminRoutes::setBaseAllocId))
        .delete(V1 + "/admin/cache/region/{id}", leaderOnly.handler(AdminRoutes::dropCachedRegion))
        .delete(V1 + "/admin/cache/regions", leaderOnly.handler(AdminRoutes::dropCachedRegions))
        .get(V1 + "/replication_mode/status", leaderOnly.handler(AdminRoutes::replicationStatus));
    addMarkerRoutes(router, "snapshot-recovering", MetaPaths::snapshotRecovering);
    addMarkerRoutes(router, "pitr-restore-mode", MetaPaths::pitrRestoreMode);
  }

  /** Adds the routes of a marker that a tool sets on the cluster while it runs. */
  private void addMarkerRoutes(Router router, String name, Function<MetaPaths, String> path) {
    String displayName = name.replace('-', ' ');
    router
        .get(
            MARKERS + name,
            leaderOnly.handler((session, request) -> {
              boolean marked = session.meta().get(path.apply(session.paths())) != null;
              return HttpResponse.json(Map.of("marked", marked));
            }))
        .post(
            MARKERS + name,
            leaderOnly.handler((session, request) -> {
              session.meta().exempt().put(path.apply(session.paths()), "on");
              return HttpResponse.json("Mark " + displayName + " successfully.");
            }))
        .delete(
            MARKERS + name,
            leaderOnly.handler((session, request) -> {
              session.meta().delete(path.apply(session.paths()));
              return HttpResponse.json("Unmark " + displayName + " successfully.");
            }));
  }

  private static HttpResponse properties(LeaderSession session, HttpRequest request) {
    List<Map<String, String>> labels = session.cluster().schedulers().rejectLeaderLabels();
    return HttpResponse.json(
        labels.isEmpty() ? Map.of() : Map.of(LabelScheduler.REJECT_LEADER, labels));
  }

  private static HttpResponse setProperty(LeaderSession session, HttpRequest request) {
    Map<String, Object> body = Body.object(request);
    String type = Body.text(body, "type");
    if (!type.equals(LabelScheduler.REJECT_LEADER)) {
      throw new HttpException(
          400, "unknown label property " + type + ": only reject-leader is supported");
    }
    String action = Body.text(body, "action");
    boolean set =
        switch (action) {
          case "set" -> true;
          case "delete" -> false;
          default -> throw new HttpException(400, "action must be set or delete, not " + action);
        };
    SchedulerTable schedulers = session.cluster().schedulers();
    schedulers.setRejectLeaderLabel(
        Body.text(body, "label-key"), Body.text(body, "label-value"), set);
    return HttpResponse.json("The label property is updated.");
  }

  private static HttpResponse setBaseAllocId(LeaderSession session, HttpRequest request) {
    long baseId = Body.number(Body.object(request), "id");
    long last = session.ids().allocate(1);
    if (baseId > last) {
      session.ids().allocate(baseId - last);
    }
    return HttpResponse.json("Recover alloc id successfully.");
  }

  private static HttpResponse dropCachedRegion(LeaderSession session, HttpRequest request) {
    long id = request.longPathParameter("id");
    session.cluster().loop().offer(new ClusterCommand.RegionDrop(id));
    return HttpResponse.json("The region is removed from server cache.");
  }

  private static HttpResponse dropCachedRegions(LeaderSession session, HttpRequest request) {
    session.cluster().dropRegions();
    return HttpResponse.json("All regions are removed from server cache.");
  }

  private static HttpResponse replicationStatus(LeaderSession session, HttpRequest request) {
    return HttpResponse.json(session.cluster().replicationMode().show());
  }
}
