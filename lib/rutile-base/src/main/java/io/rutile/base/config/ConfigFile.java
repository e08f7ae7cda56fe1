package io.rutile.base.config;

import io.rutile.base.file.AtomicFile;
import io.rutile.base.file.Directories;
import io.rutile.base.text.Causes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.tomlj.Toml;
import org.tomlj.TomlInvalidTypeException;
import org.tomlj.TomlParseError;
import org.tomlj.TomlParseResult;

/**
 * Writes changed settings into a configuration file, preserving everything else, including
 * comments. The file is replaced atomically.
 */
public final class ConfigFile {

  private ConfigFile() {}

  /**
   * Updates the file, creating it if necessary.
   *
   * @param values the new values in TOML syntax, by key
   * @param check loads the new text as the next startup would, and throws to keep the old file
   * @throws ConfigException if the file cannot be read or written
   */
  public static void set(Path file, Map<String, String> values, Consumer<String> check) {
    try {
      String text = Directories.mayExist(file) ? Files.readString(file) : "";
      String edited = edit(file.toString(), text, values);
      check.accept(edited);
      AtomicFile.replace(file, tempFile -> Files.writeString(tempFile, edited));
    } catch (IOException e) {
      throw new ConfigException(file + ": cannot be written: " + Causes.describe(e, file));
    }
  }

  static String edit(String source, String text, Map<String, String> values) {
    TomlParseResult toml = parse(source, text);
    values.forEach((key, value) -> {
      try {
        toml.set(key, Objects.requireNonNull(parse(key, "value = " + value).get("value")));
      } catch (TomlInvalidTypeException e) {
        throw new ConfigException(source + ": cannot set " + key + ": " + e.getMessage());
      }
    });
    String edited = toml.toToml();
    if (!Toml.equals(toml, parse(source, edited))) {
      throw new ConfigException(source + ": cannot be updated automatically; edit it by hand");
    }
    return edited;
  }

  private static TomlParseResult parse(String source, String text) {
    TomlParseResult toml =
        TomlText.parse(text)
            .orElseThrow(() -> new ConfigException(TomlText.parseFailureMessage(source)));
    if (toml.hasErrors()) {
      TomlParseError error = toml.errors().getFirst();
      throw new ConfigException(source + ":" + error.position().line() + ": " + error.getMessage());
    }
    return toml;
  }
}
