package io.rutile.pd.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.pd.PdHarness;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.QueryStats;
import io.rutile.proto.pdpb.TimeInterval;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.StreamSupport;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests the HTTP routes for schedulers, operators, hot regions, store limits and metrics. */
class SchedulingRoutesTest {
  private static final String V1 = "/pd/api/v1";

  @TempDir Path directory;
  private PdHarness pd;

  @BeforeEach
  void start() {
    pd = new PdHarness(directory);
    pd.bootstrap(4);
    pd.post(V1 + "/config", "{\"schedule.enable-make-up-replica\": false}");
  }

  @AfterEach
  void stop() {
    pd.close();
  }

  private List<String> texts(String path) {
    return StreamSupport.stream(pd.get(path).spliterator(), false).map(JsonNode::asString).toList();
  }

  private void assertResponse(
      String method, String path, String body, int status, String expectedText) {
    HttpResponse<String> response = pd.send(method, V1 + path, body);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    assertThat(response.body()).contains(expectedText);
  }

  @Test
  void schedulersSurviveARestart() {
    assertThat(texts(V1 + "/schedulers"))
        .containsExactly(
            "balance-hot-region-scheduler",
            "balance-leader-scheduler",
            "balance-region-scheduler",
            "evict-slow-store-scheduler",
            "evict-stopping-store-scheduler");
    pd.post(V1 + "/schedulers", "{\"name\":\"evict-leader-scheduler\",\"store_id\":1}");
    String config = "/scheduler-config/evict-leader-scheduler/config";
    pd.post(V1 + config, "{\"batch\":5}");
    pd.post(V1 + config, "{\"store_id\":1,\"batch\":7}");
    assertResponse("POST", config, "{\"store_id\":3,\"batch\":11}", 400, "from 1 to 10");
    pd.post(V1 + "/schedulers", "{\"name\":\"evict-leader-scheduler\",\"store_id\":2}");
    assertResponse("DELETE", "/schedulers/balance-region-scheduler", "", 200, "removed");
    assertResponse("DELETE", "/schedulers/evict-leader-scheduler-1", "", 200, "removed");

    pd.restart();

    assertThat(texts(V1 + "/schedulers"))
        .contains("evict-leader-scheduler")
        .doesNotContain("balance-region-scheduler");
    JsonNode settings = pd.get(V1 + "/scheduler-config/evict-leader-scheduler/list");
    assertThat(settings.get("store-id-ranges").has("2")).isTrue();
    assertThat(settings.get("store-id-ranges").has("1")).isFalse();
    assertThat(settings.get("store-id-ranges").has("3")).isFalse();
    assertThat(settings.get("batch").asInt()).isEqualTo(7);
    pd.post(V1 + "/schedulers", "{\"name\":\"balance-region-scheduler\"}");
    assertThat(texts(V1 + "/schedulers")).contains("balance-region-scheduler");
  }

  /** Scripts add a store without checking whether it is already there. */
  @Test
  void addingAStoreToASchedulerIsIdempotent() {
    String evict = "{\"name\":\"evict-leader-scheduler\",\"store_id\":1}";
    assertResponse("POST", "/schedulers", evict, 200, "created");
    assertResponse("POST", "/schedulers", evict, 200, "created");
  }

  @Test
  void rejectsInvalidSchedulerRequests() {
    assertResponse("POST", "/schedulers", "{\"name\":\"boss\"}", 400, "unknown scheduler boss");
    assertResponse(
        "POST", "/schedulers", "{\"name\":\"balance-leader-scheduler\"}", 400, "already exists");
    assertResponse("POST", "/schedulers", "{\"name\":\"evict-leader-scheduler\"}", 400, "store_id");
    assertResponse(
        "POST",
        "/schedulers",
        "{\"name\":\"evict-leader-scheduler\",\"store_id\":99}",
        404,
        "not found");
    assertResponse("DELETE", "/schedulers/evict-leader-scheduler-1", "", 404, "not found");
    assertResponse("POST", "/schedulers/boss", "{\"delay\":1}", 404, "not found");
  }

