package io.rutile.pd.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.pd.PdHarness;
import io.rutile.proto.pdpb.UpdateServiceGCSafePointRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests configuration changes over HTTP, and their effects. */
class ConfigRoutesTest {
  private static final String CONFIG = "/pd/api/v1/config";

  @TempDir static Path directory;
  private static PdHarness pd;

  @BeforeAll
  static void start() {
    pd = new PdHarness(directory);
    pd.bootstrap(3);
  }

  @AfterAll
  static void stop() {
    pd.close();
  }

  private static long storedLimit() {
    return pd.get(CONFIG + "/schedule").get("leader-schedule-limit").asLong();
  }

  @Test
  void ttlOverridesAreNotShownInTheConfig() {
    long before = storedLimit();
    pd.post(CONFIG + "?ttlSecond=300", "{\"schedule.leader-schedule-limit\": 40}");
    assertThat(storedLimit()).isEqualTo(before);
    HttpResponse<String> rejected =
        pd.send("POST", CONFIG + "/schedule", "{\"leader-schedule-limit\": 5}");
    assertThat(rejected.statusCode()).isEqualTo(400);
    assertThat(rejected.body())
        .contains("need to clean up TTL first for schedule.leader-schedule-limit");
    pd.post(CONFIG + "?ttlSecond=0", "{\"schedule.leader-schedule-limit\": 40}");
    pd.post(CONFIG + "/schedule", "{\"leader-schedule-limit\": 5}");
    assertThat(storedLimit()).isEqualTo(5);
  }

  /** When a restore is killed, it relies on label expiry to let scheduling resume. */
  @Test
  void regionLabelsExpire() {
    String rule =
        """
        {"id": "%1$s", "labels": [{"key": "schedule", "value": "deny", "ttl": "%1$s"}],
         "rule_type": "key-range", "data": [{"start_key": "61", "end_key": "62"}]}\
        """;
    String path = CONFIG + "/region-label/rule";
    pd.post(path, rule.formatted("1h"));
    pd.post(path, rule.formatted("1s"));

    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> pd.send("GET", path + "/1s", "").statusCode() == 404);
    assertThat(pd.send("GET", path + "/1h", "").statusCode()).isEqualTo(200);
  }

  @Test
  void eachMemberWritesTheDrStateFile() throws Exception {
    pd.post(
        CONFIG + "/replication-mode",
        """
        {"replication-mode": "dr-auto-sync", "dr-auto-sync": {"label-key": "dc", "primary": "a",
         "dr": "b", "primary-replicas": 2, "dr-replicas": 1}}\
        """);
    Path file = directory.resolve("DR_STATE");
    Awaitility.await().until(() -> Files.exists(file));
    assertThat(Files.readString(file))
        .contains("\"state\":\"sync_recover\"", "\"state_id\":", "\"recover_start\":\"");
    pd.post(CONFIG + "/replication-mode", "{\"replication-mode\": \"majority\"}");
  }

  /** A cluster backup's global barrier is listed with the service safe points. */
  @Test
  void listsAndDeletesServiceSafePoints() {
    for (String service : List.of("native_br", "ticdc")) {
      pd.stub()
          .updateServiceGCSafePoint(
              UpdateServiceGCSafePointRequest.newBuilder()
                  .setHeader(pd.header())
                  .setServiceId(ByteString.copyFromUtf8(service))
                  .setTTL(1000)
                  .setSafePoint(1 << 20)
                  .build());
    }
    String path = "/pd/api/v1/gc/safepoint";
    assertThat(pd.get(path).get("service_gc_safe_points").findValuesAsString("service_id"))
        .containsExactlyInAnyOrder("native_br", "ticdc", "gc_worker");
    assertThat(pd.send("DELETE", path + "/native_br", "").statusCode()).isEqualTo(200);
    assertThat(pd.send("DELETE", path + "/ticdc", "").statusCode()).isEqualTo(200);
    assertThat(pd.get(path).get("service_gc_safe_points").findValuesAsString("service_id"))
        .containsExactly("gc_worker");
  }

  @Test
  void checkersPauseAndResume() {
    String merge = "/pd/api/v1/checker/merge";
    pd.post(merge, "{\"delay\": 300}");
    assertThat(pd.get(merge).get("paused").asBoolean()).isTrue();
    assertThat(pd.get("/pd/api/v1/checker/joint-state").get("paused").asBoolean()).isFalse();
    pd.post(merge, "{\"delay\": 0}");
    assertThat(pd.get(merge).get("paused").asBoolean()).isFalse();
    assertThat(pd.send("GET", "/pd/api/v1/checker/none", "").statusCode()).isEqualTo(404);
  }
}
