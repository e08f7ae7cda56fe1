package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.pdpb.BootstrapRequest;
import io.rutile.proto.pdpb.Error;
import io.rutile.proto.pdpb.ErrorType;
import io.rutile.proto.pdpb.GetAllStoresRequest;
import io.rutile.proto.pdpb.GetGCSafePointRequest;
import io.rutile.proto.pdpb.PutStoreRequest;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.proto.pdpb.UpdateGCSafePointRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Invalid requests are rejected with the messages of TiKV's PD, and change nothing. Invalid
 * placement rules are covered by {@code RuleRoutesTest}.
 */
class PdBadInputTest {
  private static final String CONFIG = "/pd/api/v1/config";

  @TempDir Path directory;

  private PdHarness pd;

  @BeforeEach
  void start() {
    pd = new PdHarness(directory);
    pd.bootstrap(2);
  }

  @AfterEach
  void stop() {
    pd.close();
  }

  /**
   * Returns all stores without their last heartbeat time, which PD may record shortly after it has
   * responded.
   */
  private List<Store> stores() {
    return pd
        .stub()
        .getAllStores(GetAllStoresRequest.newBuilder().setHeader(pd.header()).build())
        .getStoresList()
        .stream()
        .map(store -> store.toBuilder().clearLastHeartbeat().build())
        .toList();
  }

  private static void assertError(Error error, ErrorType type, String message) {
    assertThat(error.getType()).isEqualTo(type);
    assertThat(error.getMessage()).isEqualTo(message);
  }

  @Test
  void requestWithWrongClusterIdIsRejected() {
    List<Store> before = stores();
    Store moved = before.getFirst().toBuilder().setAddress("elsewhere:1").build();
    PutStoreRequest request =
        PutStoreRequest.newBuilder()
            .setHeader(RequestHeader.newBuilder().setClusterId(7))
            .setStore(moved)
            .build();

    assertThatThrownBy(() -> pd.stub().putStore(request))
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> {
              assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.FAILED_PRECONDITION);
              assertThat(e.getStatus().getDescription())
                  .isEqualTo(
                      "mismatch cluster id, need "
                          + Long.toUnsignedString(pd.pd().clusterId())
                          + " but got 7");
            });
    assertThat(stores()).isEqualTo(before);
  }

  @Test
  void aTikvStoreIsRejectedIfItCannotShareRegions() {
    List<Store> before = stores();
    Store tikv =
        Store.newBuilder()
            .setId(9)
            .setAddress("127.0.0.1:9")
            .setVersion("8.5.0")
            .setGitHash("8e964719db0d2088d47a280a1dde3fefa1b31d6b")
            .build();

    var response =
        pd.stub()
            .putStore(PutStoreRequest.newBuilder().setHeader(pd.header()).setStore(tikv).build());

    assertError(
        response.getHeader().getError(),
        ErrorType.UNKNOWN,
        "store 9 cannot join: store 1, which runs Rutile's first release 8.5.0, must be upgraded"
            + " before it can share regions with TiKV");
    assertThat(stores()).isEqualTo(before);
  }

  @Test
  void aClusterIsBootstrappedOnlyOnce() {
    List<Store> before = stores();
    Store other = Store.newBuilder().setId(9).setAddress("127.0.0.1:9").setVersion("8.5.0").build();

    var response =
        pd.stub()
            .bootstrap(
                BootstrapRequest.newBuilder()
                    .setHeader(pd.header())
                    .setStore(other)
                    .setRegion(PdHarness.region(3, "", "", 1, 9))
                    .build());

    assertError(
        response.getHeader().getError(),
        ErrorType.ALREADY_BOOTSTRAPPED,
        "cluster is already bootstrapped");
    assertThat(stores()).isEqualTo(before);
    assertThat(pd.send("GET", "/pd/api/v1/region/id/3", "").body())
        .isEqualToIgnoringWhitespace("null");
  }

  @Test
  void aHeartbeatDoesNotRegisterAnUnknownStore() {
    List<Store> before = stores();

    var response =
        pd.stub()
            .storeHeartbeat(
                StoreHeartbeatRequest.newBuilder()
                    .setHeader(pd.header())
                    .setStats(StoreStats.newBuilder().setStoreId(77))
                    .build());

    assertError(
        response.getHeader().getError(), ErrorType.UNKNOWN, "invalid store ID 77, not found");
    assertThat(stores()).isEqualTo(before);
    assertThat(pd.send("GET", "/pd/api/v1/store/77", "").statusCode()).isEqualTo(404);
  }

  @Test
  void aStoreOfAnUnknownEngineIsRejected() {
    List<Store> before = stores();
    Store unknownEngine =
        before.getFirst().toBuilder()
            .addLabels(StoreLabel.newBuilder().setKey("engine").setValue("tiflush"))
            .build();

    var response =
        pd.stub()
            .putStore(
                PutStoreRequest.newBuilder()
                    .setHeader(pd.header())
                    .setStore(unknownEngine)
                    .build());

    assertError(
        response.getHeader().getError(),
        ErrorType.INVALID_VALUE,
        "invalid store engine label value: \"tiflush\", valid values are tikv, tiflash,"
            + " tiflash_compute or empty");
    assertThat(stores()).isEqualTo(before);
  }

  @Test
  void strictLabelMatchingRequiresExactlyTheLocationLabels() {
    pd.post(CONFIG, "{\"location-labels\": \"zone\", \"strictly-match-label\": \"true\"}");
    String labels = "/pd/api/v1/store/1/label";
    assertThat(pd.send("POST", labels, "{\"rack\": \"r\"}").body())
        .contains("specify the key: zone");
    assertThat(pd.send("POST", labels, "{\"zone\": \"z\", \"rack\": \"r\"}").body())
        .contains("was not found in the PD, store label key: rack");
    pd.post(labels, "{\"zone\": \"z\", \"engine\": \"tikv\"}");
  }

  @Test
  void theSafePointOnlyGrows() {
    assertThat(safePointAfterUpdateTo(500)).isEqualTo(500);
    assertThat(safePointAfterUpdateTo(499)).as("the response has the current one").isEqualTo(500);
    assertThat(
            pd.stub()
                .getGCSafePoint(GetGCSafePointRequest.newBuilder().setHeader(pd.header()).build())
                .getSafePoint())
        .isEqualTo(500);
  }

  private long safePointAfterUpdateTo(long safePoint) {
    return pd.stub()
        .updateGCSafePoint(
            UpdateGCSafePointRequest.newBuilder()
                .setHeader(pd.header())
                .setSafePoint(safePoint)
                .build())
        .getNewSafePoint();
  }

  @Test
  void anInvalidSettingRejectsTheWholeChange() {
    JsonNode before = pd.get(CONFIG);

    assertRejected(
        "{\"max-replicas\": 0}",
        "replication.max-replicas = \"0\": expected an integer from 1 to 100");
    assertRejected(
        "{\"leader-schedule-limit\": 3, \"low-space-ratio\": 1.5}",
        "schedule.low-space-ratio = \"1.5\": expected a number from 0 to 1");
    assertRejected(
        "{\"schedule.max-store-down-time\": \"soon\"}",
        "schedule.max-store-down-time = \"soon\": expected a duration");
    assertRejected("{\"no-such-item\": 1}", "config item no-such-item not found");
    assertThat(pd.get(CONFIG)).isEqualTo(before);
  }

  private void assertRejected(String settings, String message) {
    HttpResponse<String> response = pd.send("POST", CONFIG, settings);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(400);
    assertThat(response.body().replace("\\\"", "\"")).contains(message);
  }
}
