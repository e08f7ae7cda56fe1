package io.rutile.pd.http;

import com.google.common.collect.Lists;
import io.rutile.base.text.Texts;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.schedule.placement.PlacementRule;
import io.rutile.pd.schedule.placement.PlacementRules;
import io.rutile.pd.schedule.placement.RegionFit;
import io.rutile.pd.schedule.placement.RegionFitter;
import io.rutile.pd.schedule.placement.RuleFit;
import io.rutile.pd.schedule.placement.RuleGroup;
import io.rutile.pd.schedule.placement.RuleJson;
import io.rutile.pd.schedule.placement.RuleSet;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpHandler;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/** Routes for placement rules, rule groups, and bundles (a group with all its rules). */
public final class RuleRoutes {
  private static final String CONFIG = "/pd/api/v1/config";
  private static final String BUNDLE = CONFIG + "/placement-rule";
  private static final int PRECONDITION_FAILED = 412;

  private final LeaderOnlyHandlers leaderOnly;

  public RuleRoutes(LeaderOnlyHandlers leaderOnly) {
    this.leaderOnly = leaderOnly;
  }

  public void addTo(Router router) {
    router
        .get(CONFIG + "/rules", scan(RuleRoutes::all))
        .post(CONFIG + "/rules", handler(RuleRoutes::putAll))
        .post(CONFIG + "/rules/batch", handler(RuleRoutes::batch))
        .get(CONFIG + "/rules/group/{group}", scan(RuleRoutes::ofGroup))
        .get(CONFIG + "/rules/region/{region}", handler(RuleRoutes::ofRegion))
        .get(CONFIG + "/rules/region/{region}/detail", scan(RuleRoutes::fitOfRegion))
        .get(CONFIG + "/rules/key/{key}", handler(RuleRoutes::atKey))
        .get(CONFIG + "/rule/{group}/{id}", handler(RuleRoutes::get))
        .post(CONFIG + "/rule", handler(RuleRoutes::put))
        .delete(CONFIG + "/rule/{group}/{id}", handler(RuleRoutes::delete))
        .get(CONFIG + "/rule_groups", scan(RuleRoutes::groups))
        .get(CONFIG + "/rule_group/{id}", scan(RuleRoutes::group))
        .post(CONFIG + "/rule_group", handler(RuleRoutes::putGroup))
        .delete(CONFIG + "/rule_group/{id}", handler(RuleRoutes::deleteGroup))
        .get(BUNDLE, scan(RuleRoutes::bundles))
        .post(BUNDLE, handler(RuleRoutes::putBundles))
        .get(BUNDLE + "/{group}", handler(RuleRoutes::bundleOfGroup))
        .post(BUNDLE + "/{group}", handler(RuleRoutes::putBundle))
        .delete(BUNDLE + "/{group}", handler(RuleRoutes::deleteBundle));
  }

  private HttpHandler handler(LeaderOnlyHandlers.SessionHandler call) {
    return leaderOnly.handler(ifEnabled(call));
  }

  private HttpHandler scan(LeaderOnlyHandlers.SessionHandler call) {
    return leaderOnly.scan(ifEnabled(call));
  }

  private static LeaderOnlyHandlers.SessionHandler ifEnabled(
      LeaderOnlyHandlers.SessionHandler call) {
    return (session, request) -> {
      if (!session.config().current().replication().enablePlacementRules()) {
        throw new HttpException(PRECONDITION_FAILED, "placement rules feature is disabled");
      }
      return call.handle(session, request);
    };
  }

  private static RuleSet rules(LeaderSession session) {
    return session.cluster().placement().current();
  }

  private static HttpResponse list(List<PlacementRule> rules) {
    return Json.streamed(Lists.transform(rules, RuleJson::rule));
  }

  private static HttpResponse all(LeaderSession session, HttpRequest request) {
    return list(rules(session).rules());
  }

  private static HttpResponse putAll(LeaderSession session, HttpRequest request) {
    List<PlacementRule> requested =
        Body.objects(rejectTypos(request)).stream().map(RuleJson::rule).toList();
    session.changeRules(draft -> requested.forEach(draft::put));
    return HttpResponse.json("Update rules successfully.");
  }

