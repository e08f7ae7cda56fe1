package io.rutile.base.config;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tomlj.TomlArray;
import org.tomlj.TomlParseResult;
import org.tomlj.TomlPosition;
import org.tomlj.TomlTable;

/** Reads one configuration file, collecting all errors instead of stopping at the first. */
final class TomlReader {
  static final String MASK = "xxxxxx";

  /** Keys whose values are masked in errors, such as the KMS credentials in a file for TiKV. */
  private static final Pattern SECRET_KEY =
      Pattern.compile("secret|password|credential|session.token|access.key|master.key(?!\\.type$)");

  private final String source;
  private final Map<String, Item> items;
  private final OtherKeys otherKeys;
  private final List<Line> problems = new ArrayList<>();
  private final List<Line> unknown = new ArrayList<>();
  private final IgnoredSettings ignored = new IgnoredSettings();
  private final Map<String, Object> values = new HashMap<>();
  private final Map<String, Object> valuesFromFormerNames = new HashMap<>();

  private record Line(int number, String text) {}

  /**
   * @param items the declared settings, by key
   */
  TomlReader(String source, Map<String, Item> items, OtherKeys otherKeys) {
    this.source = source;
    this.items = items;
    this.otherKeys = otherKeys;
  }

  /** Parses the text into the root record, with defaults for the settings that it omits. */
  Object read(String toml, Schema root) {
    TomlParseResult result =
        TomlText.parse(toml)
            .orElseThrow(() -> new ConfigException(TomlText.parseFailureMessage(source)));
    result.errors().forEach(e -> addProblem(e.position(), String.valueOf(e.getMessage())));
    if (problems.isEmpty()) {
      readTable("", result);
      valuesFromFormerNames.forEach(values::putIfAbsent);
    }
    Object config =
        root.create(
            values,
            (schema, rejection) -> {
              String text = Objects.requireNonNullElse(rejection.getMessage(), "refused");
              boolean isTopLevel = schema.path().isEmpty();
              addProblem(
                  isTopLevel ? null : result.inputPositionOf(List.of(schema.path().split("\\."))),
                  isTopLevel ? text : "[" + schema.path() + "]: " + text);
            });
    if (!problems.isEmpty()) {
      problems.addAll(unknown);
      throw new ConfigException(lines(problems));
    }
    return config;
  }

  private void readTable(String path, TomlTable table) {
    for (String name : table.keySet()) {
      String key = Schema.join(path, name);
      Object toml = Objects.requireNonNull(table.get(List.of(name)));
      TomlPosition position = table.inputPositionOf(List.of(name));
      Item item = items.get(key);
      if (item != null) {
        readSetting(item, key, toml, position, values);
      } else if (toml instanceof TomlTable nested && hasKeysUnder(key)) {
        readTable(key, nested);
      } else if (items.keySet().stream().anyMatch(subKey -> subKey.startsWith(key + "."))) {
        addProblem(position, assignment(key, toml) + ": expected a section, [" + key + "]");
      } else {
        readOtherKey(key, toml, position);
      }
    }
  }

  private boolean hasKeysUnder(String section) {
    return otherKeys.hasKeysUnder(section) && otherKeys.find(section) == null
        || items.keySet().stream().anyMatch(key -> key.startsWith(section + "."));
  }

  private void readSetting(
      Item item,
      String name,
      Object toml,
      @Nullable TomlPosition position,
      Map<String, Object> target) {
    Object value = item.read(toml);
    if (value == null && item.declared().formerlyIgnored() && toml instanceof Long) {
      ignored.add(assignment(name, toml), "expected " + item.allowed());
    } else if (value == null) {
      addProblem(position, assignment(name, toml) + ": expected " + item.allowed());
    } else {
      target.put(item.key(), value);
      if (item.declared().obsolete()) {
        ignored.add(item.key(), "no longer needed");
      }
    }
  }

  private void readOtherKey(String key, Object toml, @Nullable TomlPosition position) {
    OtherKeys.Entry entry = otherKeys.find(key);
    if (entry == null) {
      addUnknownKey(key, toml, position);
    } else if (entry.isRejected()) {
      addProblem(position, key + " is not supported and cannot be ignored: " + entry.note());
    } else if (entry.isRenamed()) {
      // If the file has both the former and the current name, the current name wins.
      readSetting(
          Objects.requireNonNull(items.get(entry.note())),
          key,
          toml,
          position,
          valuesFromFormerNames);
    } else {
      String expectedType = entry.typeMismatch(toml);
      if (expectedType != null) {
        addProblem(position, assignment(key, toml) + ": expected " + expectedType);
      } else {
        leaves(key, toml).forEach(leaf -> ignored.add(leaf, entry.note()));
      }
    }
  }

  private static List<String> leaves(String key, Object toml) {
    return toml instanceof TomlTable table
        ? table.dottedKeySet().stream().map(subKey -> key + "." + subKey).sorted().toList()
        : List.of(key);
  }

  /** Returns the keys that the file sets. */
  Set<String> explicitKeys() {
    return values.keySet();
  }

  /** One line per unknown key. */
  List<String> unknown() {
    return lines(unknown);
  }

  /** The settings that have no effect, one line per reason. */
  List<String> ignoredSettings() {
    return ignored.lines(source);
  }

  /** Records an unknown key and suggests the closest known one, preferring the same section. */
  private void addUnknownKey(String key, Object toml, @Nullable TomlPosition position) {
    boolean table = toml instanceof TomlTable;
    Set<String> names = new LinkedHashSet<>(items.keySet());
    if (!table) {
      otherKeys.entries().forEach(entry -> names.add(entry.key()));
    }
    String section = ConfigItem.section(key);
    List<String> candidates =
        names.stream()
            .map(name -> table ? ConfigItem.section(name) : name)
            .sorted(Comparator.comparing(name -> !ConfigItem.section(name).equals(section)))
            .toList();
    String nearest = SpellingSuggestions.closestMatch(key, candidates);
    String suggestion = "";
    if (nearest != null && !nearest.isEmpty()) {
      suggestion = "; did you mean " + (table ? "[" + nearest + "]" : nearest) + "?";
    }
    String message =
        table ? "unknown section [" + key + "]" : assignment(key, toml) + ": unknown setting";
    unknown.add(line(position, message + suggestion));
  }

  private void addProblem(@Nullable TomlPosition position, String text) {
    problems.add(line(position, text));
  }

  private Line line(@Nullable TomlPosition position, String text) {
    return position == null
        ? new Line(0, source + ": " + text)
        : new Line(position.line(), source + ":" + position.line() + ": " + text);
  }

  private static List<String> lines(List<Line> lines) {
    return lines.stream().sorted(Comparator.comparing(Line::number)).map(Line::text).toList();
  }

  private static String assignment(String key, Object toml) {
    return key + " = " + (SECRET_KEY.matcher(key).find() ? MASK : formatValue(toml));
  }

  private static String formatValue(Object toml) {
    return switch (toml) {
      case TomlTable table -> "a table";
      case TomlArray array ->
          ValueType.toml(array.toList().stream().map(TomlReader::toPlainValue).toList());
      case Boolean bool -> bool.toString();
      case Number number -> number.toString();
      default -> ValueType.toml(toml.toString());
    };
  }

  private static Object toPlainValue(Object element) {
    return element instanceof Number || element instanceof Boolean ? element : element.toString();
  }
}
