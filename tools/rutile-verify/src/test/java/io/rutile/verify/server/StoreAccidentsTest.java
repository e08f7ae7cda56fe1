package io.rutile.verify.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.RawKv;
import io.rutile.client.Rutile;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.proto.debugpb.BottommostLevelCompaction;
import io.rutile.proto.debugpb.CompactRequest;
import io.rutile.proto.debugpb.DB;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.server.identity.ClusterApiVersion;
import io.rutile.server.node.StoreNode;
import io.rutile.store.StoreIdentityException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a store that is not allowed to join is rejected with a reason, and that the other
 * stores are not affected.
 */
@Tag("night")
class StoreAccidentsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @TempDir Path directory;

  private final List<AutoCloseable> resources = new ArrayList<>();
  private final Queue<Throwable> fatal = new ConcurrentLinkedQueue<>();
  private PdServer pd;
  private PdClient client;

  @BeforeEach
  void startPd() {
    pd =
        register(
            PdServer.start(PdServerConfig.single("pd", directory.resolve("pd"), "127.0.0.1", 0)));
    ChannelPool channels = register(new ChannelPool(ChannelOptions.DEFAULT));
    client =
        register(GrpcPdClient.connect(channels, List.of(pd.clientUrl()), Clock.system(), TIMEOUT));
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  @Test
  void aStoreWithAnotherTtlSettingIsRejectedUntilItIsCorrected() {
    start("a", Map.of());
    Map<String, String> ttl = Map.of("storage.enable-ttl", "true");
    assertThatThrownBy(() -> start("b", ttl)).hasMessageContaining("storage.enable-ttl = false");

    // As if the first store ran an earlier release.
    client.metaDelete(ClusterApiVersion.KEY.getBytes(StandardCharsets.UTF_8), new byte[0]).join();
    assertThatThrownBy(() -> start("b", ttl)).hasMessageContaining("storage.enable-ttl = false");

    assertThat(client.getAllStores(false).join()).hasSize(1);
    start("b", Map.of());
  }

  @Test
  void aCloneDoesNotTakeTheAddressOfTheOriginal() throws Exception {
    start("a", Map.of()).close();
    DirectoryCopies.replace(directory.resolve("a"), directory.resolve("clone"));
    StoreNode original = start("a", Map.of());

    assertThatThrownBy(() -> start("clone", Map.of()))
        .isInstanceOf(StoreIdentityException.class)
        .hasMessageContaining(original.address());
    assertThat(client.getStore(original.storeId()).join())
        .extracting(store -> store.getAddress(), store -> store.getPeerAddress())
        .containsOnly(original.address());
    assertThat(fatal).isEmpty();
  }

  @Test
  void staleDataDirectoryIsRejectedBeforeItsPeersStart() throws Exception {
    start("a", Map.of());
    start("b", Map.of()).close();
    DirectoryCopies.replace(directory.resolve("b"), directory.resolve("image"));
    start("b", Map.of()).close();
    DirectoryCopies.replace(directory.resolve("image"), directory.resolve("b"));

    assertThatThrownBy(() -> start("b", Map.of()))
        .isInstanceOf(StoreIdentityException.class)
        .hasMessageContainingAll("old copy", "empty data directory");
    assertThat(fatal).isEmpty();
  }

  @Test
  void ttlKeysDoNotExpireEarlyWhenTheStoreClockIsAheadOfPd() {
    Clock behind =
        new Clock() {
          @Override
          public long wallMillis() {
            return Clock.system().wallMillis() - Duration.ofDays(2).toMillis();
          }

          @Override
          public long monotonicNanos() {
            return Clock.system().monotonicNanos();
          }
        };
    var config = PdServerConfig.single("behind", directory.resolve("behind"), "127.0.0.1", 0);
    pd =
        register(
            PdServer.start(config, behind, new MetricRegistry(), (_, cause) -> fatal.add(cause)));
    StoreNode store = start("a", Map.of("storage.enable-ttl", "true"));
    RawKv raw = register(Rutile.connect(pd.clientUrl())).raw();
    Bytes key = Bytes.of("key");
    raw.put(key, key, Duration.ofSeconds(1));
    long expiredMillis = Clock.system().wallMillis() + 2_000;
    await().atMost(TIMEOUT).until(() -> Clock.system().wallMillis() > expiredMillis);

    DebugGrpc.newBlockingStub(
            register(new ChannelPool(ChannelOptions.DEFAULT)).channel(store.address()))
        .compact(
            CompactRequest.newBuilder()
                .setDb(DB.KV)
                .setCf("default")
                .setBottommostLevelCompaction(BottommostLevelCompaction.Force)
                .build());

    assertThat(raw.get(key)).contains(key);
  }

  private StoreNode start(String name, Map<String, String> settings) {
    return register(
        StoreNode.start(
            OneNode.storeConfig(pd, directory.resolve(name), settings),
            (_, cause) -> fatal.add(cause)));
  }

  private <T extends AutoCloseable> T register(T resource) {
    resources.add(resource);
    return resource;
  }
}
