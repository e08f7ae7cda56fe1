package io.rutile.pd.http;

import com.google.common.collect.Lists;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.cluster.StoreProgress;
import io.rutile.pd.cluster.StoreProgress.Progress;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreSettings;
import io.rutile.pd.schedule.checker.MissingReplicas;
import io.rutile.pd.schedule.operator.StoreLimits;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Routes that inspect and administer stores. */
public final class StoreRoutes {
  private static final String V1 = "/pd/api/v1";
  private static final int TOMBSTONE = 2;

  private final LeaderOnlyHandlers leaderOnly;

  public StoreRoutes(LeaderOnlyHandlers leaderOnly) {
    this.leaderOnly = leaderOnly;
  }

  public void addTo(Router router) {
    router
        .get(V1 + "/stores", leaderOnly.handler(StoreRoutes::all))
        .delete(V1 + "/stores/remove-tombstone", leaderOnly.handler(StoreRoutes::removeTombstones))
        .get(V1 + "/stores/check", leaderOnly.handler(StoreRoutes::check))
        .get(V1 + "/stores/progress", leaderOnly.handler(StoreRoutes::progress))
        .get(V1 + "/store/{id}", leaderOnly.handler(StoreRoutes::get))
        .delete(V1 + "/store/{id}", leaderOnly.handler(StoreRoutes::remove))
        .post(V1 + "/store/{id}/state", leaderOnly.handler(StoreRoutes::setState))
        .post(V1 + "/store/{id}/label", leaderOnly.handler(StoreRoutes::setLabels))
        .delete(V1 + "/store/{id}/label", leaderOnly.handler(StoreRoutes::deleteLabel))
        .post(V1 + "/store/{id}/weight", leaderOnly.handler(StoreRoutes::setWeight))
        .get(V1 + "/stores/limit", leaderOnly.handler(StoreRoutes::limits))
        .post(V1 + "/stores/limit", leaderOnly.handler(StoreRoutes::setLimits))
        .post(V1 + "/store/{id}/limit", leaderOnly.handler(StoreRoutes::setLimit))
        .get(V1 + "/labels", leaderOnly.handler(StoreRoutes::labels))
        .get(V1 + "/labels/stores", leaderOnly.handler(StoreRoutes::storesWithLabel));
  }

  private static HttpResponse limits(LeaderSession session, HttpRequest request) {
    Map<String, Object> json = new LinkedHashMap<>();
    ClusterImage image = session.cluster().image();
    for (StoreInfo store : image.liveStores()) {
      Map<String, Object> limits = new LinkedHashMap<>();
      limits.put("add-peer", Json.number(StoreLimits.perMinute(store, true, image)));
      limits.put("remove-peer", Json.number(StoreLimits.perMinute(store, false, image)));
      json.put(String.valueOf(store.id()), limits);
    }
    return HttpResponse.json(json);
  }

  /**
   * Sets the limits of the stores with any of the given labels. If no labels are given, sets them
   * for all current and future stores.
   */
  private static HttpResponse setLimits(LeaderSession session, HttpRequest request) {
    Map<String, Object> body = Body.object(request);
    UnaryOperator<StoreSettings> change = limits(body);
    if (body.get("labels") == null) {
      session.cluster().stores().setAllLimits(change);
    } else if (body.get("labels") instanceof Map<?, ?> labels) {
      for (StoreInfo store : session.cluster().image().liveStores()) {
        if (labels.entrySet().stream()
            .anyMatch(label ->
                hasLabel(
                    store, String.valueOf(label.getKey()), String.valueOf(label.getValue())))) {
          setLimit(session, store, change);
        }
      }
    } else {
      throw new HttpException(400, "labels must be an object of names and values");
    }
    return HttpResponse.json("Set store limit successfully.");
  }

  /**
   * Whether the store has the label. TiKV stores match {@code engine=tikv}, although they usually
   * have no engine label.
   */
  private static boolean hasLabel(StoreInfo store, String key, String value) {
    return store.label(key).equals(value)
        || (key.equals("engine") && value.equals("tikv") && !store.isTiFlash());
  }

  private static HttpResponse setLimit(LeaderSession session, HttpRequest request) {
    setLimit(session, session.cluster().store(id(request)), limits(Body.object(request)));
    return HttpResponse.json("The store's limit is updated.");
  }

