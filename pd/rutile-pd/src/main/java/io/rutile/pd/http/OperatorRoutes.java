package io.rutile.pd.http;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.rutile.base.clock.Clock;
import io.rutile.pd.cluster.Cluster;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.schedule.AdminOperators;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorStep;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Routes that list running and recently finished operators, and add or cancel them manually. */
public final class OperatorRoutes {
  private static final String OPERATORS = "/pd/api/v1/operators";

  private static final int PAGE_SIZE = 1024;

  private final LeaderOnlyHandlers leaderOnly;
  private final Clock clock;

  public OperatorRoutes(LeaderOnlyHandlers leaderOnly, Clock clock) {
    this.leaderOnly = leaderOnly;
    this.clock = clock;
  }

  public void addTo(Router router) {
    router
        .get(OPERATORS, leaderOnly.scan(OperatorRoutes::all))
        .post(OPERATORS, leaderOnly.handler(OperatorRoutes::add))
        .delete(OPERATORS, leaderOnly.handler(OperatorRoutes::removeAll))
        .get(OPERATORS + "/records", leaderOnly.scan(this::records))
        .get(OPERATORS + "/{region}", leaderOnly.handler(OperatorRoutes::get))
        .delete(OPERATORS + "/{region}", leaderOnly.handler(OperatorRoutes::remove));
  }

  private static String describe(Operator operator, long nowNanos) {
    return operator + " running for " + operator.runningMillis(nowNanos) + "ms";
  }

