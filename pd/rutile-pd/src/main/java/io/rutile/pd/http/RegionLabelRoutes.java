package io.rutile.pd.http;

import com.google.common.collect.Lists;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.schedule.placement.RegionLabelRule;
import io.rutile.pd.schedule.placement.RegionLabeler;
import io.rutile.pd.schedule.placement.RuleJson;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Routes for region label rules, and for the labels of a region. */
public final class RegionLabelRoutes {
  private static final String LABEL = "/pd/api/v1/config/region-label";
  private static final String REGION = "/pd/api/v1/region/id/{id}";

  private final LeaderOnlyHandlers leaderOnly;

  public RegionLabelRoutes(LeaderOnlyHandlers leaderOnly) {
    this.leaderOnly = leaderOnly;
  }

  public void addTo(Router router) {
    router
        .get(LABEL + "/rules", leaderOnly.scan(RegionLabelRoutes::all))
        .route("PATCH", LABEL + "/rules", leaderOnly.handler(RegionLabelRoutes::patch))
        .get(LABEL + "/rules/ids", leaderOnly.handler(RegionLabelRoutes::byIds))
        .get(LABEL + "/rule/{id...}", leaderOnly.handler(RegionLabelRoutes::get))
        .post(LABEL + "/rule", leaderOnly.handler(RegionLabelRoutes::put))
        .delete(LABEL + "/rule/{id...}", leaderOnly.handler(RegionLabelRoutes::delete))
        .get(REGION + "/labels", leaderOnly.scan(RegionLabelRoutes::ofRegion))
        .get(REGION + "/label/{key}", leaderOnly.handler(RegionLabelRoutes::labelOfRegion));
  }

  private static RegionLabeler labeler(LeaderSession session) {
    return session.cluster().labeler();
  }

  private static HttpResponse all(LeaderSession session, HttpRequest request) {
    return Json.streamed(
        Lists.transform(List.copyOf(labeler(session).current().rules()), RuleJson::label));
  }

  private static HttpResponse byIds(LeaderSession session, HttpRequest request) {
    List<RegionLabelRule> found = new ArrayList<>();
    for (Object id : new LinkedHashSet<>(Body.list(request))) {
      RegionLabelRule rule = labeler(session).current().rule(String.valueOf(id));
      if (rule != null) {
        found.add(rule);
      }
    }
    return Json.streamed(Lists.transform(found, RuleJson::label));
  }

  private static HttpResponse get(LeaderSession session, HttpRequest request) {
    RegionLabelRule rule = labeler(session).current().rule(request.pathParameter("id"));
    if (rule == null) {
      throw new HttpException(404, "region label rule not found");
    }
    return Json.streamed(RuleJson.label(rule));
  }

  private static HttpResponse put(LeaderSession session, HttpRequest request) {
    RegionLabeler labeler = labeler(session);
    labeler.change(List.of(labeler.parse(Body.object(rejectTypos(request)))), List.of());
    return HttpResponse.json("Update region label rule successfully.");
  }

  private static HttpResponse delete(LeaderSession session, HttpRequest request) {
    String id = request.pathParameter("id");
    if (labeler(session).current().rule(id) == null) {
      throw new HttpException(404, "region label rule not found");
    }
    labeler(session).change(List.of(), List.of(id));
    return HttpResponse.json("Delete region label rule successfully.");
  }

  private static HttpResponse patch(LeaderSession session, HttpRequest request) {
    Map<String, Object> body = Body.object(rejectTypos(request));
    RegionLabeler labeler = labeler(session);
    List<RegionLabelRule> rulesToSet =
        Body.objects(body, "sets").stream().map(labeler::parse).toList();
    List<String> deletes =
        body.get("deletes") instanceof List<?> ids
            ? ids.stream().map(String::valueOf).toList()
            : List.of();
    labeler.change(rulesToSet, deletes);
    return HttpResponse.json("Update region label rules successfully.");
  }

  private static Map<String, String> labels(LeaderSession session, HttpRequest request) {
    RegionInfo region = session.cluster().image().regions().region(request.longPathParameter("id"));
    if (region == null) {
      throw new HttpException(404, "region not found");
    }
    return new TreeMap<>(labeler(session).current().of(region));
  }

  private static HttpResponse ofRegion(LeaderSession session, HttpRequest request) {
    List<Object> pairs = new ArrayList<>();
    labels(session, request)
        .forEach((key, value) -> {
          Map<String, Object> pair = new LinkedHashMap<>();
          pair.put("key", key);
          pair.put("value", value);
          pairs.add(pair);
        });
    return Json.streamed(pairs);
  }

  private static HttpResponse labelOfRegion(LeaderSession session, HttpRequest request) {
    return HttpResponse.json(
        labels(session, request).getOrDefault(request.pathParameter("key"), ""));
  }

  private static HttpRequest rejectTypos(HttpRequest request) {
    return Body.rejectTypos(request, UnknownField.LABEL_RULE_FIELDS);
  }
}