  @Test
  void theHotRegionSchedulerCanBeConfigured() {
    String hot = "/scheduler-config/balance-hot-region-scheduler";
    assertThat(pd.get(V1 + hot + "/list").get("great-dec-ratio").asDouble()).isEqualTo(0.95);
    pd.post(V1 + hot + "/config", "{\"src-tolerance-ratio\": \"1.2\", \"max-peer-number\": 500}");
    pd.post(V1 + hot + "/config", "{\"read-priorities\": [\"key\", \"byte\"]}");
    pd.post(V1 + hot + "/config", "{\"write-leader-priorities\": \"key,byte\"}");
    JsonNode updated = pd.get(V1 + hot + "/list");
    assertThat(updated.get("src-tolerance-ratio").asDouble()).isEqualTo(1.2);
    assertThat(updated.get("max-peer-number").asInt()).isEqualTo(500);
    assertThat(updated.get("read-priorities").toString()).isEqualTo("[\"key\",\"byte\"]");
    assertThat(updated.get("write-leader-priorities").toString()).isEqualTo("[\"key\",\"byte\"]");
    pd.post(V1 + hot + "/config", "{\"min-hot-byte-rate\":200,\"rank-formula-version\":\"v1\"}");
    assertThat(pd.get(V1 + hot + "/list").get("min-hot-byte-rate").asInt()).isEqualTo(200);
    assertThat(pd.get(V1 + hot + "/list").get("rank-formula-version").asString()).isEqualTo("v1");
    assertResponse("POST", hot + "/config", "{\"read-priorities\":\"byte\"}", 400, "two of byte");
    assertResponse("POST", hot + "/config", "{\"forbid-rw-type\":\"all\"}", 400, "one of");
    assertResponse("POST", hot + "/config", "{\"great-dec-ratio\":7}", 400, "from 0.0 to 1.0");
  }

  /** The requests that TiDB's {@code DISTRIBUTE TABLE} makes. */
  @Test
  void balanceRangeJobsRunToCompletion() {
    String name = "balance-range-scheduler";
    String jobs = V1 + "/scheduler-config/" + name + "/list";
    String job =
        """
        {"name":"balance-range-scheduler","alias":"t.a","engine":"tikv","rule":"leader-scatter",\
        "start-key":"a%%00,c","end-key":"b,d","timeout":"%s"}\
        """;
    pd.report(PdHarness.healthy(PdHarness.region(2, "", "", 1, 1)).build());
    pd.post(V1 + "/schedulers", job.formatted("30m"));
    assertResponse("POST", "/schedulers", job.formatted("x"), 400, "timeout:x is invalid");
    JsonNode first = pd.get(jobs).get(0);
    assertThat(first.get("alias").asString()).isEqualTo("t.a");
    assertThat(first.get("timeout").asLong()).isEqualTo(1_800_000_000_000L);
    assertThat(first.get("ranges").toString())
        .contains("{\"start-key\":\"6100\",\"end-key\":\"62\"}");
    Awaitility.await().until(() -> pd.get(jobs).get(0).get("status").asString().equals("finished"));
    assertResponse(
        "DELETE", "/scheduler-config/" + name + "/job?job-id=1", "", 400, "cannot be cancelled");
    pd.restart();
    assertThat(pd.get(jobs).get(0).has("finish")).isTrue();
  }

  @Test
  void schedulersWithoutEffectCanBeAddedAndRemoved() {
    for (String name : List.of("evict-slow-trend-scheduler", "balance-witness-scheduler")) {
      pd.post(V1 + "/schedulers", "{\"name\":\"" + name + "\"}");
      assertThat(texts(V1 + "/schedulers")).contains(name);
      assertResponse("DELETE", "/schedulers/" + name, "", 200, "removed");
    }
  }

