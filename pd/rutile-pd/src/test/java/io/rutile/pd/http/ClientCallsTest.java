package io.rutile.pd.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.PdHarness;
import io.rutile.proto.pdpb.AdvanceTxnSafePointRequest;
import io.rutile.proto.pdpb.GetGCStateRequest;
import io.rutile.proto.pdpb.KeyspaceScope;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests the behavior of the routes that PD's Go HTTP client calls, beyond the shape of their
 * responses.
 */
class ClientCallsTest {
  private static final String V1 = "/pd/api/v1";
  private static final String KEYSPACE = "/pd/api/v2/keyspaces/DEFAULT/config";

  @TempDir static Path directory;
  private static PdHarness pd;

  @BeforeAll
  static void start() {
    pd = new PdHarness(directory);
    pd.bootstrap(3);
    pd.report(PdHarness.healthy(PdHarness.region(2, "", "", 2, 1, 2)).build());
  }

  @AfterAll
  static void stop() {
    pd.close();
  }

  private static void assertResponse(
      String method, String path, String body, int status, String expectedText) {
    HttpResponse<String> response = pd.send(method, path, body);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    assertThat(response.body()).contains(expectedText);
  }

  @Test
  void aKeyspacePatchChecksItsPreconditions() {
    assertResponse("PATCH", KEYSPACE, "{\"config\":{\"a\":\"1\"}}", 200, "\"a\": \"1\"");
    String updateIfOne = "{\"config\":{\"a\":\"2\"},\"preconditions\":{\"a\":\"1\"}}";
    assertResponse("PATCH", KEYSPACE, updateIfOne, 200, "\"a\": \"2\"");
    assertResponse("PATCH", KEYSPACE, updateIfOne, 409, "key=a expected=1 actual=2");
    String deleteIfAbsent = "{\"config\":{\"a\":null},\"preconditions\":{\"a\":null}}";
    assertResponse("PATCH", KEYSPACE, deleteIfAbsent, 409, "a must be absent");
    assertResponse("PATCH", KEYSPACE, "{\"config\":{\"a\":null}}", 200, "DEFAULT");
    assertResponse("PATCH", KEYSPACE, deleteIfAbsent, 200, "DEFAULT");
    assertResponse("PATCH", KEYSPACE, updateIfOne, 409, "a does not exist");
  }

  /** TiDB's SHOW TABLE DISTRIBUTION expects stores without a peer to be listed too. */
  @Test
  void regionStatsShowTheDistributionOverStores() {
    String path = V1 + "/stats/region?start_key=&end_key=";
    JsonNode all = pd.get(path + "&use_hot&engine=tikv");
    assertThat(all.get("store_peer_count").toString()).isEqualTo("{\"1\":1,\"2\":1,\"3\":0}");
    assertThat(all.get("store_leader_count").toString()).isEqualTo("{\"1\":1,\"2\":0,\"3\":0}");
    assertThat(all.get("store_write_bytes").toString()).isEqualTo("{\"1\":0,\"2\":0,\"3\":0}");
    assertThat(all.get("store_engine").get("3").asString()).isEqualTo("tikv");
    assertThat(pd.get(path + "&use_hot&engine=tiflash").get("store_peer_count")).isEmpty();
    assertThat(pd.get(path + "&count").get("count").asInt()).isEqualTo(1);
    assertThat(pd.get(path + "&count").get("store_peer_count")).isEmpty();
  }

  @Test
  void deletingAMissingLabelFails() {
    pd.post(V1 + "/store/2/label", "{\"zone\":\"a\"}");
    assertResponse("DELETE", V1 + "/store/2/label", "\"host\"", 500, "host does not exist");
    assertResponse("DELETE", V1 + "/store/2/label", "\"zone\"", 200, "zone");
    assertResponse("DELETE", V1 + "/store/2/label", "\"zone\"", 500, "zone does not exist");
  }

  /** BR sets its backup's timestamp, which is usually in the past, and accepts a 403. */
  @Test
  void resetTsOnlyMovesForward() {
    String path = V1 + "/admin/reset-ts";
    assertResponse("POST", path, "{\"tso\": \"1\"}", 403, "smaller than now");
    assertResponse("POST", path, "{\"tso\": \"" + Long.MAX_VALUE + "\"}", 403, "larger than now");
    assertResponse("POST", path, "{\"tso\": \"1\", \"force-use-larger\": true}", 200, "success");
  }

  @Test
  void traceRegionFlowIsAcceptedWithoutEffect() {
    pd.post(V1 + "/config", "{\"trace-region-flow\": false}");
    pd.post(V1 + "/config", "{\"pd-server.trace-region-flow\": \"true\"}");
    assertResponse("POST", V1 + "/config", "{\"pd-server.trace-flow\": true}", 400, "not found");
  }

  /**
   * Stores do not report network slowness, so PD rejects the setting with an error that names it.
   */
  @Test
  void networkSlowStoreDetectionIsRejected() {
    String path = V1 + "/scheduler-config/evict-slow-store-scheduler";
    assertResponse("POST", path + "/config", "{\"recovery-duration\": 60}", 200, "updated");
    assertResponse(
        "POST",
        path + "/config",
        "{\"enable-network-slow-store\": true}",
        404,
        "enable-network-slow-store");
    assertThat(pd.get(path + "/list").get("recovery-duration").asInt()).isEqualTo(60);
  }

  @Test
  void anEmptyGcScopeIsKeyspaceZero() {
    assertResponse(
        "PATCH",
        KEYSPACE,
        "{\"config\":{\"gc_management_type\":\"keyspace_level\"}}",
        200,
        "DEFAULT");
    var advance = AdvanceTxnSafePointRequest.newBuilder().setHeader(pd.header()).setTarget(9);
    advance.setKeyspaceScope(KeyspaceScope.getDefaultInstance());
    assertThat(pd.stub().advanceTxnSafePoint(advance.build()).getNewTxnSafePoint()).isEqualTo(9);
    var state = GetGCStateRequest.newBuilder().setHeader(pd.header());
    assertThat(pd.stub().getGCState(state.build()).getGcState().getTxnSafePoint()).isZero();
    state.getKeyspaceScopeBuilder().setKeyspaceId(0);
    assertThat(pd.stub().getGCState(state.build()).getGcState().getTxnSafePoint()).isEqualTo(9);
    advance.getKeyspaceScopeBuilder().getKeyspaceIdentityBuilder();
    assertThat(pd.stub().advanceTxnSafePoint(advance.build()).getHeader().getError().getMessage())
        .contains("API V3");
  }

  @Test
  void affinityGroupsCannotBeCreated() {
    String groups = "/pd/api/v2/affinity-groups";
    assertResponse("POST", groups + "?skip_exist_check=true", "{}", 400, "not supported");
    assertThat(pd.get(groups).get("affinity_groups")).isEmpty();
    pd.post(groups + "?delete", "{}");
  }

  /** TiKV's PD responds the same way without this feature, and clients handle that. */
  @Test
  void microserviceRoutesAreNotFound() {
    assertResponse("GET", "/pd/api/v2/ms/members/tso", "", 404, "404 page not found");
  }
}
