package io.rutile.coprocessor.corpus;

import io.rutile.base.bytes.KeyRange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One recorded request: {@code name: value} lines, in which a name may repeat. */
record RequestBlock(Map<String, List<String>> lines) {
  /** Reads a file of blocks separated by blank lines. */
  static List<RequestBlock> read(Path file) throws IOException {
    List<RequestBlock> blocks = new ArrayList<>();
    for (String text : CorpusFiles.read(file).split("\n\n")) {
      Map<String, List<String>> lines = new LinkedHashMap<>();
      for (String line : text.strip().split("\n")) {
        int colon = line.indexOf(':');
        if (!line.startsWith("#") && colon > 0) {
          lines
              .computeIfAbsent(line.substring(0, colon), name -> new ArrayList<>())
              .add(line.substring(Math.min(line.length(), colon + 2)));
        }
      }
      if (!lines.isEmpty()) {
        blocks.add(new RequestBlock(lines));
      }
    }
    return blocks;
  }

  @Nullable String find(String name) {
    List<String> found = lines.get(name);
    return found == null ? null : found.getFirst();
  }

  String get(String name) {
    String found = find(name);
    if (found == null) {
      throw new IllegalArgumentException("no " + name + " in " + lines.get("case"));
    }
    return found;
  }

  long number(String name) {
    String found = find(name);
    return found == null ? 0 : Long.parseLong(found);
  }

  byte[] bytes(String name) {
    return HexFormat.of().parseHex(get(name));
  }

  List<KeyRange> ranges() {
    List<KeyRange> ranges = new ArrayList<>();
    for (String range : lines.getOrDefault("range", List.of())) {
      ranges.add(range(range));
    }
    return ranges;
  }

  static KeyRange range(String text) {
    String[] keys = text.split(" ");
    return new KeyRange(HexFormat.of().parseHex(keys[0]), HexFormat.of().parseHex(keys[1]));
  }

  @Override
  public String toString() {
    return get("case") + "  " + find("plan") + "  " + find("settings");
  }
}
