package io.rutile.pd.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.PdHarness;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.PeerStats;
import io.rutile.proto.pdpb.QueryStats;
import io.rutile.proto.pdpb.TimeInterval;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Checks the field names and value types of every response, which tools depend on. The golden
 * shapes match TiKV's PD field by field. {@code -Drewrite=true} records the current ones, to be
 * reviewed before they are committed.
 *
 * <p>In the file, each request is followed by its shape. Numeric field names collapse to {@code
 * <id>}, and an array lists each distinct shape of its elements.
 */
class HttpShapesTest {
  private static final Path GOLDEN = Path.of("src/test/resources/golden/http-shapes.txt");

  @TempDir static Path directory;
  private static PdHarness pd;

  @BeforeAll
  static void start() {
    pd = new PdHarness(directory);
    pd.bootstrap(4);
    pd.post("/pd/api/v1/config", "{\"schedule.halt-scheduling\": \"true\"}");
    Region first = PdHarness.region(2, "", "b", 2, 1, 2, 3);
    Region last = PdHarness.region(3, "b", "", 2, 2, 3, 4);
    pd.report(
        PdHarness.healthy(first)
            .setBytesWritten(100L << 20)
            .setKeysWritten(100_000)
            .setBytesRead(1 << 20)
            .setQueryStats(QueryStats.newBuilder().setPut(100_000))
            .setInterval(TimeInterval.newBuilder().setStartTimestamp(0).setEndTimestamp(10))
            .build(),
        PdHarness.healthy(last)
            .addDownPeers(PeerStats.newBuilder().setPeer(last.getPeers(1)).setDownSeconds(70))
            .addPendingPeers(last.getPeers(2))
            .build());
    pd.post("/pd/api/v1/store/1/label", "{\"zone\":\"a\"}");
    pd.post(
        "/pd/api/v1/config/region-label/rule",
        """
        {"id":"t","labels":[{"key":"k","value":"v","ttl":"1h"}],"rule_type":"key-range",
         "data":[{"start_key":"","end_key":"62"}]}\
        """);
    pd.post("/pd/api/v1/schedulers", "{\"name\":\"evict-leader-scheduler\",\"store_id\":4}");
    pd.post(
        "/pd/api/v1/operators", "{\"name\":\"transfer-leader\",\"region_id\":2,\"to_store_id\":3}");
    assertThat(pd.send("DELETE", "/pd/api/v1/operators/2", "").statusCode()).isEqualTo(200);
    pd.post(
        "/pd/api/v1/operators", "{\"name\":\"transfer-leader\",\"region_id\":2,\"to_store_id\":3}");
    Awaitility.await()
        .until(() ->
            pd.get("/pd/api/v1/hotspot/regions/write").get("as_peer").get("1").has("statistics"));
  }

  @AfterAll
  static void stop() {
    pd.close();
  }

  @Test
  void everyResponseHasPdsFields() throws IOException {
    StringBuilder actual = new StringBuilder();
    List<String> recorded = Files.readAllLines(GOLDEN, StandardCharsets.UTF_8);
    for (String line : recorded) {
      if (line.startsWith("#") || line.isBlank()) {
        actual.append(line).append('\n');
      } else if (line.startsWith("GET ") || line.startsWith("POST ")) {
        actual.append(line).append('\n').append(responseShape(line)).append('\n');
      }
    }
    if (Boolean.getBoolean("rewrite")) {
      Files.writeString(GOLDEN, actual);
      return;
    }
    assertThat(actual.toString().lines().toList()).containsExactlyElementsOf(recorded);
  }

  private static String responseShape(String request) {
    String[] parts = request.split(" ", 3);
    HttpResponse<String> response =
        pd.send(parts[0], "/pd/api/" + parts[1], parts.length > 2 ? parts[2] : "");
    assertThat(response.statusCode()).as(request + ": " + response.body()).isEqualTo(200);
    return "  " + shape(JsonMapper.shared().readTree(response.body()));
  }

  private static String shape(JsonNode node) {
    if (node.isObject()) {
      Map<String, String> fields = new TreeMap<>();
      node.properties()
          .forEach(field -> {
            String name = field.getKey().matches("\\d+") ? "<id>" : field.getKey();
            fields.merge(name, shape(field.getValue()), (a, b) -> a.length() >= b.length() ? a : b);
          });
      List<String> texts = new ArrayList<>();
      fields.forEach((name, value) -> texts.add(name + ": " + value));
      return "{" + String.join(", ", texts) + "}";
    }
    if (node.isArray()) {
      return "["
          + String.join(
              " | ", node.valueStream().map(HttpShapesTest::shape).distinct().sorted().toList())
          + "]";
    }
    return node.isNumber()
        ? "number"
        : node.isBoolean() ? "boolean" : node.isNull() ? "null" : "string";
  }
}
