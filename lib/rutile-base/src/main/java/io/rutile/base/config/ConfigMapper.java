package io.rutile.base.config;

import io.rutile.base.text.Causes;
import java.io.IOException;
import java.nio.charset.MalformedInputException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Maps a configuration between a tree of records and TOML files, JSON and online changes.
 *
 * <p>The records declare their settings with {@link Setting}. A record's constructor checks
 * constraints that span several settings, and throws {@link IllegalArgumentException}. Each module
 * declares records for the settings that it uses, so one section may be spread over several
 * records.
 *
 * <p>Values of the wrong type or out of range are rejected (but see {@link
 * Setting#formerlyIgnored}), as are unknown keys unless the caller asks for warnings. All problems
 * are reported in one {@link ConfigException}. Immutable.
 *
 * @param <T> the root record
 */
public final class ConfigMapper<T extends Record> {
  private final Class<T> type;
  private final Schema root;
  private final OtherKeys otherKeys;
  private final Map<String, Item> items = new LinkedHashMap<>();

  /**
   * @param otherKeys the known keys that no record declares
   * @throws IllegalArgumentException if a key is declared twice, or is also in {@code otherKeys}
   */
  public ConfigMapper(Class<T> type, OtherKeys otherKeys) {
    this.type = type;
    this.root = Schema.of(type);
    this.otherKeys = otherKeys;
    for (Item item : root.items()) {
      if (!item.declared().internal() && items.put(item.key(), item) != null) {
        throw new IllegalArgumentException("declared twice: " + item.key());
      }
    }
    for (OtherKeys.Entry other : otherKeys.entries()) {
      if (items.containsKey(other.key()) || other.isRenamed() && !items.containsKey(other.note())) {
        throw new IllegalArgumentException(
            "key is already a setting, or is an alias of an unknown setting: " + other.key());
      }
    }
  }

  /** The known keys that no record declares. */
  public OtherKeys otherKeys() {
    return otherKeys;
  }

  /** The default configuration, with nothing derived. */
  public T defaults() {
    return ConfigRecords.defaults(type);
  }

  /** Returns the default configuration, with the derived settings still to be filled in. */
  public Draft<T> draft() {
    return draft(defaults(), Set.of());
  }

  private Draft<T> draft(T config, Set<String> explicitKeys) {
    Set<String> pendingKeys = new HashSet<>();
    items.values().stream()
        .filter(item -> item.declared().derived() && !explicitKeys.contains(item.key()))
        .forEach(item -> pendingKeys.add(item.key()));
    return new Draft<>(this, config, pendingKeys);
  }

  /**
   * Reads a file on top of the defaults.
   *
   * @throws ConfigException if the file is unreadable or invalid
   */
  public Draft<T> read(Path file) {
    List<String> unknown = new ArrayList<>();
    Draft<T> config = parse(file.toString(), readFile(file), unknown, line -> {});
    return requireNoUnknownKeys(config, unknown);
  }

  /**
   * Reads a file at server startup. As in TiKV, an unknown key is not an error.
   *
   * @param warnings receives the warnings about unknown keys and settings that have no effect
   */
  public Draft<T> read(Path file, Consumer<String> warnings) {
    return parse(file.toString(), readFile(file), warnings);
  }

  private static String readFile(Path file) {
    String toml;
    try {
      toml = Files.readString(file);
    } catch (NoSuchFileException e) {
      throw new ConfigException(file + ": no such file");
    } catch (MalformedInputException e) {
      throw new ConfigException(file + ": not valid UTF-8");
    } catch (IOException e) {
      throw new ConfigException(file + ": cannot be read: " + Causes.describe(e, file));
    }
    return toml;
  }

  /** Parses TOML on top of the defaults. {@code source} names the input in error messages. */
  public T parse(String source, String toml) {
    List<String> unknown = new ArrayList<>();
    return requireNoUnknownKeys(parse(source, toml, unknown, line -> {}), unknown).config();
  }

  private static <T extends Record> Draft<T> requireNoUnknownKeys(
      Draft<T> config, List<String> unknown) {
    if (!unknown.isEmpty()) {
      throw new ConfigException(unknown);
    }
    return config;
  }

  /** Parses TOML on top of the defaults, ignoring unknown keys with a warning. */
  public Draft<T> parse(String source, String toml, Consumer<String> warnings) {
    List<String> unknown = new ArrayList<>();
    Draft<T> config = parse(source, toml, unknown, warnings);
    unknown.forEach(line -> warnings.accept(line + " (ignored)"));
    return config;
  }

  private Draft<T> parse(
      String source, String toml, List<String> unknown, Consumer<String> ignoredSettings) {
    TomlReader reader = new TomlReader(source, items, otherKeys);
    T config = type.cast(reader.read(toml, root));
    unknown.addAll(reader.unknown());
    reader.ignoredSettings().forEach(ignoredSettings);
    return draft(config, reader.explicitKeys());
  }

  /**
   * Applies command-line overrides, which are not limited to online settings.
   *
   * @param values the values as text, by key: {@code "8MB"}, {@code "true"}, {@code "a,b"}
   */
  public T with(T config, Map<String, String> values) {
    Map<String, @Nullable Object> parsed = values(config, true);
    List<String> problems = new ArrayList<>();
    values.forEach((key, text) -> parse(key, text, parsed, problems));
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
    Object changed =
        root.create(
            parsed,
            (schema, e) -> {
              throw new ConfigException(Objects.requireNonNullElse(e.getMessage(), "refused"));
            });
    return type.cast(changed);
  }

  /**
   * Applies an online change, either completely or not at all.
   *
   * @throws ConfigException naming the settings that are unknown, invalid or need a restart
   */
  public T change(T config, Map<String, String> values) {
    List<String> problems = new ArrayList<>();
    for (String key : values.keySet()) {
      Item item = items.get(key);
      if (item != null && !item.declared().online()) {
        problems.add(
            key + " cannot be changed online: set it in the configuration file and restart");
      }
    }
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
    return with(config, values);
  }

  private void parse(
      String key, String text, Map<String, @Nullable Object> parsed, List<String> problems) {
    Item item = items.get(key);
    OtherKeys.Entry other = item == null ? otherKeys.find(key) : null;
    if (other != null && !other.isRenamed()) {
      problems.add(key + " has no effect: " + other.note());
      return;
    }
    if (item == null) {
      String nearest = SpellingSuggestions.closestMatch(key, items.keySet());
      problems.add(
          "unknown setting " + key + (nearest == null ? "" : "; did you mean " + nearest + "?"));
      return;
    }
    Object value = item.parse(text);
    if (value == null) {
      problems.add(key + " = \"" + text + "\": expected " + item.allowed());
    } else {
      parsed.put(key, value);
    }
  }

  /** The configuration as maps, lists and scalars, for JSON. Sizes and durations become strings. */
  public Map<String, @Nullable Object> tree(T config) {
    return tree(config, ConfigMapper::toDisplayValue);
  }

  /** The configuration as nested maps, one per section, with each value formatted for display. */
  public Map<String, @Nullable Object> tree(T config, UnaryOperator<@Nullable Object> formatter) {
    Map<String, @Nullable Object> tree = new LinkedHashMap<>();
    values(config)
        .forEach((key, value) -> {
          Map<String, @Nullable Object> section = tree;
          String[] path = key.split("\\.");
          for (int i = 0; i < path.length - 1; i++) {
            section = section(section, path[i]);
          }
          section.put(path[path.length - 1], formatter.apply(value));
        });
    return tree;
  }

  @SuppressWarnings("unchecked") // Only this method inserts sections.
  private static Map<String, @Nullable Object> section(
      Map<String, @Nullable Object> parent, String name) {
    return (Map<String, @Nullable Object>)
        Objects.requireNonNull(
            parent.computeIfAbsent(name, ignored -> new LinkedHashMap<String, @Nullable Object>()));
  }

  /** Converts a value for JSON: sizes and durations become strings with their units. */
  public static @Nullable Object toDisplayValue(@Nullable Object value) {
    return value instanceof ReadableSize || value instanceof ReadableDuration
        ? value.toString()
        : value;
  }

  /** All values by key, with secrets masked. A value that is yet to be derived is null. */
  public Map<String, @Nullable Object> values(T config) {
    Map<String, @Nullable Object> values = values(config, false);
    for (Item item : items.values()) {
      if (item.declared().secret() && !"".equals(values.get(item.key()))) {
        values.put(item.key(), TomlReader.MASK);
      }
    }
    return values;
  }

  private Map<String, @Nullable Object> values(T config, boolean internal) {
    Map<String, @Nullable Object> values = new LinkedHashMap<>();
    root.read(config, values);
    if (!internal) {
      values.keySet().retainAll(items.keySet());
    }
    return values;
  }

  public Set<String> changedKeys(T first, T second) {
    Map<String, @Nullable Object> differing = values(first, false);
    Map<String, @Nullable Object> secondValues = values(second, false);
    differing.entrySet().removeIf(e -> Objects.equals(e.getValue(), secondValues.get(e.getKey())));
    return differing.keySet();
  }

  /** All settings in the order of the sample file: top-level ones first, then by section. */
  public List<ConfigItem> items() {
    Map<String, List<ConfigItem>> sections = new LinkedHashMap<>();
    sections.put("", new ArrayList<>());
    for (Item item : items.values()) {
      ConfigItem configItem = ConfigItem.of(item);
      sections.computeIfAbsent(configItem.section(), ignored -> new ArrayList<>()).add(configItem);
    }
    return sections.values().stream().flatMap(List::stream).toList();
  }

  /** A sample file that lists every setting, commented out, with its default. */
  public String sample() {
    StringBuilder text = new StringBuilder();
    String section = "";
    for (ConfigItem item : items()) {
      if (!item.section().equals(section)) {
        section = item.section();
        text.append("\n[").append(section).append("]\n");
      }
      describe(item, text);
    }
    return text.toString();
  }

  private void describe(ConfigItem item, StringBuilder text) {
    text.append('\n');
    text.append("## ").append(item.about()).append('\n');
    text.append("## ").append(Character.toUpperCase(item.allowed().charAt(0)));
    text.append(item.allowed().substring(1)).append('.');
    text.append(item.online() ? " Can be changed online.\n" : "\n");
    String value = item.defaultValue();
    if (value == null) {
      text.append("## Derived from the available resources or other settings if not set.\n");
      Item declared = Objects.requireNonNull(items.get(item.key()));
      Object defaultValue = declared.defaultValue();
      value = defaultValue == null ? declared.type().example() : ValueType.toml(defaultValue);
    }
    text.append("# ").append(item.name()).append(" = ").append(value).append('\n');
  }

  /** A setting's value in TOML syntax, for {@link ConfigFile}. */
  public String toToml(T config, String key) {
    Object value = values(config, false).get(key);
    if (value == null) {
      throw new IllegalArgumentException("not set: " + key);
    }
    return ValueType.toml(value);
  }
}