  private static HttpResponse batch(LeaderSession session, HttpRequest request) {
    List<Map<String, Object>> operations = Body.objects(rejectTypos(request));
    session.changeRules(draft -> {
      for (Map<String, Object> operation : operations) {
        apply(draft, operation);
      }
    });
    return HttpResponse.json("Batch operations successfully.");
  }

  private static void apply(PlacementRules.Draft draft, Map<String, Object> operation) {
    String action = Body.text(operation, "action");
    switch (action) {
      case "add" -> draft.put(RuleJson.rule(operation));
      case "del" -> {
        String group = Body.text(operation, "group_id");
        String id = String.valueOf(operation.getOrDefault("id", ""));
        boolean prefix = Boolean.TRUE.equals(operation.get("delete_by_id_prefix"));
        draft.deleteMatching(group, prefix ? name -> name.startsWith(id) : id::equals);
      }
      default -> throw new HttpException(400, "action must be add or del, but is " + action);
    }
  }

  private static HttpResponse ofGroup(LeaderSession session, HttpRequest request) {
    return list(rules(session).rulesInGroup(request.pathParameter("group")));
  }

  private static RegionInfo region(LeaderSession session, HttpRequest request) {
    RegionInfo region =
        session.cluster().image().regions().region(request.longPathParameter("region"));
    if (region == null) {
      throw new HttpException(404, "region not found");
    }
    return region;
  }

  private static HttpResponse ofRegion(LeaderSession session, HttpRequest request) {
    return list(rules(session).of(region(session, request)));
  }

  private static HttpResponse fitOfRegion(LeaderSession session, HttpRequest request) {
    ClusterImage image = session.cluster().image();
    RegionInfo region = region(session, request);
    RegionFit fit = RegionFitter.fit(rules(session).of(region), region, image);
    List<Object> ruleFits = new ArrayList<>();
    for (RuleFit ruleFit : fit.ruleFits()) {
      Map<String, Object> json = new LinkedHashMap<>();
      json.put("rule", RuleJson.rule(ruleFit.rule()));
      json.put("peers", ruleFit.peers().stream().map(Json::peer).toList());
      json.put("peers-different-role", ruleFit.misfits().stream().map(Json::peer).toList());
      json.put("isolation-score", ruleFit.isolation());
      ruleFits.add(json);
    }
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("rule-fits", ruleFits);
    json.put("orphan-peers", fit.orphans().stream().map(Json::peer).toList());
    return Json.streamed(json);
  }

  private static HttpResponse atKey(LeaderSession session, HttpRequest request) {
    String hex = request.pathParameter("key");
    try {
      return list(rules(session).at(HexFormat.of().parseHex(hex)));
    } catch (IllegalArgumentException e) {
      throw new HttpException(400, "key should be in hex format: " + hex);
    }
  }

  private static HttpResponse get(LeaderSession session, HttpRequest request) {
    PlacementRule rule =
        rules(session).rule(request.pathParameter("group"), request.pathParameter("id"));
    if (rule == null) {
      throw new HttpException(404, "rule not found");
    }
    return Json.streamed(RuleJson.rule(rule));
  }

  private static HttpResponse put(LeaderSession session, HttpRequest request) {
    PlacementRule rule = RuleJson.rule(Body.object(rejectTypos(request)));
    session.changeRules(draft -> draft.put(rule));
    return HttpResponse.json("Update rule successfully.");
  }

  private static HttpResponse delete(LeaderSession session, HttpRequest request) {
    session.changeRules(
        draft -> draft.delete(request.pathParameter("group"), request.pathParameter("id")));
    return HttpResponse.json("Delete rule successfully.");
  }

  private static HttpResponse groups(LeaderSession session, HttpRequest request) {
    return Json.streamed(Lists.transform(rules(session).groups(), RuleJson::group));
  }

  private static HttpResponse group(LeaderSession session, HttpRequest request) {
    String id = request.pathParameter("id");
    for (RuleGroup group : rules(session).groups()) {
      if (group.id().equals(id)) {
        return HttpResponse.json(RuleJson.group(group));
      }
    }
    throw new HttpException(404, "rule group not found");
  }

  private static HttpResponse putGroup(LeaderSession session, HttpRequest request) {
    RuleGroup group = RuleJson.group(Body.object(rejectTypos(request)));
    session.changeRules(draft -> draft.put(group));
    return HttpResponse.json("Update rule group successfully.");
  }

