package io.rutile.base.config;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * A configuration whose derived settings, which depend on other settings or on the machine, may not
 * be filled in yet. Immutable.
 *
 * @param config the current values, in which pending settings have their defaults
 * @param pendingKeys the keys of the derived settings that have not been set
 */
public record Draft<T extends Record>(ConfigMapper<T> mapper, T config, Set<String> pendingKeys) {
  public Draft {
    pendingKeys = Set.copyOf(pendingKeys);
  }

  /** Applies command-line overrides; see {@link ConfigMapper#with}. */
  public Draft<T> with(Map<String, String> values) {
    Set<String> remaining = new HashSet<>(pendingKeys);
    remaining.removeAll(values.keySet());
    return new Draft<>(mapper, mapper.with(config, values), remaining);
  }

  /** Fills in derived values, ignoring those for settings that are already set. */
  public Draft<T> withDerived(Map<String, String> derived) {
    Map<String, String> values = new HashMap<>(derived);
    values.keySet().retainAll(pendingKeys);
    return with(values);
  }

  /** The final configuration, after {@link #withDerived}. */
  public T complete(Map<String, String> derived) {
    return withDerived(derived).config;
  }
}
