package io.rutile.pd.config;

import io.rutile.base.error.CorruptionException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * Temporary (TTL) overrides of the {@code schedule} section. Bulk import tools set limits this way,
 * so that the limits are restored even if the tool crashes. Immutable.
 *
 * @param items the overrides, by key within the section
 */
record TemporaryConfig(Map<String, Item> items) {
  static final TemporaryConfig NONE = new TemporaryConfig(Map.of());

  private static final String SECTION = "schedule.";

  /** The items that support a TTL in TiKV's PD. */
  private static final Set<String> ALLOWED =
      Set.of(
          "max-snapshot-count",
          "max-pending-peer-count",
          "max-merge-region-size",
          "max-merge-region-keys",
          "leader-schedule-limit",
          "region-schedule-limit",
          "replica-schedule-limit",
          "merge-schedule-limit",
          "hot-region-schedule-limit",
          "enable-location-replacement",
          "enable-tikv-split-region");

  private static final JsonMapper JSON = JsonMapper.shared();
  private static final TypeReference<Map<String, Item>> ITEMS = new TypeReference<>() {};

  /** An override that expires at {@code untilMillis} by the wall clock. */
  record Item(String value, long untilMillis) {}

  TemporaryConfig {
    items = Map.copyOf(items);
  }

  static TemporaryConfig parse(byte @Nullable [] stored) {
    try {
      return stored == null ? NONE : new TemporaryConfig(JSON.readValue(stored, ITEMS));
    } catch (JacksonException e) {
      throw new CorruptionException("PD:json:ErrJSONUnmarshal", "temporary configuration", e);
    }
  }

  byte[] toJson() {
    return JSON.writeValueAsBytes(new TreeMap<>(items));
  }

  /** Applies the overrides to the persisted settings. */
  PdConfig applyTo(PdConfig stored) {
    Map<String, String> values = new LinkedHashMap<>();
    items.forEach((key, item) -> values.put(SECTION + key, item.value));
    return stored.with(values);
  }

  /**
   * Returns a copy with these overrides added or renewed.
   *
   * @param changes values by full key, such as {@code schedule.leader-schedule-limit}
   * @throws ConfigException if an item does not support a TTL
   */
  TemporaryConfig with(Map<String, ?> changes, long untilMillis) {
    Map<String, Item> changed = new LinkedHashMap<>(items);
    changes.forEach(
        (key, value) -> changed.put(item(key), new Item(String.valueOf(value), untilMillis)));
    return new TemporaryConfig(changed);
  }

  TemporaryConfig without(Set<String> keys) {
    Map<String, Item> changed = new LinkedHashMap<>(items);
    keys.forEach(key -> changed.remove(item(key)));
    return new TemporaryConfig(changed);
  }

  private static String item(String key) {
    String item = key.startsWith(SECTION) ? key.substring(SECTION.length()) : "";
    if (!ALLOWED.contains(item)) {
      throw new ConfigException("unsupported ttl config " + key);
    }
    return item;
  }

  TemporaryConfig withoutExpired(long wallMillis) {
    Map<String, Item> unexpired = new LinkedHashMap<>(items);
    unexpired.values().removeIf(item -> item.untilMillis <= wallMillis);
    return unexpired.size() == items.size() ? this : new TemporaryConfig(unexpired);
  }

  /**
   * @throws ConfigException if the item is overridden, which would hide a change to it
   */
  void checkNotOverridden(String key) {
    if (key.startsWith(SECTION) && items.containsKey(key.substring(SECTION.length()))) {
      throw new ConfigException("need to clean up TTL first for " + key);
    }
  }
}