  @Test
  void schedulersCanBeLimitedToKeyRanges() {
    pd.post(
        V1 + "/schedulers",
        "{\"name\":\"scatter-range\",\"range_name\":\"t\",\"start_key\":\"a%00\",\"end_key\":\"b\"}");
    pd.post(V1 + "/scheduler-config/balance-leader-scheduler/config", "{\"batch\":2}");
    pd.post(
        V1 + "/scheduler-config/balance-region-scheduler/config",
        "{\"ranges\":[{\"start-key\":\"61\",\"end-key\":\"62\"}]}");
    pd.post(
        V1 + "/schedulers",
        "{\"name\":\"grant-leader-scheduler\",\"store_id\":1,\"start_key\":\"a\",\"end_key\":\"b\"}");
    pd.post(V1 + "/schedulers", "{\"name\":\"shuffle-hot-region-scheduler\",\"limit\":3}");
    String grantHot =
        "{\"name\":\"grant-hot-region-scheduler\",\"store-leader-id\":\"2\",\"store-id\":\"1,2\"}";
    assertResponse(
        "POST",
        "/schedulers",
        grantHot,
        400,
        "balance-hot-region-scheduler is running, please remove it first");
    assertResponse("DELETE", "/schedulers/balance-hot-region-scheduler", "", 200, "removed");
    assertResponse("POST", "/schedulers", grantHot, 200, "created");

    pd.restart();

    assertThat(pd.get(V1 + "/scheduler-config/scatter-range-t/list").toString())
        .contains("\"start-key\":\"6100\"", "\"end-key\":\"62\"");
    JsonNode leader = pd.get(V1 + "/scheduler-config/balance-leader-scheduler/list");
    assertThat(leader.get("batch").asInt()).isEqualTo(2);
    assertThat(leader.get("ranges").toString())
        .isEqualTo("[{\"start-key\":\"\",\"end-key\":\"\"}]");
    assertThat(pd.get(V1 + "/scheduler-config/balance-region-scheduler/list").toString())
        .contains("\"start-key\":\"61\"");
    assertThat(pd.get(V1 + "/scheduler-config/grant-leader-scheduler/list").toString())
        .contains("\"1\":[{\"start-key\":\"61\",\"end-key\":\"62\"}]");
    assertThat(
            pd.get(V1 + "/scheduler-config/shuffle-hot-region-scheduler/list").get("limit").asInt())
        .isEqualTo(3);
    assertThat(pd.get(V1 + "/scheduler-config/grant-hot-region-scheduler/list").toString())
        .isEqualTo("{\"store-id\":[1,2],\"store-leader-id\":2}");
    assertResponse("DELETE", "/schedulers/scatter-range-t", "", 200, "removed");

    String config = "/scheduler-config/balance-leader-scheduler/config";
    assertResponse("POST", config, "{\"batch\":99}", 400, "batch must be from 1 to 10");
    assertResponse("POST", config, "{\"speed\":1}", 404, "config item speed");
    assertResponse(
        "POST",
        config,
        "{\"ranges\":[{\"start-key\":\"62\",\"end-key\":\"61\"}]}",
        400,
        "must be less than its end key");
    assertResponse(
        "POST",
        "/schedulers",
        "{\"name\":\"label-scheduler\",\"start_key\":\"a\"}",
        400,
        "does not support key ranges");
  }

  @Test
  void schedulersCanBePausedAndDiagnosed() {
    pd.post(V1 + "/schedulers/balance-leader-scheduler", "{\"delay\":60}");
    assertThat(texts(V1 + "/schedulers?status=paused")).containsExactly("balance-leader-scheduler");
    pd.post(V1 + "/schedulers/all", "{\"delay\":0}");
    assertThat(texts(V1 + "/schedulers?status=paused")).isEmpty();

    pd.report(PdHarness.healthy(PdHarness.region(2, "", "", 1, 1)).build());
    Awaitility.await()
        .until(() ->
            pd.get(V1 + "/schedulers/diagnostic/balance-leader-scheduler")
                .get("summary")
                .asString()
                .equals("leaders are balanced"));
    assertThat(
            pd.get(V1 + "/schedulers/diagnostic/grant-leader-scheduler").get("status").asString())
        .isEqualTo("disabled");
  }

