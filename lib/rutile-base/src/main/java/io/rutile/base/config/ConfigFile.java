package io.rutile.base.config;

import io.rutile.base.file.AtomicFile;
import io.rutile.base.text.Causes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.tomlj.TomlParseResult;
import org.tomlj.TomlPosition;
import org.tomlj.TomlTable;

/**
 * Writes changed items into a configuration file and leaves everything else in it as it is,
 * comments too. The new file replaces the old one at once: a crash leaves one of them whole.
 */
public final class ConfigFile {
  private static final Pattern TRAILING_COMMENT = Pattern.compile("\\s+#[^\"']*$");

  private ConfigFile() {}

  /**
   * Sets items in the file; makes the file when there is none.
   *
   * @param values key to value in TOML
   * @throws ConfigException when the file cannot be read or written
   */
  public static void set(Path file, Map<String, String> values) {
    try {
      String text = Files.exists(file) ? TomlText.withoutMark(Files.readString(file)) : "";
      for (Map.Entry<String, String> value : values.entrySet()) {
        text = set(text, value.getKey(), value.getValue());
      }
      replace(file, text);
    } catch (IOException e) {
      throw new ConfigException(file + ": cannot be written: " + Causes.describe(e, file));
    }
  }

  static String set(String text, String key, String value) {
    List<String> path = List.of(key.split("\\."));
    TomlParseResult toml =
        TomlText.parse(text).orElseThrow(() -> new ConfigException(TomlText.unreadable("file")));
    List<String> lines = new ArrayList<>(text.lines().toList());
    String assignment = path.getLast() + " = " + value;
    TomlPosition at = toml.contains(path) ? toml.inputPositionOf(path) : null;
    if (at != null && replaceLine(lines, at.line() - 1, key, value)) {
      return String.join("\n", lines) + "\n";
    }
    if (at != null) {
      throw new ConfigException(
          "line "
              + at.line()
              + ": "
              + key
              + " is in an inline table or spans several lines; edit the file by hand");
    }
    insert(lines, headerLine(toml, lines, path), path, assignment);
    return String.join("\n", lines) + "\n";
  }

  /** Replaces the value in {@code key = value}; false when the line is not just that. */
  private static boolean replaceLine(List<String> lines, int index, String key, String value) {
    String line = lines.get(index);
    int equals = line.indexOf('=');
    if (equals < 0 || !key.endsWith(line.substring(0, equals).replaceAll("[\\s\"']", ""))) {
      return false;
    }
    if (!TomlText.isWhole(line)) {
      return false;
    }
    var comment = TRAILING_COMMENT.matcher(line);
    String tail = comment.find() ? comment.group() : "";
    lines.set(index, line.substring(0, equals + 1) + " " + value + tail);
    return true;
  }

  /** Where the header of the item's section stands, or -1. */
  private static int headerLine(TomlParseResult toml, List<String> lines, List<String> path) {
    List<String> section = path.subList(0, path.size() - 1);
    if (section.isEmpty() || !(toml.get(section) instanceof TomlTable)) {
      return -1;
    }
    String wanted = "[" + String.join(".", section) + "]";
    for (int i = 0; i < lines.size(); i++) {
      if (lines.get(i).replaceAll("#.*", "").replaceAll("[\\s\"']", "").equals(wanted)) {
        return i;
      }
    }
    return -1;
  }

  private static void insert(List<String> lines, int header, List<String> path, String assignment) {
    if (header >= 0) {
      lines.add(header + 1, assignment);
    } else if (path.size() == 1) {
      lines.addFirst(assignment);
    } else {
      if (!lines.isEmpty()) {
        lines.add("");
      }
      lines.add("[" + String.join(".", path.subList(0, path.size() - 1)) + "]");
      lines.add(assignment);
    }
  }

  private static void replace(Path file, String text) throws IOException {
    AtomicFile.replace(file, draft -> Files.writeString(draft, text));
  }
}
