package io.rutile.base.config;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The known configuration keys that no {@link Setting} declares. There are three kinds: keys that
 * are accepted and ignored, so that a TiKV configuration file works; former names of settings; and
 * keys that are rejected, because a user who sets them relies on their effect. A key that ends in
 * {@code .*} matches everything below it.
 *
 * <p>The keys are read from a text file with lines of the form {@code key | type | note}. The type
 * is one of bool, integer, float, string, size, duration, strings, any, renamed (the note is then
 * the current name) or refused. Lines that start with {@code #} are comments.
 */
public final class OtherKeys {
  private static final String REFUSED = "refused";
  private static final String RENAMED = "renamed";
  private static final Map<String, ValueType> TYPES =
      Map.of(
          "bool", ValueType.BOOL,
          "integer", ValueType.LONG,
          "float", ValueType.FLOAT,
          "string", ValueType.STRING,
          "size", ValueType.SIZE,
          "duration", ValueType.DURATION,
          "strings", ValueType.STRINGS);

  private static final Set<String> OTHER_TYPES = Set.of("any", REFUSED, RENAMED);

  /** An empty list, for a program that accepts only its own settings. */
  public static final OtherKeys NONE = new OtherKeys(Map.of());

  private final Map<String, Entry> entries;

  /**
   * A line of the list.
   *
   * @param type the type as written in the list
   * @param note why the key is ignored or rejected, or its current name
   */
  public record Entry(String key, String type, String note) {
    boolean isRejected() {
      return type.equals(REFUSED);
    }

    /** Whether this is a former name, in which case the note is the current one. */
    public boolean isRenamed() {
      return type.equals(RENAMED);
    }

    /** Describes the expected type, or returns null if the value has that type. */
    @Nullable String typeMismatch(Object toml) {
      ValueType expected = TYPES.get(type);
      return expected == null || expected.read(toml) != null ? null : expected.description();
    }
  }

  private OtherKeys(Map<String, Entry> entries) {
    this.entries = entries;
  }

  /** Reads the list and closes it. */
  public static OtherKeys read(InputStream list) {
    Map<String, Entry> entries = new LinkedHashMap<>();
    try (var reader = new BufferedReader(new InputStreamReader(list, StandardCharsets.UTF_8))) {
      for (String line = reader.readLine(); line != null; line = reader.readLine()) {
        if (line.isBlank() || line.startsWith("#")) {
          continue;
        }
        String[] parts = line.split("\\|", 3);
        String type = parts.length == 3 ? parts[1].strip() : "";
        if (!TYPES.containsKey(type) && !OTHER_TYPES.contains(type)) {
          throw new IllegalArgumentException("expected \"key | type | note\": " + line);
        }
        String key = parts[0].strip();
        if (entries.put(key, new Entry(key, type, parts[2].strip())) != null) {
          throw new IllegalArgumentException("listed twice: " + key);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new OtherKeys(entries);
  }

  /** Returns the entries in the order in which they are listed. */
  public List<Entry> entries() {
    return new ArrayList<>(entries.values());
  }

  /** The entry for the key or for an enclosing table. */
  public @Nullable Entry find(String key) {
    Entry exact = entries.get(key);
    for (int dot = key.lastIndexOf('.'); exact == null && dot > 0; ) {
      exact = entries.get(key.substring(0, dot) + ".*");
      dot = key.lastIndexOf('.', dot - 1);
    }
    return exact != null ? exact : entries.get(key + ".*");
  }

  /** Whether the table contains any entry. */
  boolean hasKeysUnder(String table) {
    return entries.keySet().stream().anyMatch(key -> key.startsWith(table + "."));
  }
}
