package io.rutile.verify.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.Clock;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.server.identity.ClusterApiVersion;
import io.rutile.server.node.StoreNode;
import io.rutile.store.StoreRefusedException;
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

/** Stores that must not join are refused with the cause, and the others are not disturbed. */
@Tag("night")
class StoreAccidentsTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  @TempDir Path directory;

  private final List<AutoCloseable> opened = new ArrayList<>();
  private final Queue<Throwable> fatal = new ConcurrentLinkedQueue<>();
  private PdServer pd;
  private PdClient client;

  @BeforeEach
  void startPd() {
    pd =
        opened(
            PdServer.start(PdServerConfig.single("pd", directory.resolve("pd"), "127.0.0.1", 0)));
    ChannelPool channels = opened(new ChannelPool(ChannelOptions.DEFAULT));
    client =
        opened(GrpcPdClient.connect(channels, List.of(pd.clientUrl()), Clock.system(), PATIENCE));
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable part : opened.reversed()) {
      part.close();
    }
  }

  @Test
  void aStoreWithAnotherTtlSettingIsRefusedUntilItIsCorrected() {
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
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining(original.address());
    assertThat(client.getStore(original.storeId()).join().getAddress())
        .isEqualTo(original.address());
    assertThat(fatal).isEmpty();
  }

  @Test
  void anOldImageIsRefusedBeforeItsPeersStart() throws Exception {
    start("a", Map.of());
    start("b", Map.of()).close();
    DirectoryCopies.replace(directory.resolve("b"), directory.resolve("image"));
    start("b", Map.of()).close();
    DirectoryCopies.replace(directory.resolve("image"), directory.resolve("b"));

    assertThatThrownBy(() -> start("b", Map.of()))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContainingAll("old copy", "empty data directory");
    assertThat(fatal).isEmpty();
  }

  private StoreNode start(String name, Map<String, String> items) {
    return opened(
        StoreNode.start(
            OneNode.storeConfig(pd, directory.resolve(name), items),
            (_, cause) -> fatal.add(cause)));
  }

  private <T extends AutoCloseable> T opened(T part) {
    opened.add(part);
    return part;
  }
}
