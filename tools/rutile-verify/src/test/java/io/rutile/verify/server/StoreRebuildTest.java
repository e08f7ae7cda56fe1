package io.rutile.verify.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.Clock;
import io.rutile.base.file.Directories;
import io.rutile.base.testing.FreePorts;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.metapb.StoreState;
import io.rutile.rpc.access.AccessPolicy;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.server.identity.ClientPdKeys;
import io.rutile.server.identity.StartStamps;
import io.rutile.server.node.StoreNode;
import io.rutile.server.node.StoreRebuild;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Subjects one of three stores to faults that must not trigger a rebuild, and then to one that
 * must.
 */
@Tag("night")
class StoreRebuildTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final StoreLabel ZONE =
      StoreLabel.newBuilder().setKey("zone").setValue("z1").build();

  @TempDir Path directory;

  private final List<AutoCloseable> resources = new CopyOnWriteArrayList<>();
  private final List<Throwable> fatal = new CopyOnWriteArrayList<>();
  private final Map<String, String> addresses = new ConcurrentHashMap<>();
  private PdServerConfig pdConfig;
  private PdServer pd;
  private PdClient client;
  private Path data;

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
    assertThat(fatal).isEmpty();
  }

  @Test
  void onlyCorruptionRebuildsAStore() throws Exception {
    pdConfig = PdServerConfig.single("pd", directory.resolve("pd"), "127.0.0.1", FreePorts.next());
    data = directory.resolve("c/tikv");
    startPd();
    start("a");
    StoreNode b = start("b");
    StoreNode c = start("c");
    long oldId = c.storeId();
    client.putStore(client.getStore(oldId).join().toBuilder().addLabels(ZONE).build()).join();
    awaitReplicasOn(oldId);
    c.close();
    pd.close();
    DirectoryCopies.replace(pdConfig.dataDir(), directory.resolve("pd-copy"));
    startPd();

    checkMissingMountsFailStartup();
    checkUnreadableManifestFailsStartup();
    checkBadValueInPdFailsStartup();
    start("c").close();

    b.close();
    checkInterruptedRebuildWaitsForAMajority();
    StoreNode rebuilt = start("c");
    assertThat(rebuilt.storeId()).isNotEqualTo(oldId);
    assertThat(client.getStore(rebuilt.storeId()).join().getLabelsList()).contains(ZONE);
    eventually()
        .pollInterval(Duration.ofMillis(20))
        .until(() -> get("http://" + address("c-status") + "/ready").statusCode() == 200);
    assertThat(client.scanRegions(new byte[0], new byte[0], 100).join())
        .as("regions once the rebuilt store is ready")
        .allSatisfy(found ->
            assertThat(found.region().getPeersList())
                .hasSize(3)
                .allMatch(peer -> peer.getRole() == PeerRole.Voter));
    awaitReplicasOn(rebuilt.storeId());
    eventually().until(() -> client.getStore(oldId).join().getState() == StoreState.Tombstone);
    eventually()
        .until(
            () -> get(pd.clientUrl() + "/dashboard/api/findings").body().contains("data-repaired"));

    rebuilt.close();
    pd.close();
    DirectoryCopies.replace(directory.resolve("pd-copy"), pdConfig.dataDir());
    startPd();
    assertThat(start("c").storeId()).as("known to a restored PD").isEqualTo(rebuilt.storeId());
    assertThat(client.getStore(oldId).join().getPhysicallyDestroyed()).isTrue();
  }

  /** A missing mount exposes an old copy, which may be corrupt. */
  private void checkMissingMountsFailStartup() throws IOException {
    Path hidden = directory.resolve("hidden");
    DirectoryCopies.replace(data, hidden);
    Files.writeString(hidden.resolve("db/CURRENT"), "nonsense\n");
    start("c").close();
    for (String mount : List.of("raft-engine", "db", "")) {
      Path disk = Files.move(data.resolve(mount), directory.resolve("disk"));
      DirectoryCopies.replace(hidden.resolve(mount), data.resolve(mount));
      assertStartFails(mount.isEmpty() ? "is an old copy" : mount + " is not the directory");
      Directories.delete(data.resolve(mount));
      Files.move(disk, data.resolve(mount));
    }
  }

  /**
   * Replaces the manifest with a directory, because file permissions would not stop root from
   * reading it.
   */
  private void checkUnreadableManifestFailsStartup() throws IOException {
    Path manifest =
        data.resolve("db").resolve(Files.readString(data.resolve("db/CURRENT")).strip());
    Files.delete(data.resolve("db/SYNCED"));
    Path moved = Files.move(manifest, directory.resolve("away"));
    Files.createDirectory(manifest);
    assertStartFails("a directory");
    Files.move(moved, manifest, StandardCopyOption.REPLACE_EXISTING);
  }

  private void checkBadValueInPdFailsStartup() {
    assertThat(
            new ClientPdKeys(client).compareAndSet(AccessPolicy.KEY, null, "{\"enabled\": true}"))
        .isTrue();
    assertStartFails("correct it in PD");
    client.metaDelete(AccessPolicy.KEY.getBytes(StandardCharsets.UTF_8), new byte[0]).join();
  }

  /**
   * PD rejects the new store's registration, which makes the start fail after the old ID has been
   * deleted.
   */
  private void checkInterruptedRebuildWaitsForAMajority() throws Exception {
    Files.writeString(data.resolve("db/CURRENT"), "nonsense\n");
    Path stamp = Files.move(data.resolve(StartStamps.NAME), directory.resolve("stamp"));
    assertStartFails("check the mounts");
    Files.move(stamp, data.resolve(StartStamps.NAME));

    CompletableFuture<StoreNode> rebuild =
        CompletableFuture.supplyAsync(
            () -> start("c", "engine=unknown"), task -> Thread.ofPlatform().start(task));
    eventually()
        .until(
            () -> get(pd.clientUrl() + "/dashboard/api/findings").body().contains("data-corrupt"));
    String status = "http://" + address("c-status");
    assertThat(get(status + "/status").statusCode()).isEqualTo(200);
    assertThat(get(status + "/ready").statusCode()).isEqualTo(500);
    assertThat(data.resolve("db/corrupt")).doesNotExist();
    start("b");
    assertThatThrownBy(() -> rebuild.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .hasMessageContaining("invalid store engine label");
    assertThat(data.resolve("db/corrupt")).exists();
  }

  private void assertStartFails(String reason) {
    assertThatThrownBy(() -> start("c")).hasMessageContaining(reason);
    assertThat(data.resolve("db/corrupt")).doesNotExist();
  }

  private void awaitReplicasOn(long storeId) {
    eventually()
        .untilAsserted(() ->
            assertThat(client.scanRegions(new byte[0], new byte[0], 100).join())
                .isNotEmpty()
                .allSatisfy(found -> {
                  assertThat(found.pendingPeers()).isEmpty();
                  assertThat(found.region().getPeersList())
                      .hasSize(3)
                      .allMatch(peer -> peer.getRole() == PeerRole.Voter)
                      .anyMatch(peer -> peer.getStoreId() == storeId);
                }));
  }

  private static ConditionFactory eventually() {
    return Awaitility.await().atMost(TIMEOUT);
  }

  private static HttpResponse<String> get(String url) throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(
          HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  private void startPd() {
    pd = PdServer.start(pdConfig);
    resources.addFirst(pd);
    ChannelPool channels = register(new ChannelPool(ChannelOptions.DEFAULT));
    client =
        register(GrpcPdClient.connect(channels, List.of(pd.clientUrl()), Clock.system(), TIMEOUT));
  }

  private StoreNode start(String name) {
    return start(name, "host=" + name);
  }

  private StoreNode start(String name, String labels) {
    Map<String, String> settings =
        Map.of(
            "server.labels",
            labels,
            "server.addr",
            address(name),
            "server.status-addr",
            address(name + "-status"),
            "raftstore.pd-heartbeat-tick-interval",
            "1s",
            "raftstore.pd-store-heartbeat-tick-interval",
            "1s");
    return register(
        StoreRebuild.startOrRebuild(
            OneNode.storeConfig(pd, directory.resolve(name), settings),
            (_, cause) -> fatal.add(cause)));
  }

  private String address(String name) {
    return addresses.computeIfAbsent(name, _ -> "127.0.0.1:" + FreePorts.next());
  }

  private <T extends AutoCloseable> T register(T resource) {
    resources.add(resource);
    return resource;
  }
}
