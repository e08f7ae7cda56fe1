package io.rutile.pd.http;

import static io.rutile.pd.PdHarness.healthy;
import static io.rutile.pd.PdHarness.region;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpServer;
import io.rutile.pd.PdHarness;
import io.rutile.proto.backup.StreamBackupError;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.PutStoreRequest;
import io.rutile.proto.pdpb.TimeInterval;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

class DashboardRoutesTest {
  private static PdHarness pd;

  @BeforeAll
  static void start(@TempDir Path directory) {
    pd = new PdHarness(directory);
    pd.bootstrap(3);
    TimeInterval minute = TimeInterval.newBuilder().setEndTimestamp(60).build();
    pd.report(
        healthy(region(2, "", "<script>", 2, 1, 2, 3)).build(),
        healthy(region(5, "<script>", "", 2, 1, 2))
            .setBytesWritten(6000)
            .setInterval(minute)
            .build());
  }

  @AfterAll
  static void stop() {
    pd.close();
  }

  @Test
  void reportsTheMemberAndRegionHealth() {
    assertThat(pd.get("/dashboard/api/about").get("kind").stringValue()).isEqualTo("pd");
    assertThat(pd.get("/dashboard/api/about").get("cluster_id").stringValue())
        .isEqualTo(Long.toUnsignedString(pd.pd().clusterId()));
    JsonNode health = pd.get("/dashboard/api/health");
    assertThat(health.get("regions").intValue()).isEqualTo(2);
    assertThat(health.get("miss_peer").intValue()).isEqualTo(1);
    assertThat(health.get("down_peer").intValue()).isZero();
  }

  @Test
  void findingsAndTheirRegionsAreJsonForScripts() {
    await()
        .untilAsserted(() ->
            assertThat(pd.get("/dashboard/api/findings").get("findings"))
                .anySatisfy(finding -> {
                  assertThat(finding.get("kind").stringValue())
                      .isEqualTo("regions-under-replicated");
                  assertThat(finding.get("severity").stringValue()).isEqualTo("warning");
                  assertThat(finding.at("/ranges/0/start_key").stringValue())
                      .isEqualTo("3C7363726970743E");
                }));
    JsonNode regions = pd.get("/dashboard/api/findings/regions-under-replicated/regions");
    assertThat(regions.at("/regions/0/id").intValue()).isEqualTo(5);
    assertThat(pd.send("GET", "/dashboard/api/findings/noise/regions", "").statusCode())
        .isEqualTo(404);
  }

  @Test
  void logBackupErrorsAreShownWithoutTheTaskDefinition() {
    assertThat(pd.get("/dashboard/api/log-backup")).isEmpty();
    put("info/daily", ByteString.copyFromUtf8("secret access key"));
    put("pause/daily", ByteString.EMPTY);
    put(
        "last-error/daily/4",
        StreamBackupError.newBuilder()
            .setStoreId(4)
            .setErrorMessage("GC passed")
            .build()
            .toByteString());

    JsonNode task = pd.get("/dashboard/api/log-backup").get(0);
    assertThat(task.get("paused").booleanValue()).isTrue();
    assertThat(task.at("/errors/0/message").stringValue()).isEqualTo("GC passed");
    assertThat(task.toString()).contains("daily").doesNotContain("secret");
  }

  private static void put(String key, ByteString value) {
    KVGrpc.newBlockingStub(pd.stub().getChannel())
        .put(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("/tidb/br-stream/" + key))
                .setValue(value)
                .build());
  }

  /** PD contacts only registered stores, at their registered addresses. */
  @Test
  void storePagesAreProxiedToTheRegisteredAddress() throws Exception {
    HttpServer store = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    store.createContext(
        "/dashboard/api/load",
        exchange -> {
          exchange.getResponseHeaders().add("content-type", "application/json");
          exchange.sendResponseHeaders(200, 0);
          try (exchange) {
            exchange.getResponseBody().write(exchange.getRequestURI().getQuery().getBytes(UTF_8));
          }
        });
    store.start();
    try {
      pd.stub()
          .putStore(
              PutStoreRequest.newBuilder()
                  .setHeader(pd.header())
                  .setStore(
                      Store.newBuilder()
                          .setId(9)
                          .setAddress("127.0.0.1:1")
                          .setStatusAddress("127.0.0.1:" + store.getAddress().getPort())
                          .setVersion("8.5.0"))
                  .build());
      String path = "/dashboard/api/stores/9/";
      assertThat(pd.send("GET", path + "load?a=b%20c", "").body()).isEqualTo("a=b c");
      assertThat(pd.send("GET", path + "config", "").statusCode()).isEqualTo(404);
      assertThat(pd.send("GET", path + "load?seconds=999", "").statusCode()).isEqualTo(400);
      assertThat(pd.send("GET", "/dashboard/api/stores/77/load", "").statusCode()).isEqualTo(404);
      assertThat(pd.send("GET", "/dashboard/api/stores/1/load", "").body())
          .isEqualTo("store 1 has no status port");
    } finally {
      store.stop(0);
    }
    HttpResponse<String> unreachable = pd.send("GET", "/dashboard/api/stores/9/load", "");
    assertThat(unreachable.statusCode()).isEqualTo(502);
    assertThat(unreachable.body())
        .startsWith("store 9 is unreachable at http://127.0.0.1:" + store.getAddress().getPort());
  }

  @Test
  void settingsAreListedWithTheirDefaults() {
    JsonNode settings = pd.get("/dashboard/api/settings");
    assertThat(settings)
        .anySatisfy(item -> {
          assertThat(item.get("key").stringValue()).isEqualTo("replication.max-replicas");
          assertThat(item.get("value").stringValue()).isEqualTo("3");
          assertThat(item.get("default").stringValue()).isEqualTo("3");
          assertThat(item.get("online").booleanValue()).isTrue();
        })
        .anySatisfy(item -> {
          assertThat(item.get("key").stringValue()).isEqualTo("tso-save-interval");
          assertThat(item.get("online").booleanValue()).isFalse();
        })
        .anySatisfy(item ->
            assertThat(item.get("key").stringValue()).startsWith("replication-mode.dr-auto-sync."))
        .allSatisfy(item -> assertThat(item.get("value")).isEqualTo(item.get("default")));
  }

  @Test
  void theHeatMapShowsTrafficByKeyRange() {
    JsonNode map = pd.get("/dashboard/api/heat?kind=written_bytes&minutes=60");
    assertThat(map.at("/start_keys/1").stringValue()).isEqualTo("3C7363726970743E");
    assertThat(map.at("/values/0/0").longValue()).isZero();
    assertThat(map.at("/values/0/1").longValue()).isEqualTo(100);
    assertThat(pd.send("GET", "/dashboard/api/heat?kind=noise", "").statusCode()).isEqualTo(400);
  }
}
