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

  private final Leading leading;

  public AdminRoutes(Leading leading) {
    this.leading = leading;
  }

  public void addTo(Router router) {
    router
        .get(PROPERTY, leading.handler(AdminRoutes::properties))
        .post(PROPERTY, leading.handler(AdminRoutes::setProperty))
        .post(V1 + "/admin/base-alloc-id", leading.handler(AdminRoutes::raiseIds))
        .delete(V1 + "/admin/cache/region/{id}", leading.handler(AdminRoutes::forgetRegion))
        .delete(V1 + "/admin/cache/regions", leading.handler(AdminRoutes::forgetRegions))
        .get(V1 + "/replication_mode/status", leading.handler(AdminRoutes::replicationStatus));
    marker(router, "snapshot-recovering", MetaPaths::snapshotRecovering);
    marker(router, "pitr-restore-mode", MetaPaths::pitrRestoreMode);
  }

  /** Adds the routes of a marker that a tool sets on the cluster while it runs. */
  private void marker(Router router, String name, Function<MetaPaths, String> path) {
    String words = name.replace('-', ' ');
    router
        .get(
            MARKERS + name,
            leading.handler((session, request) -> {
              boolean marked = session.meta().get(path.apply(session.paths())) != null;
              return HttpResponse.json(Map.of("marked", marked));
            }))
        .post(
            MARKERS + name,
            leading.handler((session, request) -> {
              session.meta().exempt().put(path.apply(session.paths()), "on");
              return HttpResponse.json("Mark " + words + " successfully.");
            }))
        .delete(
            MARKERS + name,
            leading.handler((session, request) -> {
              session.meta().delete(path.apply(session.paths()));
              return HttpResponse.json("Unmark " + words + " successfully.");
            }));
  }

  private static HttpResponse properties(LeaderSession session, HttpRequest request) {
    List<Map<String, String>> labels = session.cluster().schedulers().rejectedLeaders();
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
    schedulers.rejectLeader(Body.text(body, "label-key"), Body.text(body, "label-value"), set);
    return HttpResponse.json("The label property is updated.");
  }

  private static HttpResponse raiseIds(LeaderSession session, HttpRequest request) {
    long wanted = Body.number(Body.object(request), "id");
    long last = session.ids().allocate(1);
    if (wanted > last) {
      session.ids().allocate(wanted - last);
    }
    return HttpResponse.json("Recover alloc id successfully.");
  }

  private static HttpResponse forgetRegion(LeaderSession session, HttpRequest request) {
    long id = request.longPathParameter("id");
    session.cluster().loop().offer(new ClusterCommand.RegionForget(id));
    return HttpResponse.json("The region is removed from server cache.");
  }

  private static HttpResponse forgetRegions(LeaderSession session, HttpRequest request) {
    session.cluster().forgetRegions();
    return HttpResponse.json("All regions are removed from server cache.");
  }

  private static HttpResponse replicationStatus(LeaderSession session, HttpRequest request) {
    return HttpResponse.json(session.cluster().replicationMode().show());
  }
}
