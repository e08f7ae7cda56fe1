package io.rutile.pd.http;

import io.rutile.base.clock.Clock;
import io.rutile.pd.schedule.hot.HotHistory;
import io.rutile.pd.schedule.hot.HotRecord;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The page of what was hot. Each member answers for the time in which it led, so whoever wants all
 * of it asks every member, as TiDB does.
 */
public final class HotHistoryRoutes {
  private final HotHistory history;
  private final Clock clock;

  public HotHistoryRoutes(HotHistory history, Clock clock) {
    this.history = history;
    this.clock = clock;
  }

  public void addTo(Router router) {
    router.get("/pd/api/v1/hotspot/regions/history", this::find);
  }

  private HttpResponse find(HttpRequest request) {
    Map<String, Object> body = request.bodyText().isBlank() ? Map.of() : Body.object(request);
    long from = body.containsKey("start_time") ? Body.number(body, "start_time") : 0;
    long to = body.containsKey("end_time") ? Body.number(body, "end_time") : clock.wallMillis();
    if (from > to) {
      throw new HttpException(400, "start_time is after end_time");
    }
    Predicate<HotRecord> wanted =
        record ->
            isAsked(body, "region_ids", record.regionId())
                && isAsked(body, "store_ids", record.storeId())
                && isAsked(body, "peer_ids", record.peerId())
                && isAsked(body, "is_leaders", record.leader())
                && isAsked(body, "is_learners", record.learner())
                && isAsked(body, "hot_region_type", record.kind());
    return HttpResponse.streamedJson(json -> {
      json.writeStartObject().writeArrayPropertyStart("history_hot_region");
      history.find(from, to, wanted).forEachOrdered(record -> json.writePOJO(record.toJson()));
      json.writeEndArray().writeEndObject();
    });
  }

  /** Whether the list, when there is one, has the value. */
  private static boolean isAsked(Map<String, Object> body, String list, Object value) {
    return !(body.get(list) instanceof List<?> values)
        || values.isEmpty()
        || values.stream().anyMatch(one -> one.toString().equals(value.toString()));
  }
}
