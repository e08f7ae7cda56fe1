package io.rutile.base.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects the settings in a file that have no effect, to report them in one line per reason. */
final class IgnoredSettings {
  private final Map<String, List<String>> keysByReason = new LinkedHashMap<>();

  void add(String key, String reason) {
    keysByReason.computeIfAbsent(reason, ignored -> new ArrayList<>()).add(key);
  }

  List<String> lines(String source) {
    List<String> lines = new ArrayList<>();
    keysByReason.forEach((reason, keys) ->
        lines.add(source + ": ignored settings: " + String.join(", ", keys) + " (" + reason + ")"));
    return lines;
  }
}
