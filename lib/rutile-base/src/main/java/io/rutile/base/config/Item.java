package io.rutile.base.config;

import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A declared setting. Its value has two forms: a canonical one per {@link ValueType}, used for
 * comparison and display, and the record component's own type.
 *
 * @param key the full key
 * @param componentType the component's type
 * @param defaultValue the default; null if there is none until it is derived
 */
record Item(
    String key,
    ValueType type,
    Class<?> componentType,
    Setting declared,
    @Nullable Object defaultValue) {

  /**
   * Creates the item for an annotated record component.
   *
   * @param byDefault the default value as text
   * @throws IllegalArgumentException if the declaration is inconsistent
   */
  static Item of(String key, RecordComponent component, Setting declared, String byDefault) {
    Class<?> componentType = component.getType();
    ValueType type = declared.bytes() ? ValueType.SIZE : ValueType.of(componentType);
    if (type == null) {
      throw new IllegalArgumentException(
          key + " has an unsupported setting type: " + componentType);
    }
    Item item = new Item(key, type, componentType, declared, null);
    boolean noDefault = declared.derived() && byDefault.isEmpty();
    Object defaultValue = noDefault ? null : item.parse(byDefault);
    if (defaultValue == null && (!noDefault || componentType.isPrimitive())) {
      throw new IllegalArgumentException(
          key + " has the default \"" + byDefault + "\": expected " + item.allowed());
    }
    return new Item(key, type, componentType, declared, defaultValue);
  }

  String allowed() {
    List<String> oneOf = oneOf();
    String min = declared.min();
    String max = declared.max();
    if (!oneOf.isEmpty()) {
      return "one of " + String.join(", ", oneOf);
    }
    if (!min.isEmpty() && !max.isEmpty()) {
      return type.description() + " from " + min + " to " + max;
    }
    if (!min.isEmpty()) {
      return type.description() + ", at least " + min;
    }
    return max.isEmpty() ? type.description() : type.description() + ", at most " + max;
  }

  private List<String> oneOf() {
    return Arrays.asList(declared.oneOf());
  }

  /** Converts a TOML value. Returns null if it is not allowed. */
  @Nullable Object read(Object toml) {
    if (declared.alsoMillis() && toml instanceof Long millis) {
      return validate(type.parse(millis + "ms"));
    }
    // A flag that gained a third value, such as redact-info-log, still accepts booleans.
    return toml instanceof Boolean && type == ValueType.STRING && !oneOf().isEmpty()
        ? validate(toml.toString())
        : validate(type.read(toml));
  }

  /** Parses a value from text. Returns null if it is not allowed. */
  @Nullable Object parse(String text) {
    return validate(type.parse(text));
  }

  private @Nullable Object validate(@Nullable Object parsed) {
    Object value = parsed instanceof String text ? normalizeCase(text) : parsed;
    if (value == null || !isOneOf(value)) {
      return null;
    }
    boolean meetsMin = declared.min().isEmpty() || compare(value, declared.min()) >= 0;
    boolean meetsMax = declared.max().isEmpty() || compare(value, declared.max()) <= 0;
    return meetsMin && meetsMax ? value : null;
  }

  /** Normalizes the case of an enumerated value: "INFO" becomes "info". */
  private String normalizeCase(String text) {
    return oneOf().stream().filter(text::equalsIgnoreCase).findFirst().orElse(text);
  }

  private boolean isOneOf(Object value) {
    List<String> allowed = oneOf();
    if (allowed.isEmpty()) {
      return true;
    }
    return value instanceof List<?> list
        ? list.stream().allMatch(element -> allowed.contains(String.valueOf(element)))
        : allowed.contains(value.toString());
  }

  private static int compare(Object value, String bound) {
    return switch (value) {
      case ReadableSize size -> size.compareTo(ReadableSize.parse(bound));
      case ReadableDuration duration -> duration.compareTo(ReadableDuration.parse(bound));
      case Number number -> Double.compare(number.doubleValue(), Double.parseDouble(bound));
      default -> throw new IllegalArgumentException("cannot compare values like " + value);
    };
  }

  /** Converts a canonical value to the component's type. */
  @Nullable Object toComponentValue(@Nullable Object value) {
    return switch (value) {
      case ReadableDuration duration when componentType == Duration.class -> duration.duration();
      case ReadableSize size when componentType == long.class -> (Object) size.bytes();
      case ReadableSize size when componentType == int.class ->
          (Object) Math.toIntExact(size.bytes());
      case null, default -> value;
    };
  }

  /** Converts a component's value to the canonical type. */
  @Nullable Object toCanonicalValue(@Nullable Object componentValue) {
    return switch (componentValue) {
      case Duration duration -> new ReadableDuration(duration);
      case Number bytes when type == ValueType.SIZE -> ReadableSize.bytes(bytes.longValue());
      case null, default -> componentValue;
    };
  }
}
