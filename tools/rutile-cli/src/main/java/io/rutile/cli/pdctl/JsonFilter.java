package io.rutile.cli.pdctl;

import java.util.ArrayList;
import java.util.List;
import net.thisptr.jackson.jq.BuiltinFunctionLoader;
import net.thisptr.jackson.jq.JsonQuery;
import net.thisptr.jackson.jq.Scope;
import net.thisptr.jackson.jq.Versions;
import net.thisptr.jackson.jq.exception.JsonQueryException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MappingIterator;
import tools.jackson.databind.json.JsonMapper;

/**
 * Implements {@code --jq}: runs a jq query on a response and returns one result per line.
 * Stateless.
 */
final class JsonFilter {
  private JsonFilter() {}

  /**
   * @param response one or more JSON values
   * @throws PdCtlException if the query is invalid or fails on the input
   */
  static String apply(String query, String response) {
    Scope scope = Scope.newEmptyScope();
    BuiltinFunctionLoader.getInstance().loadFunctions(Versions.JQ_1_7, scope);
    List<String> lines = new ArrayList<>();
    try (MappingIterator<JsonNode> values =
        JsonMapper.shared().readerFor(JsonNode.class).readValues(response)) {
      JsonQuery compiled = JsonQuery.compile(query, Versions.JQ_1_7);
      while (values.hasNext()) {
        compiled.apply(scope, values.next(), result -> lines.add(result.toString()));
      }
    } catch (JsonQueryException e) {
      throw new PdCtlException("jq: " + e.getMessage());
    }
    return String.join("\n", lines);
  }
}
