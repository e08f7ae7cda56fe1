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
 * @param srcToleranceRatio a store is overloaded above this multiple of the mean
 * @param dstToleranceRatio the multiple of the mean that a target may reach in the second dimension
 * @param greatDecRatio the limit on the target's load after a move, relative to the source's before
 *     it
 * @param maxPeerNumber how many of a store's hottest peers are considered
 * @param readPriorities the first and second dimension for balancing reads
 * @param writeLeaderPriorities the same for writes by leader
 * @param writePeerPriorities the same for writes by peer
 * @param forbidRwType {@code read} or {@code write} to disable that kind, or {@code none}
 * @param leastRates the rates below which a region is not worth moving
 * @param idle settings of TiKV's PD that have no effect here, because this scheduler has one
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
    Load leastRates,
    Map<String, Object> idle) {
  private static final List<String> FORBIDDEN = List.of("none", "read", "write");
  private static final int MAX_PEERS = 10_000;
  private static final String LEAST_BYTES = "min-hot-byte-rate";
  private static final String LEAST_KEYS = "min-hot-key-rate";
  private static final String LEAST_QUERIES = "min-hot-query-rate";

  private static final Map<String, Object> IDLE = new LinkedHashMap<>();

  static {
    IDLE.put("min-hot-cpu-rate", 10.0);
    IDLE.put("max-zombie-rounds", 3);
    IDLE.put("pending-weight", 1.0);
    IDLE.put("byte-rate-rank-step-ratio", 0.05);
    IDLE.put("key-rate-rank-step-ratio", 0.05);
    IDLE.put("query-rate-rank-step-ratio", 0.05);
    IDLE.put("cpu-rate-rank-step-ratio", 0.05);
    IDLE.put("count-rank-step-ratio", 0.01);
    IDLE.put("minor-dec-ratio", 0.99);
    IDLE.put("strict-picking-store", "true");
    IDLE.put("enable-for-tiflash", "true");
    IDLE.put("rank-formula-version", "v2");
    IDLE.put("split-thresholds", 0.2);
    IDLE.put("history-sample-duration", "5m0s");
    IDLE.put("history-sample-interval", "30s");
  }

  private static final double MAX_RATIO = 100;

  static HotSettings parse(Map<String, ?> json) {
    String forbidden = json.containsKey("forbid-rw-type") ? text(json, "forbid-rw-type") : "none";
    if (!FORBIDDEN.contains(forbidden)) {
      throw new SchedulerException("forbid-rw-type must be one of " + FORBIDDEN);
    }
    return new HotSettings(
        Settings.decimal(json, "src-tolerance-ratio", 1.05, 1, MAX_RATIO),
        Settings.decimal(json, "dst-tolerance-ratio", 1.05, 1, MAX_RATIO),
        Settings.decimal(json, "great-dec-ratio", 0.95, 0, 1),
        Settings.whole(json, "max-peer-number", 60, 1, MAX_PEERS),
        priorities(json, "read-priorities", Dimension.QUERIES, Dimension.BYTES),
        priorities(json, "write-leader-priorities", Dimension.QUERIES, Dimension.BYTES),
        priorities(json, "write-peer-priorities", Dimension.BYTES, Dimension.KEYS),
        forbidden,
        new Load(
            rate(json, LEAST_BYTES, 100),
            rate(json, LEAST_KEYS, 10),
            rate(json, LEAST_QUERIES, 10)),
        idle(json));
  }

  private static double rate(Map<String, ?> json, String key, double otherwise) {
    return Settings.decimal(json, key, otherwise, 0, Double.MAX_VALUE);
  }

  private static Map<String, Object> idle(Map<String, ?> json) {
    Map<String, Object> idle = new LinkedHashMap<>();
    IDLE.forEach((key, otherwise) -> {
      Object given = json.get(key);
      boolean number = otherwise instanceof Number;
      if (given != null && number) {
        idle.put(key, rate(json, key, 0));
      } else {
        idle.put(key, given == null ? otherwise : String.valueOf(given));
      }
    });
    return idle;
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
    json.put(LEAST_BYTES, leastRates.bytes());
    json.put(LEAST_KEYS, leastRates.keys());
    json.put(LEAST_QUERIES, leastRates.queries());
    json.putAll(idle);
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
