package io.rutile.pd.resource;

import io.rutile.base.config.ReadableDuration;
import io.rutile.meta.MetaKv;
import io.rutile.pd.config.ConfigException;
import io.rutile.pd.config.GoDuration;
import java.util.LinkedHashMap;
import java.util.Map;
import tools.jackson.databind.json.JsonMapper;

/**
 * The settings of the clients' resource controller: request costs in request units (RU), and how
 * long to wait for tokens. Clients read and watch them in the replicated store, and fail to start
 * if the key is missing. Stateless.
 */
public final class ControllerSettings {
  public static final String KEY = "resource_group/controller";

  private static final String COSTS_KEY = "request-unit";
  private static final String ADDRESS = "push-metrics-address";

  private ControllerSettings() {}

  /** Writes the defaults, unless the key exists. */
  public static void initialize(MetaKv meta) {
    if (meta.get(KEY) == null) {
      meta.exempt().putIfAbsent(KEY, JsonMapper.shared().writeValueAsBytes(defaults()));
    }
  }

  /** The stored settings, merged over the defaults. */
  public static Map<String, Object> read(MetaKv meta) {
    Map<String, Object> settings = defaults();
    byte[] stored = meta.get(KEY);
    if (stored != null) {
      Map<?, ?> storedSettings = JsonMapper.shared().readValue(stored, Map.class);
      storedSettings.forEach((key, value) -> settings.put(String.valueOf(key), value));
    }
    return settings;
  }

  /**
   * Changes settings, all or none. Costs may be named with or without their section.
   *
   * @throws ConfigException if a setting is unknown, or its value has the wrong type
   */
  public static void change(MetaKv meta, Map<String, Object> changes) {
    Map<String, Object> settings = read(meta);
    Map<String, Object> costs = new LinkedHashMap<>(costs());
    if (settings.get(COSTS_KEY) instanceof Map<?, ?> stored) {
      stored.forEach((key, value) -> costs.put(String.valueOf(key), value));
    }
    changes.forEach((name, value) -> {
      String costName =
          name.startsWith(COSTS_KEY + ".") ? name.substring(COSTS_KEY.length() + 1) : name;
      if (costs.containsKey(costName)) {
        costs.put(costName, parseCost(name, value));
      } else if (settings.get(name) instanceof String current) {
        settings.put(name, text(name, current, value));
      } else {
        throw new ConfigException("config item " + name + " not found");
      }
    });
    settings.put(COSTS_KEY, costs);
    meta.exemptUpTo(MetaKv.MAX_DOCUMENT_BYTES)
        .put(KEY, JsonMapper.shared().writeValueAsBytes(settings));
  }

  private static double parseCost(String name, Object value) {
    if (value instanceof Number number && number.doubleValue() >= 0) {
      return number.doubleValue();
    }
    throw new ConfigException(name + " must be a non-negative number, not " + value);
  }

  /** Validates a value against the type of the current one: duration, boolean or string. */
  private static String text(String name, String current, Object value) {
    String text = String.valueOf(value);
    if (current.equals("true") || current.equals("false")) {
      if (!text.equals("true") && !text.equals("false")) {
        throw new ConfigException(name + " must be true or false, not " + text);
      }
    } else if (!name.equals(ADDRESS)) {
      try {
        return GoDuration.text(ReadableDuration.parse(text).duration());
      } catch (IllegalArgumentException e) {
        throw new ConfigException(name + ": " + e.getMessage());
      }
    }
    return text;
  }

  private static Map<String, Object> defaults() {
    Map<String, Object> settings = new LinkedHashMap<>();
    settings.put("degraded-mode-wait-duration", "0s");
    settings.put("ltb-max-wait-duration", "30s");
    settings.put("ltb-token-rpc-max-delay", "1s");
    settings.put(COSTS_KEY, costs());
    settings.put("enable-controller-trace-log", "false");
    settings.put(ADDRESS, "");
    settings.put("push-metrics-interval", "0s");
    return settings;
  }

  /** One request unit is 8 reads, 64 KiB read, one write, 1 KiB written, or 3 ms of CPU time. */
  private static Map<String, Double> costs() {
    Map<String, Double> costs = new LinkedHashMap<>();
    costs.put("read-base-cost", 1.0 / 8);
    costs.put("read-per-batch-base-cost", 1.0 / 2);
    costs.put("read-cost-per-byte", 1.0 / (64 * 1024));
    costs.put("write-base-cost", 1.0);
    costs.put("write-per-batch-base-cost", 1.0);
    costs.put("write-cost-per-byte", 1.0 / 1024);
    costs.put("read-cpu-ms-cost", 1.0 / 3);
    return costs;
  }
}
