package io.rutile.pd.http;

import io.rutile.base.clock.Clock;
import io.rutile.pd.cluster.Cluster;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreRegions;
import io.rutile.pd.schedule.SchedulingCoordinator;
import io.rutile.pd.schedule.hot.HotKind;
import io.rutile.pd.schedule.hot.HotPeer;
import io.rutile.pd.schedule.hot.HotRecord;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorStep;
import io.rutile.proto.pdpb.OperatorStatus;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The route for store load and recent moves between stores. */
public final class TrendRoutes {
  private final LeaderOnlyHandlers leaderOnly;
  private final Clock clock;

  public TrendRoutes(LeaderOnlyHandlers leaderOnly, Clock clock) {
    this.leaderOnly = leaderOnly;
    this.clock = clock;
  }

  public void addTo(Router router) {
    router.get("/pd/api/v1/trend", leaderOnly.scan(this::trend));
  }

  private HttpResponse trend(LeaderSession session, HttpRequest request) {
    long now = clock.wallMillis() / 1000;
    long from = request.longQueryParameter("from", 0);
    Cluster cluster = session.cluster();
    Map<String, Object> json =
        cluster.schedule(coordinator -> {
          ClusterImage image = cluster.image();
          Map<String, Object> result = new LinkedHashMap<>();
          result.put(
              "stores",
              image.liveStores().stream().map(s -> store(s, image, coordinator)).toList());
          Map<String, Object> history = new LinkedHashMap<>();
          history.put("start", from);
          history.put("end", now);
          history.put("entries", moves(coordinator, image.nowNanos(), now - from));
          result.put("history", history);
          return result;
        });
    return Json.streamed(json);
  }

  private static Map<String, Object> store(
      StoreInfo store, ClusterImage image, SchedulingCoordinator coordinator) {
    StoreRegions regions = image.regions().onStore(store.id());
    long maxDown = image.config().schedule().maxStoreDownTime().duration().toNanos();
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", Json.id(store.id()));
    json.put("address", store.meta().getAddress());
    json.put("state_name", store.stateName(image.nowNanos(), maxDown));
    json.put("capacity", store.stats().getCapacity());
    json.put("available", store.stats().getAvailable());
    json.put("region_count", regions.regionCount());
    json.put("leader_count", regions.leaderCount());
    if (store.meta().getStartTimestamp() > 0) {
      json.put("start_ts", Units.time(store.meta().getStartTimestamp() * 1000));
    }
    if (store.meta().getLastHeartbeat() > 0) {
      json.put("last_heartbeat_ts", Units.time(store.meta().getLastHeartbeat() / 1_000_000));
    }
    for (HotKind kind : HotKind.values()) {
      String kindName = HotRecord.kindName(kind);
      json.put(
          "hot_" + kindName + "_flow",
          coordinator.hot().hotPeerLoad(kind, store.id(), false).bytes());
      List<Double> flows = new ArrayList<>();
      for (HotPeer peer : coordinator.hot().onStore(kind, store.id())) {
        flows.add(peer.load().bytes());
      }
      json.put("hot_" + kindName + "_region_flows", flows);
    }
    return json;
  }

  private record Move(long from, long to, String kind) implements Comparable<Move> {
    @Override
    public int compareTo(Move other) {
      int byFrom = Long.compare(from, other.from);
      int byTo = byFrom != 0 ? byFrom : Long.compare(to, other.to);
      return byTo != 0 ? byTo : kind.compareTo(other.kind);
    }
  }

  private static List<Object> moves(
      SchedulingCoordinator coordinator, long nowNanos, long withinSeconds) {
    Map<Move, Integer> counts = new TreeMap<>();
    for (Operator operator : coordinator.operators().ended()) {
      boolean recent = (nowNanos - operator.endNanos()) / 1_000_000_000L <= withinSeconds;
      if (recent && operator.status() == OperatorStatus.SUCCESS) {
        count(operator, counts);
      }
    }
    List<Object> entries = new ArrayList<>();
    counts.forEach((move, count) -> {
      Map<String, Object> entry = new LinkedHashMap<>();
      entry.put("from", move.from);
      entry.put("to", move.to);
      entry.put("kind", move.kind);
      entry.put("count", count);
      entries.add(entry);
    });
    return entries;
  }

  private static void count(Operator operator, Map<Move, Integer> counts) {
    long toStore = 0;
    long fromStore = 0;
    for (OperatorStep step : operator.steps()) {
      switch (step) {
        case OperatorStep.MoveLeader move ->
            counts.merge(new Move(move.fromStore(), move.toStore(), "leader"), 1, Integer::sum);
        case OperatorStep.AddLearner add -> toStore = add.store();
        case OperatorStep.RemovePeer remove -> fromStore = remove.store();
        case OperatorStep.PromoteLearner other -> {}
        case OperatorStep.EnterJoint other -> {}
        case OperatorStep.LeaveJoint other -> {}
        case OperatorStep.MergeRegion other -> {}
        case OperatorStep.Split other -> {}
      }
    }
    if (toStore != 0 && fromStore != 0) {
      counts.merge(new Move(fromStore, toStore, "region"), 1, Integer::sum);
    }
  }
}