  private static HttpResponse deleteGroup(LeaderSession session, HttpRequest request) {
    session.changeRules(draft -> draft.deleteGroup(request.pathParameter("id")));
    return HttpResponse.json("Delete rule group successfully.");
  }

  private static Map<String, Object> bundle(RuleSet rules, RuleGroup group) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("group_id", group.id());
    json.put("group_index", group.index());
    json.put("group_override", group.override());
    json.put("rules", Lists.transform(rules.rulesInGroup(group.id()), RuleJson::rule));
    return json;
  }

  private static HttpResponse bundles(LeaderSession session, HttpRequest request) {
    RuleSet rules = rules(session);
    return Json.streamed(Lists.transform(rules.groups(), group -> bundle(rules, group)));
  }

  private static HttpResponse bundleOfGroup(LeaderSession session, HttpRequest request) {
    RuleSet rules = rules(session);
    return Json.streamed(bundle(rules, rules.group(request.pathParameter("group"))));
  }

  private static HttpResponse putBundles(LeaderSession session, HttpRequest request) {
    List<Map<String, Object>> requested = Body.objects(rejectTypos(request));
    boolean partial = request.query().containsKey("partial");
    session.changeRules(draft -> {
      List<String> kept = requested.stream().map(bundle -> Body.text(bundle, "group_id")).toList();
      for (String group : draft.groupIds()) {
        if (!partial && !kept.contains(group)) {
          draft.deleteMatching(group, id -> true);
          draft.deleteGroup(group);
        }
      }
      requested.forEach(bundle -> replace(draft, Body.text(bundle, "group_id"), bundle));
    });
    return HttpResponse.json("Update rules and groups successfully.");
  }

  private static HttpResponse putBundle(LeaderSession session, HttpRequest request) {
    Map<String, Object> bundle = Body.object(rejectTypos(request));
    String group = request.pathParameter("group");
    session.changeRules(draft -> replace(draft, group, bundle));
    return HttpResponse.json("Update group and rules successfully.");
  }

  /** Replaces the group and all its rules with the bundle. */
  private static void replace(
      PlacementRules.Draft draft, String group, Map<String, Object> bundle) {
    Object bundleGroup = bundle.getOrDefault("group_id", "");
    if (!bundleGroup.equals("") && !bundleGroup.equals(group)) {
      throw new HttpException(
          400, Texts.format("group id %s does not match request URI %s", bundleGroup, group));
    }
    draft.deleteMatching(group, id -> true);
    Map<String, Object> settings = new LinkedHashMap<>();
    settings.put("id", group);
    settings.put("index", bundle.getOrDefault("group_index", 0));
    settings.put("override", bundle.getOrDefault("group_override", false));
    draft.put(RuleJson.group(settings));
    for (Map<String, Object> rule : Body.objects(bundle, "rules")) {
      Object owner = rule.getOrDefault("group_id", "");
      if (!owner.equals("") && !owner.equals(group)) {
        throw new HttpException(
            400, Texts.format("rule group %s does not match group ID %s", owner, group));
      }
      Map<String, Object> ruleWithGroup = new LinkedHashMap<>(rule);
      ruleWithGroup.put("group_id", group);
      draft.put(RuleJson.rule(ruleWithGroup));
    }
  }

  private static HttpResponse deleteBundle(LeaderSession session, HttpRequest request) {
    String group = request.pathParameter("group");
    Predicate<String> matcher = group::equals;
    if (request.query().containsKey("regexp")) {
      try {
        matcher = Pattern.compile(group).asPredicate();
      } catch (PatternSyntaxException e) {
        throw new HttpException(400, "not a regular expression: " + e.getMessage());
      }
    }
    Predicate<String> selected = matcher;
    session.changeRules(draft ->
        draft.groupIds().stream()
            .filter(selected)
            .forEach(id -> {
              draft.deleteMatching(id, any -> true);
              draft.deleteGroup(id);
            }));
    return HttpResponse.json("Delete group and rules successfully.");
  }

  private static HttpRequest rejectTypos(HttpRequest request) {
    return Body.rejectTypos(request, UnknownField.PLACEMENT_RULE_FIELDS);
  }
}
