package io.rutile.verify.server;

import static io.rutile.verify.server.SecuredCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.file.Directories;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.pd.PdImport;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.pd.restore.StoreCopies;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.metadata.MetadataCopy;
import io.rutile.server.node.StoreNode;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests recovery from the loss of PD's data. After PD's directory is copied, the cluster gets
 * access rules, a keyspace, a safe point, a setting, many IDs and timestamps far ahead of the
 * clock. PD is then restored from the copy or rebuilt, and nothing may regress.
 */
@Tag("night")
class PdLossTest {
  private static final Map<String, String> V2 =
      Map.of("storage.api-version", "2", "storage.enable-ttl", "true");
  private static final int MANY_IDS = 50_000_000;

  @TempDir Path directory;

  private SecuredCluster cluster;
  private PdServerConfig config;
  private PdServer pd;
  private StoreNode store;
  private long lastId;
  private long lastTs;
  private long safePoint;
  private int keyspaceId;

  @BeforeEach
  void startAndCopyPd() throws Exception {
    cluster = new SecuredCluster(directory);
    pd =
        PdServer.start(
            cluster.member("pd", "https://127.0.0.1:0", "https://127.0.0.1:0", List.of()));
    config = cluster.member("pd", pd.clientUrl(), "https://127.0.0.1:0", List.of());
    store = cluster.startStore("store", pd, V2);
    pd.close();
    DirectoryCopies.replace(config.dataDir(), directory.resolve("copy"));
    pd = PdServer.start(config);
    assertThat(get("/pd/api/v1/gc/safepoint")).doesNotContain("pd-restored");

    keyspaceId = createKeyspace("shop");
    cluster.changePolicy(
        pd,
        "grant pd cluster",
        "grant tikv cluster",
        "grant root admin",
        "grant shop read-write --keyspace=shop",
        "enable");
    post("/pd/api/v1/config", "{\"max-replicas\": 5}");
    PdClient client = client();
    lastId = client.allocId(MANY_IDS).join();
    safePoint = client.updateGcSafePoint(client.tso().join()).join();
    long aheadMillis = TimeStamp.physicalMillis(safePoint) + Duration.ofHours(1).toMillis();
    post("/pd/api/v1/admin/reset-ts", "{\"tso\": \"" + TimeStamp.compose(aheadMillis, 0) + "\"}");
    await().atMost(TIMEOUT).until(() -> isStoreCopyCurrent(aheadMillis));
    lastTs = client.tso().join();
  }

  private boolean isStoreCopyCurrent(long aheadMillis) throws Exception {
    String window = "/pd/" + Long.toUnsignedString(pd.clusterId()) + "/timestamp";
    return copies("root").stream()
        .anyMatch(copy ->
            copy.safePoints().containsValue(safePoint)
                && copy.seen().millis() >= aheadMillis
                && copy.pairs().get(window).asReadOnlyByteBuffer().getLong() / 1_000_000
                    >= aheadMillis);
  }

  @AfterEach
  void stop() {
    store.close();
    pd.close();
    cluster.close();
    assertThat(cluster.fatal).isEmpty();
  }

  @Test
  void aRestoredPdAsksTheRunningStoresBeforeItServes() throws Exception {
    pd.close();
    DirectoryCopies.replace(directory.resolve("copy"), config.dataDir());
    pd = PdServer.start(config);

    assertNothingRegressed();
  }

  @Test
  void aStoreThatStartsLaterUpdatesTheRestoredPdBeforeServing() throws Exception {
    store.close();
    pd.close();
    DirectoryCopies.replace(directory.resolve("copy"), config.dataDir());
    pd = PdServer.start(config);
    store = cluster.startStore("store", pd, V2);

    assertNothingRegressed();
  }

  @Test
  void pdIsRebuiltFromTheStoresOnceTheOldOneIsGone() throws Exception {
    List<String> seeds = List.of(store.statusAddress());
    PdServerConfig second = cluster.member("second", pd.clientUrl(), pd.peerUrl(), List.of());
    assertThatThrownBy(() -> PdImport.rebuild(second, seeds))
        .hasMessageContaining("can still reach");

    long clusterId = pd.clusterId();
    long storeId = store.storeId();
    pd.close();
    Directories.delete(config.dataDir());
    PdImport.rebuild(config, seeds);
    pd = PdServer.start(config);

    assertThat(pd.clusterId()).isEqualTo(clusterId);
    assertNothingRegressed();
    assertThat(get("/pd/api/v1/config/replicate")).containsPattern("\"max-replicas\": ?5");
    PdClient client = client();
    await().atMost(TIMEOUT).until(() -> isLeader(client, storeId).join());
  }

  private static CompletableFuture<Boolean> isLeader(PdClient client, long storeId) {
    return client
        .getRegion(new byte[] {'k'})
        .thenApply(found ->
            found
                .filter(r -> r.leader() != null && r.leader().getStoreId() == storeId)
                .isPresent());
  }

  private void assertNothingRegressed() throws Exception {
    PdClient client = client();
    assertThat(client.tso().join()).isGreaterThan(lastTs);
    assertThat(client.allocId(1).join()).isGreaterThan(lastId);
    assertThat(client.getGcSafePoint().join()).isEqualTo(safePoint);
    assertThat(client.updateGcSafePoint(client.tso().join()).join()).isEqualTo(safePoint);
    assertThat(createKeyspace("other")).isGreaterThan(keyspaceId);
    assertThat(get("/pd/api/v2/keyspaces/shop")).containsPattern("\"id\": ?" + keyspaceId + "\\b");

    assertThat(cluster.as("stranger").send(store.statusAddress(), "GET /config").statusCode())
        .isEqualTo(403);
    assertThat(copies("shop")).isEmpty();
    cluster.awaitPolicy(pd, pd.clientUrl());
    assertThat(cluster.as("stranger").send(pd.clientUrl(), "GET /pd/api/v1/config").statusCode())
        .isEqualTo(403);
    await().atMost(TIMEOUT).until(() -> get("/dashboard/api/findings").contains("pd-restored"));
  }

  private List<MetadataCopy> copies(String name) throws Exception {
    return new StoreCopies(cluster.as(name).identity(), TIMEOUT)
        .fetch(List.of(store.statusAddress()))
        .copies();
  }

  private PdClient client() throws Exception {
    // Uses new connections, since the old ones may still be backing off after PD was stopped.
    var options = ChannelOptions.of(cluster.as("tikv").identity());
    var channels = cluster.register(new ChannelPool(options));
    return cluster.register(
        GrpcPdClient.connect(channels, List.of(pd.clientUrl()), Clock.system(), TIMEOUT));
  }

  private int createKeyspace(String name) throws Exception {
    String created = post("/pd/api/v2/keyspaces", "{\"name\": \"" + name + "\"}");
    return JsonMapper.shared().readTree(created).get("id").asInt();
  }

  private String get(String path) throws Exception {
    return cluster.as("root").send(pd.clientUrl(), "GET " + path).body();
  }

  private String post(String path, String body) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(pd.clientUrl() + path))
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build();
    var response = cluster.as("root").http().send(request, HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return response.body();
  }
}
