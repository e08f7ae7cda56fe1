package io.rutile.pd.schedule.hot;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * An entry of the hot region history.
 *
 * @param updateMillis when it was recorded, by the wall clock
 * @param kind {@code read} or {@code write}
 * @param bytes the bytes per second; {@code keys} and {@code queries} are also per second
 * @param startKey the region's start key, in hexadecimal
 * @param endKey the region's end key, in hexadecimal
 */
public record HotRecord(
    long updateMillis,
    long regionId,
    long peerId,
    long storeId,
    boolean leader,
    boolean learner,
    String kind,
    int degree,
    double bytes,
    double keys,
    double queries,
    String startKey,
    String endKey) {

  /** The kind's name in PD's API. */
  public static String kindName(HotKind kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  /** Converts the record to JSON, with the field names of PD's API. */
  public Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("update_time", updateMillis);
    json.put("region_id", regionId);
    json.put("peer_id", peerId);
    json.put("store_id", storeId);
    json.put("is_leader", leader);
    json.put("is_learner", learner);
    json.put("hot_region_type", kind);
    json.put("hot_degree", degree);
    json.put("flow_bytes", bytes);
    json.put("key_rate", keys);
    json.put("query_rate", queries);
    json.put("start_key", startKey);
    json.put("end_key", endKey);
    return json;
  }

  /**
   * @throws IllegalArgumentException if a numeric field is invalid
   */
  static HotRecord fromJson(Map<String, ?> json) {
    return new HotRecord(
        longField(json, "update_time"),
        longField(json, "region_id"),
        longField(json, "peer_id"),
        longField(json, "store_id"),
        Boolean.TRUE.equals(json.get("is_leader")),
        Boolean.TRUE.equals(json.get("is_learner")),
        text(json, "hot_region_type"),
        (int) longField(json, "hot_degree"),
        Double.parseDouble(text(json, "flow_bytes")),
        Double.parseDouble(text(json, "key_rate")),
        Double.parseDouble(text(json, "query_rate")),
        text(json, "start_key"),
        text(json, "end_key"));
  }

  private static long longField(Map<String, ?> json, String key) {
    return Long.parseLong(text(json, key));
  }

  private static String text(Map<String, ?> json, String key) {
    return String.valueOf(json.get(key));
  }
}
