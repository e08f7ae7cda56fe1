package io.rutile.base.config;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Makes records of settings for code that reads no file: their defaults, and changes of them. */
public final class ConfigRecords {
  private ConfigRecords() {}

  /** All settings of that record at their defaults. */
  public static <T extends Record> T defaults(Class<T> type) {
    return create(type, Map.of());
  }

  /**
   * The same record but for some settings. Bounds hold for operators, not here.
   *
   * @param changes by whole key; a text is read as in a file, another value is that of the
   *     component
   */
  public static <T extends Record> T with(T config, Map<String, ?> changes) {
    @SuppressWarnings("unchecked") // getClass of a T is a Class<T>
    Class<T> type = (Class<T>) config.getClass();
    Schema schema = Schema.of(type);
    Map<String, @Nullable Object> values = new LinkedHashMap<>();
    schema.read(config, values);
    int known = 0;
    for (Item item : schema.items()) {
      Object change = changes.get(item.key());
      if (change != null) {
        Object value = change instanceof String text ? item.type().parse(text) : change;
        values.put(item.key(), item.value(value));
        known++;
      }
    }
    if (known < changes.size()) {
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
                (schema, refused) -> {
                  throw refused;
                }));
  }
}
