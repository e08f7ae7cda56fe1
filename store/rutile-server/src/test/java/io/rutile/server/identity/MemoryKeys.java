package io.rutile.server.identity;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** PD's keys in a map. Used by one thread. */
final class MemoryKeys implements PdKeys {
  final Map<String, String> values = new HashMap<>();

  @Override
  public @Nullable String get(String key) {
    return values.get(key);
  }

  @Override
  public boolean compareAndSet(String key, @Nullable String expected, String value) {
    boolean unchanged = Objects.equals(values.get(key), expected);
    if (unchanged) {
      values.put(key, value);
    }
    return unchanged;
  }
}
