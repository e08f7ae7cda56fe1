package io.rutile.pd.http;

import io.rutile.base.config.SpellingSuggestions;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.json.JsonMapper;

/**
 * A field of a JSON document that the parser would ignore. Newer clients may send fields that this
 * release does not know, so unknown fields are tolerated. But a name that resembles a known field
 * is treated as a typo, since ignoring it would change the meaning: for example, a rule would lose
 * its constraints.
 *
 * @param line the line number, counted from 1
 * @param suggestion the known field that it resembles, if any
 */
public record UnknownField(int line, String name, @Nullable String suggestion) {
  /** The fields of placement rules, their batches, groups and bundles. */
  public static final List<String> PLACEMENT_RULE_FIELDS =
      List.of(
          ("group_id id index override start_key end_key role is_witness count label_constraints"
                  + " key op values location_labels isolation_level version create_timestamp"
                  + " action delete_by_id_prefix group_index group_override rules")
              .split(" "));

  /** The fields of region label rules and their patches. */
  static final List<String> LABEL_RULE_FIELDS =
      List.of(
          "id index labels key value ttl start_at rule_type data start_key end_key sets deletes"
              .split(" "));

  /**
   * The fields, at any depth, that are not among {@code known}.
   *
   * @throws JacksonException if the document is malformed
   */
  public static List<UnknownField> find(byte[] json, List<String> known) {
    List<UnknownField> found = new ArrayList<>();
    try (JsonParser parser = JsonMapper.shared().createParser(json)) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (token == JsonToken.PROPERTY_NAME && !known.contains(parser.currentName())) {
          String name = parser.currentName();
          found.add(
              new UnknownField(
                  parser.currentTokenLocation().getLineNr(),
                  name,
                  SpellingSuggestions.closestMatch(name.toLowerCase(Locale.ROOT), known)));
        }
      }
    }
    return found;
  }

  public boolean isTypo() {
    return suggestion != null;
  }

  @Override
  public String toString() {
    return "line "
        + line
        + ": unknown field \""
        + name
        + "\""
        + (suggestion == null ? "" : "; did you mean \"" + suggestion + "\"?");
  }
}
