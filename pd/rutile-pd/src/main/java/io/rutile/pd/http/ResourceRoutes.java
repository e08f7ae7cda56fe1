package io.rutile.pd.http;

import com.google.common.collect.Lists;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.resource.ControllerSettings;
import io.rutile.pd.resource.ResourceGroupException;
import io.rutile.pd.resource.ResourceGroups;
import io.rutile.proto.resourcemanager.ResourceGroup;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.List;

/** Routes for resource groups and the settings of the clients' resource controller. */
public final class ResourceRoutes {
  private static final String CONFIG = "/resource-manager/api/v1/config";
  private static final HttpResponse SUCCESS = HttpResponse.text(200, "Success!");

  private final LeaderOnlyHandlers leaderOnly;

  public ResourceRoutes(LeaderOnlyHandlers leaderOnly) {
    this.leaderOnly = leaderOnly;
  }

  public void addTo(Router router) {
    router
        .get(CONFIG + "/groups", leaderOnly.scan(ResourceRoutes::groups))
        .get(CONFIG + "/group/{name}", leaderOnly.handler(ResourceRoutes::group))
        .post(CONFIG + "/group", leaderOnly.handler(ResourceRoutes::add))
        .put(CONFIG + "/group", leaderOnly.handler(ResourceRoutes::modify))
        .delete(CONFIG + "/group/{name}", leaderOnly.handler(ResourceRoutes::delete))
        .get(
            CONFIG + "/controller",
            leaderOnly.handler(
                (session, request) -> HttpResponse.json(ControllerSettings.read(session.meta()))))
        .post(CONFIG + "/controller", leaderOnly.handler(ResourceRoutes::updateControllerConfig));
  }

  /** The ID of the keyspace in the request, or the null keyspace. */
  private static long keyspace(LeaderSession session, HttpRequest request) {
    String name = request.queryParameter("keyspace_name", "");
    return name.isEmpty()
        ? ResourceGroups.NO_KEYSPACE
        : Integer.toUnsignedLong(session.keyspaces().load(name).getId());
  }

  private static long keyspace(ResourceGroup group) {
    return group.hasKeyspaceId()
        ? Integer.toUnsignedLong(group.getKeyspaceId().getValue())
        : ResourceGroups.NO_KEYSPACE;
  }

  private static boolean withStatistics(HttpRequest request) {
    return request.queryParameter("with_stats", "").equalsIgnoreCase("true");
  }

  private static HttpResponse groups(LeaderSession session, HttpRequest request) {
    List<ResourceGroup> groups =
        session.resourceGroups().list(keyspace(session, request), withStatistics(request));
    return Json.streamed(Lists.transform(groups, ResourceGroupJson::write));
  }

  private static HttpResponse group(LeaderSession session, HttpRequest request) {
    String name = request.pathParameter("name");
    ResourceGroup group =
        session.resourceGroups().get(keyspace(session, request), name, withStatistics(request));
    if (group == null) {
      throw ResourceGroupException.missing(name);
    }
    return HttpResponse.json(ResourceGroupJson.write(group));
  }

  private static HttpResponse add(LeaderSession session, HttpRequest request) {
    ResourceGroup group = ResourceGroupJson.read(Body.object(request));
    session.resourceGroups().add(keyspace(group), group);
    return SUCCESS;
  }

  private static HttpResponse modify(LeaderSession session, HttpRequest request) {
    ResourceGroup group = ResourceGroupJson.read(Body.object(request));
    session.resourceGroups().modify(keyspace(group), group);
    return SUCCESS;
  }

  private static HttpResponse delete(LeaderSession session, HttpRequest request) {
    session.resourceGroups().delete(keyspace(session, request), request.pathParameter("name"));
    return SUCCESS;
  }

  private static HttpResponse updateControllerConfig(LeaderSession session, HttpRequest request) {
    ControllerSettings.change(session.meta(), Body.object(request));
    return SUCCESS;
  }
}