  private void reportThreeRegions() {
    pd.report(
        PdHarness.healthy(PdHarness.region(2, "", "b", 2, 1, 2, 3)).build(),
        PdHarness.healthy(PdHarness.region(3, "b", "c", 2, 1, 2, 3)).build(),
        PdHarness.healthy(PdHarness.region(4, "d", "", 2, 1, 2, 3)).build());
  }

  @Test
  void operatorsCanBeAddedAndCanceledManually() {
    reportThreeRegions();
    pd.post(V1 + "/operators", "{\"name\":\"transfer-leader\",\"region_id\":3,\"to_store_id\":2}");
    JsonNode operator = pd.get(V1 + "/operators/3?object=true");
    assertThat(operator.get("desc").asString()).isEqualTo("admin-transfer-leader");
    assertThat(operator.get("status").asString()).isEqualTo("RUNNING");
    assertThat(texts(V1 + "/operators?kind=admin").getFirst())
        .contains("region 3", "transfer leader from store 1 to store 2", "running for");
    Awaitility.await()
        .until(() ->
            pd.commands.stream().anyMatch(o -> o.getTransferLeader().getPeer().getStoreId() == 2));
    assertResponse("DELETE", "/operators/3", "", 200, "canceled");
    assertThat(pd.get(V1 + "/operators/records").get(0).get("status").asString())
        .isEqualTo("CANCEL");

    assertResponse(
        "POST",
        "/operators",
        "{\"name\":\"transfer-leader\",\"region_id\":99,\"to_store_id\":2}",
        404,
        "region 99 not found");
    assertResponse(
        "POST",
        "/operators",
        "{\"name\":\"transfer-leader\",\"region_id\":3,\"to_store_id\":4}",
        400,
        "region 3 has no peer in store 4");
    assertResponse(
        "POST",
        "/operators",
        "{\"name\":\"merge-region\",\"source_region_id\":2,\"target_region_id\":4}",
        400,
        "not adjacent");
    assertResponse("POST", "/operators", "{\"name\":\"fly\"}", 400, "unknown operator fly");
    assertResponse("DELETE", "/operators/3", "", 404, "not found");
  }

  @Test
  void showsGapsAndReplication() {
    assertResponse("DELETE", "/admin/cache/regions", "", 200, "");
    reportThreeRegions();
    assertThat(pd.get(V1 + "/regions/range-holes").get(0).get(0).asString()).isEqualTo("63");
    assertThat(pd.get(V1 + "/regions/replicated?startKey=&endKey=63").asString())
        .isEqualTo("REPLICATED");
    assertThat(pd.get(V1 + "/regions/size?limit=1").get("count").asInt()).isEqualTo(1);
  }

  @Test
  void reportsTheProgressOfAStoreRemoval() {
    reportThreeRegions();
    assertResponse("GET", "/stores/progress", "", 400, "need query parameters");
    assertResponse("GET", "/stores/progress?id=one", "", 400, "one");
    assertResponse(
        "GET", "/stores/progress?id=99", "", 404, "no progress found for the given store ID: 99");
    assertResponse(
        "GET",
        "/stores/progress?action=removing",
        "",
        404,
        "[PD:progress:ErrProgressNotFound]no progress found for the action: removing");
    assertResponse("DELETE", "/store/3", "", 200, "Offline");
    String removing = V1 + "/stores/progress?action=removing";
    Awaitility.await().until(() -> pd.send("GET", removing, "").statusCode() == 200);
    assertThat(pd.get(V1 + "/stores/progress?id=3").toString())
        .isEqualTo(
            "{\"action\":\"removing\",\"store_id\":3,\"progress\":0,\"current_speed\":0,"
                + "\"left_seconds\":1.7976931348623157E308}");
    assertThat(pd.get(removing).has("store_id")).isFalse();
    assertThat(pd.send("GET", "/metrics", "").body())
        .contains("pd_cluster_progress{action=\"removing\",address=\"\",store=\"3\"} 0.0");
  }

