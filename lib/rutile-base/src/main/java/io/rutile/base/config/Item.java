package io.rutile.base.config;

import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A declared setting. Its value is of one type for each {@link ValueType} wherever it is compared
 * or shown, and of the component's own type in the record.
 *
 * @param key the whole key
 * @param holder the component's type
 * @param initial the default, null when there is none before it is derived
 */
record Item(
    String key, ValueType type, Class<?> holder, Setting declared, @Nullable Object initial) {

  /**
   * @param byDefault the default as text
   * @throws IllegalArgumentException when the declaration contradicts itself
   */
  static Item of(String key, RecordComponent component, Setting declared, String byDefault) {
    Class<?> holder = component.getType();
    ValueType type = declared.bytes() ? ValueType.SIZE : ValueType.of(holder);
    if (type == null) {
      throw new IllegalArgumentException(key + " has an unsupported setting type: " + holder);
    }
    Item item = new Item(key, type, holder, declared, null);
    boolean none = declared.derived() && byDefault.isEmpty();
    Object initial = none ? null : item.parse(byDefault);
    if (initial == null && (!none || holder.isPrimitive())) {
      throw new IllegalArgumentException(
          key + " has the default \"" + byDefault + "\": expected " + item.allowed());
    }
    return new Item(key, type, holder, declared, initial);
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

  /** The value if it is allowed here, else null. */
  @Nullable Object read(Object toml) {
    if (declared.alsoMillis() && toml instanceof Long millis) {
      return inBounds(type.parse(millis + "ms"));
    }
    // A switch that got a third position, such as redact-info-log, is a string of two booleans too.
    return toml instanceof Boolean && type == ValueType.STRING && !oneOf().isEmpty()
        ? inBounds(toml.toString())
        : inBounds(type.read(toml));
  }

  /** Likewise from a text. */
  @Nullable Object parse(String text) {
    return inBounds(type.parse(text));
  }

  private @Nullable Object inBounds(@Nullable Object given) {
    Object value = given instanceof String text ? asListed(text) : given;
    if (value == null || !isOneOf(value)) {
      return null;
    }
    boolean above = declared.min().isEmpty() || compare(value, declared.min()) >= 0;
    boolean below = declared.max().isEmpty() || compare(value, declared.max()) <= 0;
    return above && below ? value : null;
  }

  /** One of several words as the list spells it: "INFO" is "info". */
  private String asListed(String text) {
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

  /** The value as the record has it. */
  @Nullable Object held(@Nullable Object value) {
    return switch (value) {
      case ReadableDuration duration when holder == Duration.class -> duration.duration();
      case ReadableSize size when holder == long.class -> (Object) size.bytes();
      case ReadableSize size when holder == int.class -> (Object) Math.toIntExact(size.bytes());
      case null, default -> value;
    };
  }

  /** The value of what a record has. */
  @Nullable Object value(@Nullable Object held) {
    return switch (held) {
      case Duration duration -> new ReadableDuration(duration);
      case Number bytes when type == ValueType.SIZE -> ReadableSize.bytes(bytes.longValue());
      case null, default -> held;
    };
  }
}