  private static void setLimit(
      LeaderSession session, StoreInfo store, UnaryOperator<StoreSettings> change) {
    session.cluster().stores().setLimits(store.id(), change);
  }

  /** Parses a store limit change. A missing type sets both limits. */
  private static UnaryOperator<StoreSettings> limits(Map<String, Object> body) {
    Double rate = "auto".equals(body.get("rate")) ? null : Body.decimal(body, "rate", -1);
    String type = String.valueOf(body.getOrDefault("type", "all"));
    return switch (type) {
      case "add-peer" -> settings -> settings.withLimits(rate, settings.removePeerPerMinute());
      case "remove-peer" -> settings -> settings.withLimits(settings.addPeerPerMinute(), rate);
      case "all" -> settings -> settings.withLimits(rate, rate);
      default -> throw new HttpException(400, "unknown limit type " + type);
    };
  }

  private static HttpResponse storesWithLabel(LeaderSession session, HttpRequest request) {
    String name = request.queryParameter("name", "");
    String value = request.queryParameter("value", "");
    ClusterImage image = session.cluster().image();
    List<StoreInfo> stores = new ArrayList<>();
    for (StoreInfo store : image.liveStores()) {
      String labelValue = store.label(name);
      if (value.isEmpty() ? !labelValue.isEmpty() : labelValue.equals(value)) {
        stores.add(store);
      }
    }
    return Json.streamed(toJson(stores, image));
  }

  private static HttpResponse all(LeaderSession session, HttpRequest request) {
    ClusterImage image = session.cluster().image();
    List<String> states = request.query().getOrDefault("state", List.of());
    List<StoreInfo> stores = new ArrayList<>();
    for (StoreInfo store : image.storeList()) {
      int state = store.meta().getStateValue();
      boolean included =
          states.isEmpty() ? state != TOMBSTONE : states.contains(String.valueOf(state));
      if (included) {
        stores.add(store);
      }
    }
    return Json.streamed(toJson(stores, image));
  }

  /** Lists stores by state name, including the derived states Disconnected and Down. */
  private static HttpResponse check(LeaderSession session, HttpRequest request) {
    ClusterImage image = session.cluster().image();
    long maxDown = image.config().schedule().maxStoreDownTime().duration().toNanos();
    List<String> states =
        request.query().getOrDefault("state", List.of()).stream()
            .map(state -> state.toLowerCase(Locale.ROOT))
            .toList();
    List<StoreInfo> stores = new ArrayList<>();
    for (StoreInfo store : image.storeList()) {
      String state = store.stateName(image.nowNanos(), maxDown).toLowerCase(Locale.ROOT);
      if (states.contains(state)) {
        stores.add(store);
      }
    }
    return Json.streamed(toJson(stores, image));
  }

