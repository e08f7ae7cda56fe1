package io.rutile.server.join;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.rutile.base.release.Build;
import io.rutile.base.release.ReleaseVersion;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.pdpb.Member;
import io.rutile.store.settings.RaftstoreConfig;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Compatibility checks of a new store against a fake TiKV status port. */
class JoinCheckTest {
  private static final String PLAIN =
      """
      {"storage": {"engine": "raft-kv", "api-version": 1, "enable-ttl": false},
       "rocksdb": {"titan": {"enabled": true}},
       "security": {"encryption": {"data-encryption-method": "plaintext"}}}
      """;

  private static final SharedSettings V1_SETTINGS = localSettings(APIVersion.V1);

  private HttpServer status;
  private volatile String responseBody = PLAIN;

  @BeforeEach
  void startStatusPort() throws Exception {
    status = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    status.createContext(
        "/",
        exchange -> {
          byte[] body = responseBody.getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    status.start();
  }

  @AfterEach
  void stopStatusPort() {
    status.stop(0);
  }

  private Store.Builder tikv(String version) {
    return Store.newBuilder()
        .setId(4)
        .setAddress("127.0.0.1:4")
        .setStatusAddress("127.0.0.1:" + status.getAddress().getPort())
        .setVersion(version)
        .setGitHash("8e964719db0d2088d47a280a1dde3fefa1b31d6b");
  }

  private static Store rutile(String version) {
    return Store.newBuilder().setId(5).setVersion(version).setGitHash(Build.GIT_HASH).build();
  }

  private static SharedSettings localSettings(APIVersion api) {
    return SharedSettings.of(api, RaftstoreConfig.defaults());
  }

  private List<String> incompatibilities(APIVersion api) {
    return new JoinCheck(List.of(tikv("8.5.0").build()), null)
        .incompatibilities(localSettings(api));
  }

  @Test
  void aTikvStoreWithDefaultSettingsIsCompatible() {
    assertThat(incompatibilities(APIVersion.V1)).isEmpty();
  }

  @Test
  void incompatibleSettingsAreReported() {
    responseBody = PLAIN.replace("plaintext", "aes128-ctr");
    assertThat(incompatibilities(APIVersion.V1))
        .containsExactly(
            "store 4 encrypts its data (security.encryption.data-encryption-method = aes128-ctr),"
                + " which this store would keep unencrypted");
    responseBody = PLAIN.replace("raft-kv", "partitioned-raft-kv");
    assertThat(incompatibilities(APIVersion.V1))
        .singleElement()
        .asString()
        .contains("storage.engine = partitioned-raft-kv");
    responseBody = PLAIN;
    assertThat(incompatibilities(APIVersion.V1TTL))
        .singleElement()
        .asString()
        .contains("API version");
    assertThat(incompatibilities(APIVersion.V2)).singleElement().asString().contains("API version");
    responseBody = PLAIN.replace("\"api-version\": 1", "\"api-version\": 2");
    assertThat(incompatibilities(APIVersion.V2)).isEmpty();
    responseBody = "{\"coprocessor\": {\"consistency-check-method\": \"raw\"}}";
    assertThat(incompatibilities(APIVersion.V1))
        .singleElement()
        .asString()
        .contains("method = raw");
  }

  /** A leader whose lease outlasts its followers' election timeout could serve stale reads. */
  @Test
  void leasesMustBeShorterThanOtherStoresElectionTimeouts() {
    responseBody = "{\"raftstore\": {\"raft-base-tick-interval\": \"500ms\"}}";
    assertThat(incompatibilities(APIVersion.V1))
        .singleElement()
        .asString()
        .contains("an election timeout of 5s");
    responseBody =
        """
        {"raftstore": {"raft-election-timeout-ticks": 30, "raft-store-max-leader-lease": "25s"}}
        """;
    assertThat(incompatibilities(APIVersion.V1))
        .singleElement()
        .asString()
        .contains("a leader lease of 25s");
    List<String> advice = new ArrayList<>();
    assertThat(
            new JoinCheck(List.of(tikv("8.5.0").build()), null)
                .unavoidableIncompatibilities(advice))
        .isEmpty();
    assertThat(advice).singleElement().asString().contains("raft-store-max-leader-lease");
    responseBody = "{\"raftstore\": {\"raft-base-tick-interval\": \"1s200ms\"}}";
    assertThat(incompatibilities(APIVersion.V1)).as("a small difference is allowed").isEmpty();
  }

  @Test
  void anUnsupportedReleaseOrUnreadableConfigIsRejected() {
    List<Store> old = List.of(tikv("5.4.0").build());
    assertThat(new JoinCheck(old, null).incompatibilities(V1_SETTINGS))
        .singleElement()
        .asString()
        .startsWith("store 4 at 127.0.0.1:4, which runs TiKV 5.4.0");
    responseBody = "no settings";
    assertThat(incompatibilities(APIVersion.V1))
        .singleElement()
        .asString()
        .startsWith("failed to read the configuration of any TiKV store");
    Store tombstone = tikv("5.4.0").setState(StoreState.Tombstone).build();
    assertThat(new JoinCheck(List.of(tombstone), null).incompatibilities(V1_SETTINGS)).isEmpty();
  }

  /** Reporting the oldest version lets TiKV stores restart without being rejected by PD. */
  @Test
  void aStoreReportsTheOldestTikvVersion() {
    assertThat(new JoinCheck(List.of(), null).versionToReport(null)).isEqualTo("8.5.0");
    assertThat(
            new JoinCheck(List.of(tikv("7.5.2").build(), rutile("7.5.2")), null)
                .versionToReport(null))
        .isEqualTo("7.5.2");
    assertThat(new JoinCheck(List.of(rutile("7.5.2")), null).versionToReport(null))
        .as("no TiKV store is left")
        .isEqualTo("8.5.0");
    assertThat(new JoinCheck(List.of(rutile("9.0.0")), null).versionToReport(null))
        .as("PD rejects lower versions")
        .isEqualTo("9.0.0");
  }

  /** PD asks to be upgraded when the cluster version exceeds its own. */
  @Test
  void storeDoesNotRaiseTheClusterVersionAbovePds() {
    ReleaseVersion pd = ReleaseVersion.parse("v7.5.4");
    assertThat(new JoinCheck(List.of(), null).versionToReport(pd)).isEqualTo("7.5.4");
    assertThat(new JoinCheck(List.of(rutile("6.5.5")), null).versionToReport(pd))
        .isEqualTo("7.5.4");
    assertThat(new JoinCheck(List.of(rutile("8.5.0")), null).versionToReport(pd))
        .as("what it was before")
        .isEqualTo("8.5.0");
    assertThat(new JoinCheck(List.of(), null).versionToReport(ReleaseVersion.parse("9.0.0-beta.2")))
        .isEqualTo("8.5.0");
  }

  @Test
  void pdReleaseFallsBackToTheHttpApi() {
    String url = "http://127.0.0.1:" + status.getAddress().getPort();
    Member unversioned = Member.newBuilder().addClientUrls(url).build();
    responseBody =
        """
        {"members": [{"name": "a", "binary_version": "v7.5.4"},
                     {"name": "b", "binary_version": "v7.5.3"}, {"name": "c"}]}
        """;
    assertThat(PdRelease.oldest(List.of(unversioned), null)).hasToString("7.5.3");
    Member versioned = unversioned.toBuilder().setBinaryVersion("v9.0.0-beta.2").build();
    assertThat(PdRelease.oldest(List.of(versioned), null)).hasToString("9.0.0");
    responseBody = "{}";
    assertThat(PdRelease.oldest(List.of(unversioned), null)).isNull();
    responseBody = "no members";
    assertThat(PdRelease.oldest(List.of(unversioned), null)).isNull();
  }
}
