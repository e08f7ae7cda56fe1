package io.rutile.base.config;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * A configuration in which settings may still be open that are derived from others or from the
 * machine. Immutable.
 *
 * @param config with the open ones at their defaults
 * @param open keys of derived settings that nobody has set
 */
public record Draft<T extends Record>(ConfigMapper<T> mapper, T config, Set<String> open) {
  public Draft {
    open = Set.copyOf(open);
  }

  /** Sets items as a command line does; see {@link ConfigMapper#with}. */
  public Draft<T> with(Map<String, String> values) {
    Set<String> left = new HashSet<>(open);
    left.removeAll(values.keySet());
    return new Draft<>(mapper, mapper.with(config, values), left);
  }

  /** Sets those of the items that are open. */
  public Draft<T> withDerived(Map<String, String> derived) {
    Map<String, String> values = new HashMap<>(derived);
    values.keySet().retainAll(open);
    return with(values);
  }

  /** The whole configuration, given values for those that are open; others of them are ignored. */
  public T complete(Map<String, String> derived) {
    return withDerived(derived).config;
  }
}
