package io.rutile.base.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What a file sets that changes nothing: a line a reason, which names the keys. */
final class Notices {
  private final Map<String, List<String>> keysByReason = new LinkedHashMap<>();

  void add(String key, String reason) {
    keysByReason.computeIfAbsent(reason, none -> new ArrayList<>()).add(key);
  }

  List<String> lines(String source) {
    List<String> lines = new ArrayList<>();
    keysByReason.forEach((reason, keys) ->
        lines.add(source + ": ignored settings: " + String.join(", ", keys) + " (" + reason + ")"));
    return lines;
  }
}