  @Test
  void hotRegionHistorySurvivesARestart() {
    pd.post(
        V1 + "/config",
        "{\"schedule.hot-regions-write-interval\":\"1ms\",\"schedule.hot-region-cache-hits-threshold\":0}");
    Region region = PdHarness.region(2, "a", "", 2, 1, 2, 3);
    pd.report(
        PdHarness.healthy(region)
            .setBytesWritten(10L << 20)
            .setKeysWritten(10_000)
            .setInterval(TimeInterval.newBuilder().setStartTimestamp(0).setEndTimestamp(10))
            .build());
    String history = V1 + "/hotspot/regions/history";
    Awaitility.await().until(() -> !pd.get(history).get("history_hot_region").isEmpty());

    pd.restart();

    JsonNode record = pd.get(history).get("history_hot_region").get(0);
    assertThat(record.propertyNames())
        .containsExactlyInAnyOrder(
            "update_time",
            "region_id",
            "peer_id",
            "store_id",
            "is_leader",
            "is_learner",
            "hot_region_type",
            "hot_degree",
            "flow_bytes",
            "key_rate",
            "query_rate",
            "start_key",
            "end_key");
    assertThat(record.get("region_id").asLong()).isEqualTo(2);
    assertThat(record.get("hot_region_type").asString()).isEqualTo("write");
    assertThat(record.get("start_key").asString()).isEqualTo("61");
    assertThat(countHotRegions(history, "{\"hot_region_type\":[\"read\"]}")).isZero();
    assertThat(countHotRegions(history, "{\"region_ids\":[2],\"is_leaders\":[true]}")).isPositive();
    assertThat(countHotRegions(history, "{\"start_time\":1,\"end_time\":2}")).isZero();
    assertThat(pd.send("GET", history, "{\"start_time\":2,\"end_time\":1}").statusCode())
        .isEqualTo(400);
  }

  private int countHotRegions(String path, String body) {
    return JsonMapper.shared()
        .readTree(pd.send("GET", path, body).body())
        .get("history_hot_region")
        .size();
  }

  @Test
  void showsHotPeersWithTheirTraffic() {
    Region region = PdHarness.region(2, "", "", 2, 1, 2, 3);
    pd.report(
        PdHarness.healthy(region)
            .setBytesWritten(10L << 20)
            .setKeysWritten(10_000)
            .setBytesRead(20L << 20)
            .setKeysRead(20_000)
            .setQueryStats(QueryStats.newBuilder().setPut(5_000).setGet(7_000))
            .setInterval(TimeInterval.newBuilder().setStartTimestamp(100).setEndTimestamp(110))
            .build());

    Awaitility.await()
        .until(() ->
            pd.get(V1 + "/hotspot/regions/write")
                    .get("as_peer")
                    .get("2")
                    .get("regions_count")
                    .asInt()
                == 1);
    JsonNode write = pd.get(V1 + "/hotspot/regions/write");
    assertThat(
            write.get("as_leader").get("1").get("statistics").get(0).get("flow_query").asDouble())
        .isEqualTo(500);
    assertThat(write.get("as_leader").get("2").get("regions_count").asInt()).isZero();
    JsonNode read = pd.get(V1 + "/hotspot/regions/read?store_id=1");
    assertThat(read.get("as_peer").get("1").get("total_flow_bytes").asDouble()).isEqualTo(2 << 20);
    assertThat(read.get("as_peer").has("2")).isFalse();
    assertThat(pd.get(V1 + "/hotspot/stores").has("query-read-rate")).isTrue();
  }

