package io.rutile.verify.calls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.rutile.base.codec.storage.KeyCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The JSON encoding of recorded calls, which omits whatever differs between runs.
 *
 * <table>
 * <caption>Notation</caption>
 * <tr><td>{@code {"t": 40}}</td><td>the sequence's start plus 40; "max" is the maximum, "none" is 0</td></tr>
 * <tr><td>{@code "a"}</td><td>a key: the sequence's prefix, then a</td></tr>
 * <tr><td>{@code {"v": "v7*100"}}</td><td>a value: v7 a hundred times</td></tr>
 * <tr><td>{@code "_"}</td><td>the message's type, which its field also implies</td></tr>
 * <tr><td>{@code "(text)"}</td><td>text that is not compared</td></tr>
 * </table>
 *
 * @param start the sequence's first timestamp
 * @param prefix the prefix of the sequence's keys
 */
record CallCodec(long start, ByteString prefix) {
  private static final Pattern REPEATED = Pattern.compile("(.*)\\*(\\d+)");
  private static final Pattern REPETITION = Pattern.compile("(v\\d+?)\\1{9,}");

  /** Numbers above this are timestamps. */
  private static final long TIMESTAMP_THRESHOLD = 1L << 50;

  private static final Set<String> IGNORED_FIELDS =
      Set.of("exec_details", "exec_details_v2", "duration_to_last_update_ms", "debug_info");
  private static final Set<String> TEXT_FIELDS = Set.of("retryable", "abort");
  private static final Set<String> LOCK_FIELDS =
      Set.of("type", "start_ts", "primary", "short_value");
  private static final Set<String> HINT_FIELDS =
      Set.of("last_change_ts", "versions_to_last_change");

  /** Populates a message from its recorded fields. */
  void read(Map<?, ?> fields, Message.Builder builder) {
    fields.forEach((name, value) -> {
      if (name.equals("_")) {
        return;
      }
      FieldDescriptor field = builder.getDescriptorForType().findFieldByName((String) name);
      if (field.isRepeated()) {
        ((List<?>) value)
            .forEach(element -> builder.addRepeatedField(field, valueOf(field, element, builder)));
      } else {
        builder.setField(field, valueOf(field, value, builder));
      }
    });
  }

  private Object valueOf(FieldDescriptor field, Object value, Message.Builder parent) {
    return switch (field.getJavaType()) {
      case MESSAGE -> {
        Message.Builder inner = parent.newBuilderForField(field);
        read((Map<?, ?>) value, inner);
        yield inner.build();
      }
      case BYTE_STRING ->
          value instanceof Map<?, ?> map ? bytes((String) map.get("v")) : key(value);
      case ENUM -> field.getEnumType().findValueByNumber(((Number) value).intValue());
      case LONG ->
          value instanceof Map<?, ?> map ? time(map.get("t")) : ((Number) value).longValue();
      case INT -> ((Number) value).intValue();
      case BOOLEAN, STRING, FLOAT, DOUBLE -> value;
    };
  }

  private ByteString key(Object name) {
    return prefix.concat(ByteString.copyFrom((String) name, ISO_8859_1));
  }

  private static ByteString bytes(String text) {
    Matcher repeated = REPEATED.matcher(text);
    return ByteString.copyFrom(
        repeated.matches() ? repeated.group(1).repeat(Integer.parseInt(repeated.group(2))) : text,
        ISO_8859_1);
  }

  private long time(Object recorded) {
    return switch (recorded) {
      case Number offset -> start + offset.longValue();
      case String name when name.equals("max") -> -1;
      default -> 0;
    };
  }

  /** Encodes a response in the recorded form. */
  Map<String, Object> write(Message response) {
    Map<String, Object> fields = new HashMap<>();
    String type = response.getDescriptorForType().getName();
    response
        .getAllFields()
        .forEach((field, value) -> {
          String name = field.getName();
          if (IGNORED_FIELDS.contains(name)
              || (type.equals("MvccLock") && !LOCK_FIELDS.contains(name))
              || (type.equals("MvccWrite") && HINT_FIELDS.contains(name))) {
            return;
          }
          fields.put(name, TEXT_FIELDS.contains(name) ? "(text)" : encode(value));
        });
    if (fields.containsKey("errors")) {
      fields.remove("min_commit_ts");
    }
    return fields;
  }