  private static Map<String, Object> toJson(Operator operator, long nowNanos) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("desc", operator.description());
    json.put("region_id", operator.regionId());
    json.put("kind", operator.kind().wireName());
    json.put("status", operator.status().name());
    json.put("steps", operator.steps().stream().map(OperatorStep::toString).toList());
    json.put("current_step", operator.currentStep().toString());
    json.put("running_ms", operator.runningMillis(nowNanos));
    if (!operator.endReason().isEmpty()) {
      json.put("end_reason", operator.endReason());
    }
    return json;
  }

  private static boolean asObjects(HttpRequest request) {
    return request.query().containsKey("object");
  }

  private static Object format(Operator operator, long nowNanos, boolean asObject) {
    return asObject ? toJson(operator, nowNanos) : describe(operator, nowNanos);
  }

  private static HttpResponse all(LeaderSession session, HttpRequest request) {
    List<String> kinds = request.query().getOrDefault("kind", List.of());
    Predicate<Operator> matcher =
        operator ->
            kinds.isEmpty()
                || kinds.contains(operator.kind().wireName())
                || kinds.contains(operator.description());
    boolean asObjects = asObjects(request);
    Cluster cluster = session.cluster();
    List<Operator> all =
        cluster.schedule(
            coordinator -> coordinator.operators().all().stream().filter(matcher).toList());
    List<List<Object>> pages =
        Lists.transform(
            Lists.partition(all, PAGE_SIZE), page -> formatPage(cluster, page, asObjects));
    return Json.streamed(Iterables.concat(pages).iterator());
  }

  /**
   * Formats one page of operators on the cluster loop, the only thread that may read their
   * progress.
   */
  private static List<Object> formatPage(Cluster cluster, List<Operator> page, boolean asObjects) {
    return cluster.schedule(_ ->
        page.stream()
            .map(operator -> format(operator, cluster.image().nowNanos(), asObjects))
            .toList());
  }

  private HttpResponse records(LeaderSession session, HttpRequest request) {
    Cluster cluster = session.cluster();
    return Json.streamed(
        cluster.schedule(coordinator -> {
          List<Object> records = new ArrayList<>();
          for (Operator operator : coordinator.operators().ended()) {
            Map<String, Object> json = toJson(operator, cluster.image().nowNanos());
            long agoNanos = clock.monotonicNanos() - operator.endNanos();
            json.put("end_time_ms", clock.wallMillis() - TimeUnit.NANOSECONDS.toMillis(agoNanos));
            records.add(json);
          }
          return records;
        }));
  }

  private static HttpResponse get(LeaderSession session, HttpRequest request) {
    long region = request.longPathParameter("region");
    Cluster cluster = session.cluster();
    boolean asObjects = asObjects(request);
    return HttpResponse.json(
        cluster.schedule(coordinator -> {
          Operator operator = coordinator.operators().latest(region);
          if (operator == null) {
            throw new HttpException(404, "operator not found");
          }
          return format(operator, cluster.image().nowNanos(), asObjects);
        }));
  }

  private static HttpResponse remove(LeaderSession session, HttpRequest request) {
    long region = request.longPathParameter("region");
    Cluster cluster = session.cluster();
    boolean removed =
        cluster.schedule(coordinator ->
            coordinator
                .operators()
                .cancel(region, "removed by an administrator", cluster.image().nowNanos()));
    if (!removed) {
      throw new HttpException(404, "operator not found");
    }
    return HttpResponse.json("The pending operator is canceled.");
  }

  private static HttpResponse removeAll(LeaderSession session, HttpRequest request) {
    Cluster cluster = session.cluster();
    cluster.schedule(coordinator -> {
      for (Operator operator : coordinator.operators().all()) {
        coordinator
            .operators()
            .cancel(operator.regionId(), "removed by an administrator", cluster.image().nowNanos());
      }
      return Boolean.TRUE;
    });
    return HttpResponse.json("All pending operators are canceled.");
  }

  private static HttpResponse add(LeaderSession session, HttpRequest request) {
    Map<String, Object> body = Body.object(request);
    AdminOperators.Request operatorRequest = parseRequest(body);
    Optional<String> rejection = session.cluster().submit(operatorRequest);
    if (rejection.isPresent()) {
      throw ClusterException.unknown(rejection.get());
    }
    return HttpResponse.json("The operator is created.");
  }

  private static AdminOperators.Request parseRequest(Map<String, Object> body) {
    String name = Body.text(body, "name");
    return switch (name) {
      case "transfer-leader" ->
          new AdminOperators.TransferLeader(
              Body.number(body, "region_id"), Body.number(body, "to_store_id"));
      case "transfer-region" ->
          new AdminOperators.TransferRegion(
              Body.number(body, "region_id"), numbers(body, "to_store_ids"));
      case "transfer-peer" ->
          new AdminOperators.TransferPeer(
              Body.number(body, "region_id"),
              Body.number(body, "from_store_id"),
              Body.number(body, "to_store_id"));
      case "add-peer" ->
          new AdminOperators.AddPeer(
              Body.number(body, "region_id"), Body.number(body, "store_id"), false);
      case "add-learner" ->
          new AdminOperators.AddPeer(
              Body.number(body, "region_id"), Body.number(body, "store_id"), true);
      case "remove-peer" ->
          new AdminOperators.RemovePeer(
              Body.number(body, "region_id"), Body.number(body, "store_id"));
      case "remove-damaged-peers" ->
          new AdminOperators.RemoveCorruptPeers(Body.number(body, "store_id"));
      case "merge-region" ->
          new AdminOperators.Merge(
              Body.number(body, "source_region_id"), Body.number(body, "target_region_id"));
      case "split-region" ->
          new AdminOperators.Split(
              Body.number(body, "region_id"), Body.text(body, "policy"), keys(body));
      case "scatter-region" ->
          new AdminOperators.Scatter(
              Body.number(body, "region_id"),
              String.valueOf(body.getOrDefault("group", "")),
              false);
      default -> throw new HttpException(400, "unknown operator " + name);
    };
  }

  private static List<Long> numbers(Map<String, Object> body, String key) {
    if (!(body.get(key) instanceof List<?> list)) {
      throw new HttpException(400, key + " is missing");
    }
    List<Long> numbers = new ArrayList<>();
    for (Object element : list) {
      numbers.add(Body.number(Map.of(key, String.valueOf(element)), key));
    }
    return numbers;
  }

  private static List<byte[]> keys(Map<String, Object> body) {
    List<byte[]> keys = new ArrayList<>();
    if (body.get("keys") instanceof List<?> list) {
      for (Object element : list) {
        try {
          keys.add(HexFormat.of().parseHex(String.valueOf(element)));
        } catch (IllegalArgumentException e) {
          throw new HttpException(400, "split key is not hexadecimal: " + element);
        }
      }
    }
    return keys;
  }
}
