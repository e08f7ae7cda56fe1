package io.rutile.pd.http;

import io.rutile.base.text.Texts;
import io.rutile.pd.cluster.BatchScatterer;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.cluster.RegionSplitter;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.RegionTree;
import io.rutile.pd.schedule.placement.RegionFitter;
import io.rutile.pd.schedule.placement.RuleSet;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Routes that scatter and split regions, prioritize their checks and report replication state. */
public final class RegionScheduleRoutes {
  private static final String REGIONS = "/pd/api/v1/regions";

  private static final int DEFAULT_RETRIES = 5;

  /** The maximum number of regions per range that are checked ahead of the patrol. */
  private static final int MAX_ACCELERATED_REGIONS = 256;

  private final LeaderOnlyHandlers leaderOnly;

  public RegionScheduleRoutes(LeaderOnlyHandlers leaderOnly) {
    this.leaderOnly = leaderOnly;
  }

  public void addTo(Router router) {
    router
        .get(REGIONS + "/replicated", leaderOnly.scan(RegionScheduleRoutes::replicated))
        .post(REGIONS + "/scatter", leaderOnly.handler(RegionScheduleRoutes::scatter))
        .post(REGIONS + "/split", leaderOnly.handler(RegionScheduleRoutes::split))
        .post(
            REGIONS + "/accelerate-schedule", leaderOnly.handler(RegionScheduleRoutes::accelerate))
        .post(
            REGIONS + "/accelerate-schedule/batch",
            leaderOnly.handler(RegionScheduleRoutes::accelerateAll));
  }

  private static RegionTree tree(LeaderSession session) {
    return session.cluster().image().regions().tree();
  }

  /** Whether every region in a range satisfies its placement rules. */
  private static HttpResponse replicated(LeaderSession session, HttpRequest request) {
    ClusterImage image = session.cluster().image();
    RuleSet rules = session.cluster().placement().current();
    byte[] start = RegionRoutes.hexKey(request.queryParameter("startKey", ""));
    byte[] end = RegionRoutes.hexKey(request.queryParameter("endKey", ""));
    boolean all =
        image.regions().tree().scan(start, end, 0).stream()
            .allMatch(region -> RegionFitter.fit(rules.of(region), region, image).isSatisfied());
    return HttpResponse.json(all ? "REPLICATED" : "INPROGRESS");
  }

  /** Scatters the named regions, or those of a range. */
  private static HttpResponse scatter(LeaderSession session, HttpRequest request) {
    Map<String, Object> body = Body.object(request);
    List<Long> regionIds = new ArrayList<>();
    if (body.get("regions_id") instanceof List<?> ids) {
      ids.forEach(id -> regionIds.add(Body.number(Map.of("regions_id", id), "regions_id")));
    } else {
      tree(session)
          .scan(
              RegionRoutes.hexKey(String.valueOf(body.getOrDefault("start_key", ""))),
              RegionRoutes.hexKey(String.valueOf(body.getOrDefault("end_key", ""))),
              0)
          .forEach(region -> regionIds.add(region.id()));
    }
    BatchScatterer.Outcome outcome =
        session
            .cluster()
            .scatterer()
            .scatter(
                regionIds, String.valueOf(body.getOrDefault("group", "")), retries(body), false);
    return HttpResponse.json(Map.of("processed-percentage", outcome.finishedPercentage()));
  }

  private static long retries(Map<String, Object> body) {
    return body.containsKey("retry_limit") ? Body.number(body, "retry_limit") : DEFAULT_RETRIES;
  }

  private static HttpResponse split(LeaderSession session, HttpRequest request) {
    Map<String, Object> body = Body.object(request);
    if (!(body.get("split_keys") instanceof List<?> texts)) {
      throw new HttpException(400, "split_keys should be provided.");
    }
    if (texts.isEmpty()) {
      throw new HttpException(400, "empty split keys.");
    }
    List<byte[]> keys =
        texts.stream().map(text -> RegionRoutes.hexKey(String.valueOf(text))).toList();
    RegionSplitter.Outcome outcome = session.cluster().splitter().split(keys, retries(body));
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("processed-percentage", outcome.finishedPercentage());
    json.put("regions-id", outcome.regionIds());
    return HttpResponse.json(json);
  }

  private static HttpResponse accelerate(LeaderSession session, HttpRequest request) {
    Map<String, Object> body = Body.object(request);
    addSuspectRegions(session, List.of(body));
    return HttpResponse.json(
        Texts.format(
            "Accelerate regions scheduling in a given range [%s,%s)",
            Body.text(body, "start_key"), Body.text(body, "end_key")));
  }

  private static HttpResponse accelerateAll(LeaderSession session, HttpRequest request) {
    List<Map<String, Object>> ranges = Body.objects(request);
    addSuspectRegions(session, ranges);
    return HttpResponse.json("Accelerate regions scheduling in " + ranges.size() + " ranges");
  }

  /** Queues the regions in these ranges to be checked ahead of the patrol. */
  private static void addSuspectRegions(LeaderSession session, List<Map<String, Object>> ranges) {
    Set<Long> found = new LinkedHashSet<>();
    for (Map<String, Object> range : ranges) {
      byte[] start = RegionRoutes.hexKey(Body.text(range, "start_key"));
      byte[] end = RegionRoutes.hexKey(Body.text(range, "end_key"));
      for (RegionInfo region : tree(session).scan(start, end, MAX_ACCELERATED_REGIONS)) {
        found.add(region.id());
      }
    }
    session
        .cluster()
        .schedule(coordinator -> {
          coordinator.addSuspectRegions(found);
          return Boolean.TRUE;
        });
  }
}
