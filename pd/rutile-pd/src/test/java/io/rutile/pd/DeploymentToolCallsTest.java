package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.BootstrapRequest;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.PutStoreRequest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests the HTTP calls that TiDB Operator 1.6.6 and 2.0.1 make in {@code OperatorInteropTest}, and
 * those found in the sources of TiUP, TiDB and BR. It checks the parts of PD 8.5's responses that
 * these tools depend on. A Kubernetes Service may route a call to any member, so the test sends all
 * calls to a follower.
 */
class DeploymentToolCallsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String V1 = "/pd/api/v1/";
  private static final String[] ALLOW_FOLLOWER = {"PD-Allow-follower-handle", "true"};
  private static final String EVICT = "evict-leader-scheduler";

  private static final List<String> READS_THAT_NEED_A_LEADER =
      List.of(
          "members",
          "health",
          "leader",
          "cluster",
          "cluster/status",
          "config",
          "config/schedule",
          "config/replicate",
          "config/replication-mode",
          "config/cluster-version",
          "gc/safepoint",
          "admin/cluster/markers/pitr-restore-mode",
          "admin/cluster/markers/snapshot-recovering");

  private static final List<String> READS_THAT_NEED_A_STORE =
      List.of(
          "stores",
          "stores?state=2",
          "stores?state=0&state=1&state=2",
          "store/1",
          "schedulers",
          "config/rules",
          "config/placement-rule",
          "config/region-label/rules",
          "regions/check/miss-peer",
          "stats/region",
          "min-resolved-ts",
          "stores/limit",
          "regions",
          "regions/key?key=a",
          "regions/store/1",
          "regions/replicated?startKey=&endKey=",
          "regions/check/empty-region",
          "region/id/2",
          "region/key/a",
          "hotspot/regions/read",
          "hotspot/regions/write",
          "operators",
          "config/rule/pd/default",
          "config/rules/group/pd",
          "config/rule_groups",
          "config/placement-rule/pd");

  /** Each entry is a method, a relative path and a body. */
  private static final List<String> WRITES_THAT_NEED_A_LEADER =
      List.of(
          "POST config {\"schedule.leader-schedule-limit\":8}",
          "POST config?ttlSecond=60 {\"schedule.merge-schedule-limit\":0}",
          "POST config/schedule {\"leader-schedule-limit\":4}",
          "POST admin/cluster/markers/snapshot-recovering {}",
          "DELETE admin/cluster/markers/snapshot-recovering {}",
          "DELETE gc/safepoint/br {}");

  private static final List<String> WRITES_THAT_NEED_A_STORE =
      List.of(
          "POST store/1/label {\"host\":\"a\"}",
          "POST store/1/state?state=Up {}",
          "POST stores/limit {\"rate\":100}",
          "DELETE stores/remove-tombstone {}",
          "POST schedulers/balance-leader-scheduler {\"delay\":0}",
          "POST config/placement-rule?partial=true []",
          "POST config/rules/batch []",
          "POST config/rule_group {\"id\":\"tiflash\",\"index\":120}",
          "PATCH config/region-label/rules {\"sets\":[],\"deletes\":[]}",
          "POST regions/accelerate-schedule {\"start_key\":\"61\",\"end_key\":\"62\"}");

  @TempDir Path directory;
  @AutoClose private final HttpClient http = HttpClient.newHttpClient();
  @AutoClose private PdGroup group;
  private PdServer follower;

  @Test
  void toolCallsBehaveAsExpectedFromStartupToQuorumLoss() {
    group = PdGroup.start(directory, 3);
    follower = group.follower();
    checkBeforeBootstrap();
    addStores();
    restartAStore();
    removeAStore();
    transferLeadership();
    checkDuringElection();
    checkWithoutQuorum();
  }

  private void checkBeforeBootstrap() {
    READS_THAT_NEED_A_LEADER.forEach(this::get);
    assertThat(get("cluster").get("id").asLong()).isEqualTo(group.leader().clusterId());
    expect(200, "POST", "config/replicate", "{\"max-replicas\":1,\"location-labels\":\"zone\"}");
    assertThat(get("cluster").get("max_peer_count").asInt()).isOne();
    assertThat(get("health").findValuesAsString("health")).containsExactly("true", "true", "true");
    assertThat(WRITES_THAT_NEED_A_LEADER).allSatisfy(call -> expect(200, call));
    assertThat(Stream.concat(READS_THAT_NEED_A_STORE.stream(), WRITES_THAT_NEED_A_STORE.stream()))
        .allSatisfy(call ->
            assertThat(expect(500, call))
                .endsWith("TiKV cluster not bootstrapped, please start TiKV first\"\n"));
  }

  private void addStores() {
    var stub = PDGrpc.newBlockingStub(group.channel(group.leader()));
    stub.bootstrap(
        BootstrapRequest.newBuilder()
            .setHeader(group.header())
            .setStore(store(1))
            .setRegion(PdHarness.region(2, "", "", 1, 1))
            .build());
    stub.putStore(
        PutStoreRequest.newBuilder().setHeader(group.header()).setStore(store(3)).build());
    READS_THAT_NEED_A_STORE.forEach(this::get);
    expect(200, "POST", "store/1/label", "{\"topology.kubernetes.io/zone\":\"a\"}");
    assertThat(get("store/1").at("/store/labels/0/value").asString()).isEqualTo("a");
    assertThat(WRITES_THAT_NEED_A_STORE).allSatisfy(call -> expect(200, call));
  }

  private static Store store(long id) {
    return Store.newBuilder().setId(id).setAddress("127.0.0.1:" + id).setVersion("8.5.0").build();
  }

  private void restartAStore() {
    for (int repeat = 0; repeat < 2; repeat++) {
      expect(200, "POST", "schedulers", "{\"name\":\"" + EVICT + "\",\"store_id\":1}");
    }
    assertThat(get("schedulers").valueStream().map(JsonNode::asString)).contains(EVICT);
    assertThat(get("scheduler-config/" + EVICT + "/list").get("store-id-ranges").propertyNames())
        .containsExactly("1");
    expect(200, "DELETE", "schedulers/" + EVICT + "-1", "");
    expect(404, "DELETE", "schedulers/" + EVICT + "-1", "");
  }

  private void removeAStore() {
    expect(404, "DELETE", "store/99", "");
    expect(404, "POST", "store/99/state?state=Up", "");
    expect(200, "POST", "store/3/state?state=Up", "");
    expect(200, "DELETE", "store/3", "");
    assertThat(get("store/3").at("/store/state_name").asString()).isIn("Offline", "Tombstone");
    assertThat(get("stores?state=0&state=1&state=2").get("stores")).hasSize(2);
    assertThat(expect(404, "DELETE", "members/name/gone", "")).contains("not found, pd");
  }

  /**
   * Before TiDB Operator restarts the leader, it repeats the transfer request until it has taken
   * effect.
   */
  private void transferLeadership() {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          expect(200, "/pd/api/v2/ready");
          expect(200, "POST", "leader/transfer/" + follower.name(), "");
          assertThat(get("members").at("/leader/name").asString()).isEqualTo(follower.name());
        });
    follower = group.follower();
  }

  /**
   * TiDB Operator 2 dereferences both {@code leader} and {@code etcd_leader} in any member list
   * that it receives.
   */
  private void checkDuringElection() {
    String oldLeader = group.leader().name();
    group.stop(oldLeader);
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          HttpResponse<String> response = send("GET", V1 + "members", "").join();
          if (response.statusCode() != 200) {
            return false;
          }
          JsonNode list = JsonMapper.shared().readTree(response.body());
          assertThat(list.propertyNames()).contains("header", "leader", "etcd_leader");
          return !list.at("/leader/name").asString().equals(oldLeader);
        });
    assertThat(get("health").findValuesAsString("health"))
        .containsExactlyInAnyOrder("true", "true", "false");
    expect(200, "DELETE", "members/name/" + oldLeader, "");
    assertThat(get("members").get("members")).hasSize(2);
  }

  private void checkWithoutQuorum() {
    follower = group.follower();
    group.stop(group.leader().name());
    await()
        .atMost(TIMEOUT)
        .until(() ->
            !send("GET", V1 + "members", "", ALLOW_FOLLOWER).join().body().contains("etcd_leader"));
    // Each call waits for an election, so send them all concurrently.
    Stream.of(
            READS_THAT_NEED_A_LEADER,
            READS_THAT_NEED_A_STORE,
            WRITES_THAT_NEED_A_LEADER,
            WRITES_THAT_NEED_A_STORE,
            List.of(
                "/pd/ping",
                "/pd/health",
                "/pd/api/v2/keyspaces/DEFAULT",
                "DELETE members/name/gone {}",
                "POST leader/transfer/gone {}",
                "DELETE store/99 {}",
                "DELETE schedulers/" + EVICT + "-1 {}"))
        .flatMap(List::stream)
        .map(this::send)
        .toList()
        .forEach(call -> {
          HttpResponse<String> response = call.join();
          assertThat(response.statusCode()).as("%s", response.uri()).isEqualTo(503);
          assertThat(response.body()).contains("no leader");
        });
    assertThat(send("GET", "/pd/api/v2/ready", "").join().statusCode()).isEqualTo(500);
    for (String path : List.of("members", "health", "status", "hotspot/regions/history")) {
      assertThat(send("GET", V1 + path, "", ALLOW_FOLLOWER).join().statusCode()).isEqualTo(200);
    }
    // Members of earlier releases probe each other with this call, and send no header.
    expect(200, "GET", "ping", "");
  }

  private JsonNode get(String path) {
    return JsonMapper.shared().readTree(expect(200, "GET", path, ""));
  }

  private String expect(int status, String method, String path, String body) {
    return expect(status, method + " " + path + " " + body);
  }

  private String expect(int status, String call) {
    HttpResponse<String> response = send(call).join();
    assertThat(response.statusCode()).as("%s: %s", call, response.body()).isEqualTo(status);
    return response.body();
  }

  /** Sends a call, given either as a path to GET, or as a method, a relative path and a body. */
  private CompletableFuture<HttpResponse<String>> send(String call) {
    String[] words = call.split(" ", 3);
    return words.length == 1
        ? send("GET", URI.create(V1).resolve(call).toString(), "")
        : send(words[0], V1 + words[1], words[2]);
  }

  private CompletableFuture<HttpResponse<String>> send(
      String method, String path, String body, String... headers) {
    var request =
        HttpRequest.newBuilder(URI.create(follower.clientUrl() + path))
            .version(HttpClient.Version.HTTP_1_1)
            .method(method, BodyPublishers.ofString(body));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return http.sendAsync(request.build(), BodyHandlers.ofString());
  }
}