  @Test
  void showsHotBuckets() {
    pd.post(V1 + "/config", "{\"schedule.hot-region-cache-hits-threshold\":2}");
    pd.report(PdHarness.healthy(PdHarness.region(2, "", "", 2, 1, 2, 3)).build());
    Buckets.Builder buckets = Buckets.newBuilder().setRegionId(2).setPeriodInMs(10_000);
    for (String key : List.of("", "m", "")) {
      buckets.addKeys(ByteString.copyFromUtf8(key));
    }
    buckets
        .getStatsBuilder()
        .addAllReadBytes(List.of(0L, 1L << 20))
        .addAllReadKeys(List.of(0L, 50L))
        .addAllWriteBytes(List.of(0L, 20L))
        .addAllWriteKeys(List.of(0L, 30L));
    pd.reportBuckets(buckets.build(), buckets.setVersion(1).build());
    String path = V1 + "/hotspot/buckets";
    Awaitility.await().until(() -> !pd.get(path).isEmpty());
    assertThat(pd.get(path + "?region_id=2&region_id=x").toString())
        .isEqualTo(
            "{\"2\":[{\"start_key\":\"6D\",\"end_key\":\"\",\"hot_degree\":2,\"read_bytes\":104857,"
                + "\"read_keys\":5,\"write_bytes\":2,\"write_keys\":3}]}");
    assertThat(pd.get(path + "?region_id=3")).isEmpty();
  }

  @Test
  void storeLimitsAndRejectLeaderLabelsArePersisted() {
    pd.post(V1 + "/store/1/limit", "{\"type\":\"add-peer\",\"rate\":3}");
    pd.post(V1 + "/store/2/label", "{\"disk\":\"slow\"}");
    pd.post(
        V1 + "/config/label-property",
        """
        {"type":"reject-leader","action":"set","label-key":"disk","label-value":"slow"}\
        """);
    pd.restart();
    JsonNode limit = pd.get(V1 + "/stores/limit").get("1");
    assertThat(limit.get("add-peer").asDouble()).isEqualTo(3);
    assertThat(limit.get("remove-peer").asDouble()).isEqualTo(15);
    assertThat(texts(V1 + "/schedulers")).contains("label-scheduler");
    assertThat(
            pd.get(V1 + "/config/label-property")
                .get("reject-leader")
                .get(0)
                .get("value")
                .asString())
        .isEqualTo("slow");
    assertThat(pd.get(V1 + "/labels/stores?name=disk").get("count").asInt()).isEqualTo(1);
    assertResponse("POST", "/store/1/limit", "{\"rate\":0}", 400, "must be positive");
    pd.post(V1 + "/store/1/limit", "{\"rate\":\"auto\"}");
    assertThat(pd.get(V1 + "/stores/limit").at("/1/add-peer").asInt()).isEqualTo(15);
    pd.post(V1 + "/stores/limit", "{\"rate\":7}");
    pd.post(V1 + "/stores/limit", "{\"rate\":9,\"labels\":{\"disk\":\"slow\"}}");
    pd.putStore(5);
    JsonNode limits = pd.get(V1 + "/stores/limit");
    assertThat(limits.get("1").get("add-peer").asInt()).isEqualTo(7);
    assertThat(limits.get("2").get("add-peer").asInt()).isEqualTo(9);
    assertThat(limits.get("5").get("remove-peer").asInt()).isEqualTo(7);

    String metrics = pd.send("GET", "/metrics", "").body();
    assertThat(metrics)
        .contains("pd_cluster_status{type=\"store_up_count\"} 5.0")
        .contains("pd_scheduler_store_status{")
        .contains("pd_regions_status{type=\"miss-peer-region-count\"}");
  }
}
