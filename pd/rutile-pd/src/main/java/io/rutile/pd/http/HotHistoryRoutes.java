package io.rutile.pd.http;

import com.google.common.hash.Hashing;
import io.rutile.base.clock.Clock;
import io.rutile.pd.schedule.hot.HotHistory;
import io.rutile.pd.schedule.hot.HotRecord;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The route for the hot region history. Each member has only the history of its own leader terms,
 * so a client that wants all of it queries every member, as TiDB does.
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
    Predicate<HotRecord> matcher =
        filter(body, "region_ids", HotRecord::regionId)
            .and(filter(body, "store_ids", HotRecord::storeId))
            .and(filter(body, "peer_ids", HotRecord::peerId))
            .and(filter(body, "is_leaders", HotRecord::leader))
            .and(filter(body, "is_learners", HotRecord::learner))
            .and(filter(body, "hot_region_type", HotRecord::kind));
    return HttpResponse.streamedJson(json -> {
      json.writeStartObject().writeArrayPropertyStart("history_hot_region");
      history.find(from, to, matcher).forEachOrdered(record -> json.writePOJO(record.toJson()));
      json.writeEndArray().writeEndObject();
    });
  }

  /**
   * Returns a filter that matches the values in a list field. A missing or empty list matches all
   * records. Only hashes of the values are kept, because the filter stays on the heap until the
   * client has read the whole response.
   */
  private static Predicate<HotRecord> filter(
      Map<String, Object> body, String list, Function<HotRecord, Object> field) {
    if (!(body.get(list) instanceof List<?> values) || values.isEmpty()) {
      return _ -> true;
    }
    long[] hashes = values.stream().mapToLong(HotHistoryRoutes::hash).sorted().distinct().toArray();
    return record -> Arrays.binarySearch(hashes, hash(field.apply(record))) >= 0;
  }

  private static long hash(Object value) {
    return Hashing.murmur3_128().hashUnencodedChars(String.valueOf(value)).asLong();
  }
}
