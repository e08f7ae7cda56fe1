package io.rutile.base.config;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The structure of a settings record, whose components are settings or nested records. Errors here
 * are programming errors, not errors in a configuration file.
 *
 * @param path the section that contains the record's settings; empty at the top level
 */
record Schema(String path, Constructor<?> constructor, List<Part> parts) {
  private static final ClassValue<Schema> SCHEMAS =
      new ClassValue<>() {
        @Override
        protected Schema computeValue(Class<?> type) {
          return of("", type, Map.of());
        }
      };

  /** A component: either a setting or a record. */
  record Part(RecordComponent component, @Nullable Item item, @Nullable Schema record) {
    private @Nullable Object get(Object owner) {
      try {
        return component.getAccessor().invoke(owner);
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  /** Notified when a record's constructor rejects a combination of values. */
  interface RejectionListener {
    void add(Schema of, IllegalArgumentException reason);
  }

  static Schema of(Class<?> type) {
    return SCHEMAS.get(type);
  }

  private static Schema of(String parent, Class<?> type, Map<String, String> defaults) {
    Section section = type.getAnnotation(Section.class);
    String path = section == null ? parent : section.value();
    RecordComponent[] components = type.getRecordComponents();
    List<Part> parts = new ArrayList<>();
    for (RecordComponent component : components) {
      component.getAccessor().setAccessible(true);
      Setting declared = component.getAnnotation(Setting.class);
      if (declared == null) {
        parts.add(new Part(component, null, inner(path, component, defaults)));
        continue;
      }
      String name = declared.key().isEmpty() ? kebab(component.getName()) : declared.key();
      String key = name.contains(".") ? name : join(path, name);
      String byDefault = defaults.getOrDefault(key, declared.byDefault());
      parts.add(new Part(component, Item.of(key, component, declared, byDefault), null));
    }
    try {
      Class<?>[] types =
          Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
      Constructor<?> constructor = type.getDeclaredConstructor(types);
      constructor.setAccessible(true);
      return new Schema(path, constructor, List.copyOf(parts));
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Schema inner(
      String parent, RecordComponent component, Map<String, String> defaults) {
    if (!component.getType().isRecord()) {
      throw new IllegalArgumentException(
          component + " is neither a setting nor a record of settings");
    }
    Section section = component.getAnnotation(Section.class);
    String path = join(parent, section == null ? kebab(component.getName()) : section.value());
    Map<String, String> own = new HashMap<>(defaults);
    for (String line : section == null ? new String[0] : section.defaults()) {
      int equals = line.indexOf('=');
      own.put(join(path, line.substring(0, equals)), line.substring(equals + 1));
    }
    return of(path, component.getType(), own);
  }

  /**
   * Converts {@code raftMaxSizePerMsg} to {@code raft-max-size-per-msg}. Drops underscores, so that
   * {@code import_} can stand for the Java keyword.
   */
  static String kebab(String name) {
    StringBuilder kebab = new StringBuilder();
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if (Character.isUpperCase(c)) {
        kebab.append('-').append(Character.toLowerCase(c));
      } else if (c != '_') {
        kebab.append(c);
      }
    }
    return kebab.toString();
  }

  static String join(String path, String key) {
    return path.isEmpty() ? key : path + "." + key;
  }

  /** All settings, in declaration order. */
  List<Item> items() {
    List<Item> items = new ArrayList<>();
    for (Part part : parts) {
      if (part.item != null) {
        items.add(part.item);
      } else if (part.record != null) {
        items.addAll(part.record.items());
      }
    }
    return items;
  }

  /** Copies the values of all settings into the map, by key. */
  void read(Object config, Map<String, @Nullable Object> into) {
    for (Part part : parts) {
      Object held = part.get(config);
      if (part.item != null) {
        into.put(part.item.key(), part.item.value(held));
      } else if (part.record != null && held != null) {
        part.record.read(held, into);
      }
    }
  }

  /**
   * Instantiates the record. If it rejects its values, reports that and falls back to the defaults.
   *
   * @param values the values by key; missing ones take their defaults
   */
  Object create(Map<String, ? extends @Nullable Object> values, RejectionListener rejections) {
    @Nullable Object[] held = new Object[parts.size()];
    for (int i = 0; i < held.length; i++) {
      Part part = parts.get(i);
      if (part.item != null) {
        String key = part.item.key();
        held[i] = part.item.held(values.containsKey(key) ? values.get(key) : part.item.initial());
      } else if (part.record != null) {
        held[i] = part.record.create(values, rejections);
      }
    }
    try {
      return constructor.newInstance(held);
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof IllegalArgumentException refused && !values.isEmpty()) {
        rejections.add(this, refused);
        return create(Map.of(), rejections);
      }
      throw new IllegalStateException(e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