  private static Map<String, Object> toJson(List<StoreInfo> stores, ClusterImage image) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("count", stores.size());
    json.put("stores", Lists.transform(stores, store -> Json.store(store, image)));
    return json;
  }

  private static HttpResponse progress(LeaderSession session, HttpRequest request) {
    StoreProgress stores = session.cluster().storeProgress();
    if (request.query().containsKey("all")) {
      return HttpResponse.json(
          stores.all().entrySet().stream()
              .map(entry -> describe(entry.getValue(), entry.getKey()))
              .toList());
    }
    String action = request.queryParameter("action", "");
    if (!request.queryParameter("id", "").isEmpty()) {
      long id = request.longQueryParameter("id", 0);
      return progress(stores.ofStore(id), id, "the given store ID: " + id);
    }
    if (action.isEmpty()) {
      throw new HttpException(400, "need query parameters");
    }
    return progress(stores.ofAction(action), 0, "the action: " + action);
  }

  private static HttpResponse progress(@Nullable Progress found, long storeId, String subject) {
    if (found == null) {
      throw new HttpException(
          404, "[PD:progress:ErrProgressNotFound]no progress found for " + subject);
    }
    return HttpResponse.json(describe(found, storeId));
  }

  private static Map<String, Object> describe(Progress found, long storeId) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("action", found.action().label());
    if (storeId != 0) {
      json.put("store_id", storeId);
    }
    json.put("progress", Json.number(found.done()));
    json.put("current_speed", Json.number(found.mibPerSecond()));
    json.put("left_seconds", Json.number(found.leftSeconds()));
    return json;
  }

  private static HttpResponse get(LeaderSession session, HttpRequest request) {
    ClusterImage image = session.cluster().image();
    StoreInfo store = session.cluster().store(id(request));
    Map<String, Object> json = Json.store(store, image);
    if (request.query().containsKey("missing-replicas")) {
      boolean addsPeers =
          session
              .cluster()
              .schedule(coordinator -> coordinator.makeUpDisabledReason(image) == null);
      MissingReplicas missing =
          addsPeers
              ? MissingReplicas.of(
                  store, session.cluster().schedule(coordinator -> coordinator.planning(image)))
              : MissingReplicas.NONE;
      json.put(
          "missing_replicas",
          Map.of("repairable", missing.repairable(), "without_quorum", missing.withoutQuorum()));
    }
    return HttpResponse.json(json);
  }

  private static long id(HttpRequest request) {
    return request.longPathParameter("id");
  }

  private static HttpResponse remove(LeaderSession session, HttpRequest request) {
    boolean force = request.query().containsKey("force");
    session.cluster().stores().remove(id(request), force);
    return HttpResponse.json(
        "The store is set as Offline; it becomes Tombstone once all its regions have been moved.");
  }

  private static HttpResponse removeTombstones(LeaderSession session, HttpRequest request) {
    session.cluster().stores().deleteTombstones();
    return HttpResponse.json("Remove tombstone successfully.");
  }

  private static HttpResponse setState(LeaderSession session, HttpRequest request) {
    String state = request.queryParameter("state", "");
    switch (state.toLowerCase(Locale.ROOT)) {
      case "up" -> session.cluster().stores().cancelRemoval(id(request));
      case "offline" -> session.cluster().stores().remove(id(request), false);
      default -> throw new HttpException(400, "invalid state " + state);
    }
    return HttpResponse.json("The store's state is updated.");
  }

  private static HttpResponse setLabels(LeaderSession session, HttpRequest request) {
    List<StoreLabel> labels = new ArrayList<>();
    Body.object(request)
        .forEach((key, value) ->
            labels.add(
                StoreLabel.newBuilder().setKey(key).setValue(String.valueOf(value)).build()));
    boolean replace = request.query().containsKey("force");
    session.cluster().setStoreLabels(id(request), labels, replace);
    return HttpResponse.json("The store's label is updated.");
  }

  private static HttpResponse deleteLabel(LeaderSession session, HttpRequest request) {
    String key = request.bodyText();
    String labelKey = key.replace("\"", "").trim();
    List<StoreLabel> kept = new ArrayList<>();
    for (StoreLabel label : session.cluster().store(id(request)).meta().getLabelsList()) {
      if (!label.getKey().equalsIgnoreCase(labelKey)) {
        kept.add(label);
      }
    }
    if (kept.size() == session.cluster().store(id(request)).meta().getLabelsCount()) {
      throw new HttpException(500, "the label key " + labelKey + " does not exist");
    }
    session.cluster().setStoreLabels(id(request), kept, true);
    return HttpResponse.json(
        "The label " + labelKey + " is deleted for store " + id(request) + ".");
  }

  private static HttpResponse setWeight(LeaderSession session, HttpRequest request) {
    Map<String, Object> body = Body.object(request);
    StoreInfo store = session.cluster().store(id(request));
    session
        .cluster()
        .stores()
        .setWeights(
            store.id(),
            Body.decimal(body, "leader", store.settings().leaderWeight()),
            Body.decimal(body, "region", store.settings().regionWeight()));
    return HttpResponse.json("The store's weight is updated.");
  }

  private static HttpResponse labels(LeaderSession session, HttpRequest request) {
    Map<String, TreeSet<String>> values = new TreeMap<>();
    for (StoreInfo store : session.cluster().image().liveStores()) {
      for (StoreLabel label : store.meta().getLabelsList()) {
        values.computeIfAbsent(label.getKey(), k -> new TreeSet<>()).add(label.getValue());
      }
    }
    List<Object> pairs = new ArrayList<>();
    values.forEach((key, all) ->
        all.forEach(value -> {
          Map<String, Object> pair = new LinkedHashMap<>();
          pair.put("key", key);
          pair.put("value", value);
          pairs.add(pair);
        }));
    return HttpResponse.json(pairs);
  }
}