  private Object encode(Object value) {
    return switch (value) {
      case List<?> list -> {
        List<Object> result = new ArrayList<>();
        list.forEach(element -> result.add(encode(element)));
        yield result;
      }
      case Message message -> write(message);
      case EnumValueDescriptor constant -> constant.getName();
      case ByteString bytes -> encode(bytes);
      case Long number when number < 0 || number > TIMESTAMP_THRESHOLD ->
          Map.of("t", number == -1 ? "max" : (Object) (number - start));
      case Integer number -> number.longValue();
      default -> value;
    };
  }

  /**
   * Returns the long values that the key's lock or one of its write records refers to, or null if
   * there are none.
   */
  private static @Nullable List<?> referencedValues(List<?> values, Map<?, ?> info) {
    List<Object> records = new ArrayList<>();
    if (info.get("writes") instanceof List<?> writes) {
      records.addAll(writes);
    }
    records.add(info.get("lock"));
    List<?> referenced =
        values.stream()
            .filter(
                value -> records.stream().anyMatch(record -> refersTo(record, (Map<?, ?>) value)))
            .toList();
    return referenced.isEmpty() ? null : referenced;
  }

  /**
   * Returns whether the record is a Put that refers to this long value. A Put has no type field,
   * because its enum value is 0.
   */
  private static boolean refersTo(@Nullable Object record, Map<?, ?> value) {
    return record instanceof Map<?, ?> put
        && !put.containsKey("type")
        && !put.containsKey("short_value")
        && Objects.equals(put.get("start_ts"), value.get("start_ts"));
  }

  private static byte[] latin1(String text) {
    return text.getBytes(ISO_8859_1);
  }

  /** Whether the text is an encoded key with a timestamp. */
  private static boolean isVersionedKey(String text) {
    return text.length() > 2 * KeyCodec.TIMESTAMP_LENGTH && text.charAt(8) == 0xFF;
  }

  private Object encode(ByteString bytes) {
    if (bytes.startsWith(prefix)) {
      return bytes.substring(prefix.size()).toString(ISO_8859_1);
    }
    String text = bytes.toString(ISO_8859_1);
    Matcher repetition = REPETITION.matcher(text);
    return Map.of(
        "v",
        repetition.matches()
            ? repetition.group(1) + "*" + text.length() / repetition.group(1).length()
            : text);
  }

  /**
   * Normalizes a recorded response for comparison with {@link #write}. All numbers become longs,
   * and two deliberate differences from TiKV are removed. A read that fails on a newer version
   * reports the user key instead of the engine key, because clients display it. And a long value
   * that a pipelined transaction has overwritten is not left behind.
   */
  static Object normalize(Object recorded) {
    return switch (recorded) {
      case Map<?, ?> map when map.get("v") instanceof String text && isVersionedKey(text) -> {
        String key =
            new String(KeyCodec.decode(KeyCodec.truncateTimestamp(latin1(text))), ISO_8859_1);
        yield key.substring(key.lastIndexOf('_') + 1);
      }
      case Map<?, ?> map -> {
        Map<Object, Object> result = new HashMap<>();
        map.forEach((name, value) -> result.put(name, normalize(value)));
        if (result.containsKey("writes") || result.containsKey("lock")) {
          result.computeIfPresent(
              "values", (name, values) -> referencedValues((List<?>) values, result));
        }
        yield result;
      }
      case List<?> list -> {
        List<Object> result = new ArrayList<>();
        list.forEach(element -> result.add(normalize(element)));
        yield result;
      }
      case Integer number -> number.longValue();
      default -> recorded;
    };
  }
}
