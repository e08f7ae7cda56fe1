package io.rutile.backup.storage;

import io.rutile.base.config.SpellingSuggestions;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The query of a storage URL, parsed by BR's rules: names ignore case and may use underscores, the
 * first value of a repeated name wins, and unknown names are ignored. However, a name that looks
 * like a typo of a known option is rejected: ignoring {@code endpont} would send the backup to the
 * public cloud. Immutable.
 */
final class UrlOptions {
  /**
   * Shorter names are not checked for typos, because too many are within two edits of {@code acl}
   * or {@code sse}.
   */
  private static final int MIN_TYPO_LENGTH = 5;

  private final Map<String, String> values = new HashMap<>();

  UrlOptions(String query, List<String> names) {
    for (String pair : query.split("&", -1)) {
      String[] parts = pair.split("=", 2);
      String name =
          StorageUrl.unescape(parts[0], "an option").toLowerCase(Locale.ROOT).replace('_', '-');
      if (names.contains(name)) {
        values.putIfAbsent(name, parts.length < 2 ? "" : StorageUrl.unescape(parts[1], name));
      } else if (name.length() >= MIN_TYPO_LENGTH
          && SpellingSuggestions.closestMatch(name, names) instanceof String suggestion) {
        throw StorageUrl.invalid("unknown option " + name + "; did you mean " + suggestion + "?");
      }
    }
  }

  boolean has(String name) {
    return values.containsKey(name);
  }

  /** Returns the option's value, or an empty string if it is missing. */
  String text(String name) {
    return values.getOrDefault(name, "");
  }

  /** Returns the option's value, or else the environment variable's, or else an empty string. */
  String text(String name, Map<String, String> environment, String variable) {
    return text(name).isEmpty() ? environment.getOrDefault(variable, "") : text(name);
  }
}
