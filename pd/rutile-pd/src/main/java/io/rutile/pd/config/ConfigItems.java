package io.rutile.pd.config;

import io.rutile.base.config.ConfigItem;
import io.rutile.base.config.ConfigMapper;
import io.rutile.base.config.OtherKeys;
import io.rutile.base.config.ReadableDuration;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Converts between {@link PdConfig} and the items of PD's HTTP API. Keys that TiKV's PD accepts but
 * that have no effect here are silently ignored, over HTTP as in the file. Stateless.
 */
final class ConfigItems {
  private static final String IGNORED_KEYS_RESOURCE = "keys-without-effect.txt";
  private static final ConfigMapper<PdConfig> MAPPER =
      new ConfigMapper<>(PdConfig.class, OtherKeys.NONE);
  private static final Set<String> KEYS =
      MAPPER.items().stream().map(ConfigItem::key).collect(Collectors.toUnmodifiableSet());

  private ConfigItems() {}

  /** The keys of TiKV's PD that have no effect in Rutile. */
  static OtherKeys ignoredKeys() {
    InputStream list = ConfigItems.class.getResourceAsStream(IGNORED_KEYS_RESOURCE);
    return OtherKeys.read(Objects.requireNonNull(list));
  }

  /** Holds the ignored keys, so that they are loaded lazily on the first change. */
  private static final class IgnoredKeys {
    private static final OtherKeys INSTANCE = ignoredKeys();
  }

  /** See {@link PdConfig#with}. */
  static PdConfig with(PdConfig config, Map<String, ?> changes) {
    try {
      return MAPPER.with(config, resolve(changes));
    } catch (io.rutile.base.config.ConfigException e) {
      throw new ConfigException(Objects.requireNonNullElse(e.getMessage(), "refused"));
    }
  }

  /**
   * Returns the changes by fully qualified key, omitting those that have no effect.
   *
   * @throws ConfigException if an item is unknown
   */
  static Map<String, String> resolve(Map<String, ?> changes) {
    Map<String, String> items = new LinkedHashMap<>();
    changes.forEach((key, value) -> resolve(key, value, items));
    return items;
  }

  private static void resolve(String name, Object value, Map<String, String> result) {
    if (value instanceof Map<?, ?> section) {
      section.forEach((item, inner) -> resolve(name + "." + item, inner, result));
      return;
    }
    String key = isKnown(name) ? name : findSection(name) + "." + name;
    if (KEYS.contains(key)) {
      result.put(key, text(value));
    }
  }

  /** Collects a section's scalars by fully qualified key. Skips lists and non-section maps. */
  static void flatten(String section, Map<?, ?> items, Map<String, Object> result) {
    items.forEach((item, value) -> {
      String key = section + "." + item;
      if (value instanceof Map<?, ?> inner) {
        if (KEYS.stream().anyMatch(known -> known.startsWith(key + "."))) {
          flatten(key, inner, result);
        }
      } else if (value != null && !(value instanceof List<?>)) {
        result.put(key, value);
      }
    });
  }

  private static boolean isKnown(String key) {
    OtherKeys.Entry entry = KEYS.contains(key) ? null : IgnoredKeys.INSTANCE.find(key);
    return KEYS.contains(key) || entry != null && !entry.isRenamed();
  }

  /** Finds the section of an unqualified item. */
  private static String findSection(String item) {
    return KEYS.stream()
        .filter(key -> key.contains("."))
        .map(key -> key.substring(0, key.indexOf('.')))
        .distinct()
        .filter(section -> isKnown(section + "." + item))
        .findFirst()
        .orElseThrow(() -> new ConfigException("config item " + item + " not found"));
  }

  /**
   * Formats a JSON value. Integers may arrive as doubles, and lists become comma-separated text.
   */
  private static String text(Object value) {
    return switch (value) {
      case Double number when number == Math.rint(number) -> String.valueOf(number.longValue());
      case List<?> list -> String.join(",", list.stream().map(String::valueOf).toList());
      default -> String.valueOf(value);
    };
  }

  /** Returns all items by section. Booleans are strings, as in TiKV's PD. */
  static Map<String, Object> toMap(PdConfig config) {
    return MAPPER.tree(
        config,
        value ->
            switch (value) {
              case ReadableDuration duration -> GoDuration.text(duration.duration());
              case Boolean flag -> flag.toString();
              case Double number when number == Math.rint(number) -> number.longValue();
              case List<?> list -> String.join(",", list.stream().map(String::valueOf).toList());
              case null, default -> value;
            });
  }
}
