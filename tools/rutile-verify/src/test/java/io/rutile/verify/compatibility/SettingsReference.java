package io.rutile.verify.compatibility;

import static io.rutile.verify.compatibility.Markdown.code;
import static io.rutile.verify.compatibility.Markdown.groups;
import static io.rutile.verify.compatibility.Markdown.row;

import io.rutile.base.config.ConfigItem;
import io.rutile.base.config.ConfigMapper;
import io.rutile.base.config.OtherKeys;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Renders a server's settings. Sections with the same keys, such as those of the column families,
 * share one table, and keys that are ignored for the same reason share one row.
 */
final class SettingsReference {
  private static final List<String> COLUMN_FAMILIES =
      List.of("defaultcf", "writecf", "lockcf", "raftcf");

  private SettingsReference() {}

  /**
   * Renders the page. {@code markOnline} is false for PD, whose settings are changed through {@code
   * pd-ctl config} and do not declare whether they can change online.
   */
  static String page(ConfigMapper<?> mapper, String original, boolean markOnline) {
    StringBuilder page =
        new StringBuilder(
            "Keys of the TOML file given by `--config`. Sizes are written like `\"8MB\"`, and"
                + " durations like `\"10s\"`. A derived default depends on the machine or on other"
                + " settings."
                + (markOnline ? " An online setting can change while the store runs.\n" : "\n"));
    List<ConfigItem> items =
        mapper.items().stream().sorted(Comparator.comparing(ConfigItem::section)).toList();
    Collection<List<ConfigItem>> sections = groups(items, ConfigItem::section);
    for (List<List<ConfigItem>> alike : groups(sections, SettingsReference::withoutDefaults)) {
      page.append(table(alike, markOnline));
    }
    return page + otherKeys(mapper.otherKeys().entries(), original);
  }

  private static List<ConfigItem> withoutDefaults(List<ConfigItem> section) {
    return section.stream()
        .map(item -> new ConfigItem(item.name(), item.about(), item.allowed(), null, item.online()))
        .toList();
  }

  /** One table for sections that differ at most in their defaults. */
  private static String table(List<List<ConfigItem>> sections, boolean markOnline) {
    String heading =
        sections.stream()
            .map(items -> items.getFirst().section())
            .map(name -> name.isEmpty() ? "Top level" : "`[" + name + "]`")
            .collect(Collectors.joining(", "));
    StringBuilder table = new StringBuilder("\n## " + heading + "\n\n");
    table.append("| key | default | allowed | description |\n|---|---|---|---|\n");
    for (int i = 0; i < sections.getFirst().size(); i++) {
      int index = i;
      List<ConfigItem> copies = sections.stream().map(items -> items.get(index)).toList();
      ConfigItem item = copies.getFirst();
      table.append(
          row(
              "`" + item.name() + "`" + (markOnline && item.online() ? " (online)" : ""),
              defaults(copies),
              allowed(item),
              item.about()));
    }
    return table.toString();
  }

  /** The default of a key or, if its sections disagree, each default and where it applies. */
  private static String defaults(List<ConfigItem> copies) {
    Collection<List<ConfigItem>> byDefault = groups(copies, SettingsReference::defaultOf);
    if (byDefault.size() == 1) {
      return defaultOf(copies.getFirst());
    }
    String[] first = copies.getFirst().key().split("\\.");
    String[] last = copies.getLast().key().split("\\.");
    int differing =
        IntStream.range(0, first.length)
            .filter(i -> !first[i].equals(last[i]))
            .findFirst()
            .orElseThrow();
    return byDefault.stream()
        .map(same ->
            same.stream()
                .map(item -> item.key().split("\\.")[differing])
                .collect(Collectors.joining(", ", "", ": " + defaultOf(same.getFirst()))))
        .collect(Collectors.joining("; "));
  }

  private static String defaultOf(ConfigItem item) {
    return item.defaultValue() == null ? "derived" : "`" + item.defaultValue() + "`";
  }

  /** The type and its bounds, without the example that the page gives once. */
  private static String allowed(ConfigItem item) {
    return item.allowed()
        .replaceFirst("^an? ", "")
        .replaceFirst(" such as \"\\w+\"", "")
        .replace("true or false", "boolean");
  }

  private static String otherKeys(List<OtherKeys.Entry> entries, String original) {
    Map<String, List<OtherKeys.Entry>> byKind =
        entries.stream()
            .collect(
                Collectors.groupingBy(entry ->
                    entry.isRenamed() || entry.type().equals("refused")
                        ? entry.type()
                        : "ignored"));
    return keyTable(
            "Former names",
            "These keys still work.",
            "current name",
            byKind.getOrDefault("renamed", List.of()))
        + keyTable(
            "Refused keys of " + original,
            "The server does not start with any of these.",
            "reason",
            byKind.getOrDefault("refused", List.of()))
        + keyTable(
            "Ignored keys of " + original,
            "These keys are accepted with a warning, and have no effect.",
            "reason",
            byKind.getOrDefault("ignored", List.of()));
  }

  private static String keyTable(
      String title, String introduction, String column, List<OtherKeys.Entry> entries) {
    if (entries.isEmpty()) {
      return "";
    }
    List<OtherKeys.Entry> merged = mergeColumnFamilies(entries);
    StringBuilder table = new StringBuilder("\n## " + title + "\n\n" + introduction);
    if (merged.size() < entries.size()) {
      table.append(" `*cf` stands for each column family.");
    }
    table.append("\n\n| keys | " + column + " |\n|---|---|\n");
    for (List<OtherKeys.Entry> same : groups(merged, OtherKeys.Entry::note)) {
      OtherKeys.Entry first = same.getFirst();
      table.append(
          row(
              code(same.stream().map(OtherKeys.Entry::key)),
              first.isRenamed() ? code(Stream.of(first.note())) : first.note()));
    }
    return table.toString();
  }

  /** Replaces the entries that all column families have with one each, and sorts them by key. */
  private static List<OtherKeys.Entry> mergeColumnFamilies(List<OtherKeys.Entry> entries) {
    List<OtherKeys.Entry> merged = new ArrayList<>();
    for (List<OtherKeys.Entry> copies : groups(entries, SettingsReference::forAnyColumnFamily)) {
      if (copies.size() == COLUMN_FAMILIES.size()) {
        merged.add(forAnyColumnFamily(copies.getFirst()));
      } else {
        merged.addAll(copies);
      }
    }
    merged.sort(Comparator.comparing(OtherKeys.Entry::key));
    return merged;
  }

  private static OtherKeys.Entry forAnyColumnFamily(OtherKeys.Entry entry) {
    String key = entry.key().replaceFirst(String.join("|", COLUMN_FAMILIES), "*cf");
    return new OtherKeys.Entry(key, entry.type(), entry.note());
  }
}
