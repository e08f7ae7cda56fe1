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
record Schema(String path, Constructor<?> constructor, List<Component> children) {
  private static final ClassValue<Schema> SCHEMAS =
      new ClassValue<>() {
        @Override
        protected Schema computeValue(Class<?> type) {
          return of("", type, Map.of());
        }
      };

  /** A component: either a setting or a record. */
  record Component(RecordComponent component, @Nullable Item item, @Nullable Schema record) {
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
    void onRejected(Schema schema, IllegalArgumentException reason);
  }

  static Schema of(Class<?> type) {
    return SCHEMAS.get(type);
  }

  private static Schema of(String parent, Class<?> type, Map<String, String> defaults) {
    Section section = type.getAnnotation(Section.class);
    String path = section == null ? parent : section.value();
    RecordComponent[] components = type.getRecordComponents();
    List<Component> children = new ArrayList<>();
    for (RecordComponent component : components) {
      component.getAccessor().setAccessible(true);
      Setting declared = component.getAnnotation(Setting.class);
      if (declared == null) {
        children.add(new Component(component, null, nestedSchema(path, component, defaults)));
        continue;
      }
      String name = declared.key().isEmpty() ? kebab(component.getName()) : declared.key();
      String key = name.contains(".") ? name : join(path, name);
      String byDefault = defaults.getOrDefault(key, declared.byDefault());
      children.add(new Component(component, Item.of(key, component, declared, byDefault), null));
    }
    try {
      Class<?>[] types =
          Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
      Constructor<?> constructor = type.getDeclaredConstructor(types);
      constructor.setAccessible(true);
      return new Schema(path, constructor, List.copyOf(children));
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Schema nestedSchema(
      String parent, RecordComponent component, Map<String, String> defaults) {
    if (!component.getType().isRecord()) {
      throw new IllegalArgumentException(
          component + " is neither a setting nor a record of settings");
    }
    Section section = component.getAnnotation(Section.class);
    String path = join(parent, section == null ? kebab(component.getName()) : section.value());
    Map<String, String> nestedDefaults = new HashMap<>(defaults);
    for (String line : section == null ? new String[0] : section.defaults()) {
      int equals = line.indexOf('=');
      nestedDefaults.put(join(path, line.substring(0, equals)), line.substring(equals + 1));
    }
    return of(path, component.getType(), nestedDefaults);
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
    for (Component child : children) {
      if (child.item != null) {
        items.add(child.item);
      } else if (child.record != null) {
        items.addAll(child.record.items());
      }
    }
    return items;
  }

  /** Copies the values of all settings into the map, by key. */
  void read(Object config, Map<String, @Nullable Object> values) {
    for (Component child : children) {
      Object componentValue = child.get(config);
      if (child.item != null) {
        values.put(child.item.key(), child.item.toCanonicalValue(componentValue));
      } else if (child.record != null && componentValue != null) {
        child.record.read(componentValue, values);
      }
    }
  }

  /**
   * Instantiates the record. If it rejects its values, reports that and falls back to the defaults.
   *
   * @param values the values by key; missing ones take their defaults
   */
  Object create(Map<String, ? extends @Nullable Object> values, RejectionListener rejections) {
    @Nullable Object[] arguments = new Object[children.size()];
    for (int i = 0; i < arguments.length; i++) {
      Component child = children.get(i);
      if (child.item != null) {
        String key = child.item.key();
        arguments[i] =
            child.item.toComponentValue(
                values.containsKey(key) ? values.get(key) : child.item.defaultValue());
      } else if (child.record != null) {
        arguments[i] = child.record.create(values, rejections);
      }
    }
    try {
      return constructor.newInstance(arguments);
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof IllegalArgumentException rejection && !values.isEmpty()) {
        rejections.onRejected(this, rejection);
        return create(Map.of(), rejections);
      }
      throw new IllegalStateException(e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
