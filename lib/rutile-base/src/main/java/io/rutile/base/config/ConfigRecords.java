package io.rutile.base.config;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Creates settings records without a configuration file, from defaults and overrides. */
public final class ConfigRecords {
  private ConfigRecords() {}

  public static <T extends Record> T defaults(Class<T> type) {
    return create(type, Map.of());
  }

  /**
   * A copy with some settings overridden. Bounds are not checked: they apply only to user input.
   *
   * @param changes the new values by full key; a string is parsed, and any other value must be of
   *     the component's type
   */
  public static <T extends Record> T with(T config, Map<String, ?> changes) {
    @SuppressWarnings("unchecked") // Safe: the class of a T is a Class<T>.
    Class<T> type = (Class<T>) config.getClass();
    Schema schema = Schema.of(type);
    Map<String, @Nullable Object> values = new LinkedHashMap<>();
    schema.read(config, values);
    int matched = 0;
    for (Item item : schema.items()) {
      Object change = changes.get(item.key());
      if (change != null) {
        Object value = change instanceof String text ? item.type().parse(text) : change;
        values.put(item.key(), item.toCanonicalValue(value));
        matched++;
      }
    }
    if (matched < changes.size()) {
      throw new IllegalArgumentException("some keys are not settings of " + type + ": " + changes);
    }
    return create(type, values);
  }

  private static <T extends Record> T create(
      Class<T> type, Map<String, ? extends @Nullable Object> values) {
    return type.cast(
        Schema.of(type)
            .create(
                values,
                (schema, e) -> {
                  throw e;
                }));
  }
}
