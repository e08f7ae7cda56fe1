package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.schedule.hot.Dimension;
import io.rutile.pd.schedule.hot.Load;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The settings of the hot region scheduler, under PD's keys.
 *
 * @param srcToleranceRatio the multiple of the mean above which a store is overloaded
 * @param dstToleranceRatio the multiple of the mean that a target may reach in the second dimension
 * @param greatDecRatio the limit on the target's load after a move, relative to the source's before
 *     it
 * @param maxPeerNumber how many of a store's hottest peers are considered
 * @param readPriorities the first and second dimension for balancing reads
 * @param writeLeaderPriorities the first and second dimension for balancing writes by leader
 * @param writePeerPriorities the first and second dimension for balancing writes by peer
 * @param forbidRwType {@code read} or {@code write} to disable that kind, or {@code none}
 * @param minRates the rates below which a region is not worth moving
 * @param ignored settings of TiKV's PD that have no effect here, because this scheduler has one
 *     ranking formula and keeps its own history
 */
record HotSettings(
    double srcToleranceRatio,
    double dstToleranceRatio,
    double greatDecRatio,
    int maxPeerNumber,
    List<Dimension> readPriorities,
    List<Dimension> writeLeaderPriorities,
    List<Dimension> writePeerPriorities,
    String forbidRwType,
    Load minRates,
    Map<String, Object> ignored) {
  private static final List<String> FORBID_RW_TYPES = List.of("none", "read", "write");
  private static final int MAX_PEERS = 10_000;
  private static final String MIN_BYTE_RATE = "min-hot-byte-rate";
  private static final String MIN_KEY_RATE = "min-hot-key-rate";
  private static final String MIN_QUERY_RATE = "min-hot-query-rate";

  private static final Map<String, Object> IGNORED = new LinkedHashMap<>();

  static {
    IGNORED.put("min-hot-cpu-rate", 10.0);
    IGNORED.put("max-zombie-rounds", 3);
    IGNORED.put("pending-weight", 1.0);
    IGNORED.put("byte-rate-rank-step-ratio", 0.05);
    IGNORED.put("key-rate-rank-step-ratio", 0.05);
    IGNORED.put("query-rate-rank-step-ratio", 0.05);
    IGNORED.put("cpu-rate-rank-step-ratio", 0.05);
    IGNORED.put("count-rank-step-ratio", 0.01);
    IGNORED.put("minor-dec-ratio", 0.99);
    IGNORED.put("strict-picking-store", "true");
    IGNORED.put("enable-for-tiflash", "true");
    IGNORED.put("rank-formula-version", "v2");
    IGNORED.put("split-thresholds", 0.2);
    IGNORED.put("history-sample-duration", "5m0s");
    IGNORED.put("history-sample-interval", "30s");
  }

  private static final double MAX_RATIO = 100;

  static HotSettings parse(Map<String, ?> json) {
    String forbidden = json.containsKey("forbid-rw-type") ? text(json, "forbid-rw-type") : "none";
    if (!FORBID_RW_TYPES.contains(forbidden)) {
      throw new SchedulerException("forbid-rw-type must be one of " + FORBID_RW_TYPES);
    }
    return new HotSettings(
        Settings.decimal(json, "src-tolerance-ratio", 1.05, 1, MAX_RATIO),
        Settings.decimal(json, "dst-tolerance-ratio", 1.05, 1, MAX_RATIO),
        Settings.decimal(json, "great-dec-ratio", 0.95, 0, 1),
        Settings.integer(json, "max-peer-number", 60, 1, MAX_PEERS),
        priorities(json, "read-priorities", Dimension.QUERIES, Dimension.BYTES),
        priorities(json, "write-leader-priorities", Dimension.QUERIES, Dimension.BYTES),
        priorities(json, "write-peer-priorities", Dimension.BYTES, Dimension.KEYS),
        forbidden,
        new Load(
            rate(json, MIN_BYTE_RATE, 100),
            rate(json, MIN_KEY_RATE, 10),
            rate(json, MIN_QUERY_RATE, 10)),
        ignored(json));
  }

  private static double rate(Map<String, ?> json, String key, double defaultValue) {
    return Settings.decimal(json, key, defaultValue, 0, Double.MAX_VALUE);
  }

  private static Map<String, Object> ignored(Map<String, ?> json) {
    Map<String, Object> ignored = new LinkedHashMap<>();
    IGNORED.forEach((key, defaultValue) -> {
      Object value = json.get(key);
      boolean number = defaultValue instanceof Number;
      if (value != null && number) {
        ignored.put(key, rate(json, key, 0));
      } else {
        ignored.put(key, value == null ? defaultValue : String.valueOf(value));
      }
    });
    return ignored;
  }

  Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("src-tolerance-ratio", srcToleranceRatio);
    json.put("dst-tolerance-ratio", dstToleranceRatio);
    json.put("great-dec-ratio", greatDecRatio);
    json.put("max-peer-number", maxPeerNumber);
    json.put("read-priorities", names(readPriorities));
    json.put("write-leader-priorities", names(writeLeaderPriorities));
    json.put("write-peer-priorities", names(writePeerPriorities));
    json.put("forbid-rw-type", forbidRwType);
    json.put(MIN_BYTE_RATE, minRates.bytes());
    json.put(MIN_KEY_RATE, minRates.keys());
    json.put(MIN_QUERY_RATE, minRates.queries());
    json.putAll(ignored);
    return json;
  }

  private static String text(Map<String, ?> json, String key) {
    return String.valueOf(json.get(key));
  }

  /** Parses two dimension names, from a list or a comma-separated string. */
  private static List<Dimension> priorities(
      Map<String, ?> json, String key, Dimension first, Dimension second) {
    if (!json.containsKey(key)) {
      return List.of(first, second);
    }
    List<?> names =
        json.get(key) instanceof List<?> list ? list : List.of(text(json, key).split(","));
    List<Dimension> dimensions = new ArrayList<>();
    for (Object name : names) {
      for (Dimension dimension : Dimension.values()) {
        if (name(dimension).equals(String.valueOf(name).strip())) {
          dimensions.add(dimension);
        }
      }
    }
    if (names.size() != 2 || dimensions.stream().distinct().count() != 2) {
      throw new SchedulerException(key + " must be two of byte, key and query");
    }
    return List.copyOf(dimensions);
  }

  /** The dimension's name in the settings. */
  private static String name(Dimension dimension) {
    return switch (dimension) {
      case BYTES -> "byte";
      case KEYS -> "key";
      case QUERIES -> "query";
    };
  }

  private static List<String> names(List<Dimension> dimensions) {
    return dimensions.stream().map(HotSettings::name).toList();
  }
}
