package io.rutile.verify.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.verify.process.Playground;
import io.rutile.verify.workload.Connections;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.tikv.common.TiConfiguration;
import org.tikv.common.TiSession;
import org.tikv.common.exception.TiKVException;
import org.tikv.raw.RawKVClient;
import org.tikv.shade.com.google.protobuf.ByteString;

/**
 * Runs TiKV's unmodified Java client against three stores, which are killed and restarted one at a
 * time. Writes must continue, and no acknowledged write may be lost.
 */
class JavaClientClusterTest {
  private static final int WRITES_BETWEEN_KILLS = 200;

  /** Enough output to fill a pipe: a store must not block because its output is not read. */
  private static final int THREAD_DUMPS = 10;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final Map<ByteString, ByteString> acknowledged = new LinkedHashMap<>();
  private final AtomicInteger writeCount = new AtomicInteger();
  private final AtomicInteger failedWrites = new AtomicInteger();
  private final AtomicBoolean stopping = new AtomicBoolean();

  @Test
  @Tag("night")
  void writesSurviveAKilledStore() throws Exception {
    run(1);
  }

  @Test
  @Tag("night")
  void writesSurviveKillingEachStoreInTurn() throws Exception {
    run(3);
  }

  private void run(int kills) throws Exception {
    try (Playground playground = Playground.start(directory, 3)) {
      TiConfiguration configuration =
          JavaClients.withFailoverTimeouts(
              TiConfiguration.createRawDefault(playground.pdEndpoint()));
      try (Connections connections = new Connections(playground.pdEndpoint());
          TiSession session = TiSession.create(configuration)) {
        playground.await("three replicas", () -> connections.isReplicated(3));
        for (int i = 0; i < THREAD_DUMPS; i++) {
          playground.dumpThreads();
        }
        RawKVClient raw = session.createRawClient();
        Thread writer = Thread.ofPlatform().start(() -> write(raw));
        for (ProcessHandle store : playground.stores().subList(0, kills)) {
          awaitWrites(playground);
          store.destroyForcibly();
          awaitWrites(playground);
          playground.await("another process", () -> isReplaced(playground, store));
          playground.awaitServing();
          playground.await("three replicas", () -> connections.isReplicated(3));
        }
        stopping.set(true);
        writer.join();
        for (Map.Entry<ByteString, ByteString> entry : acknowledged.entrySet()) {
          assertThat(raw.get(entry.getKey()))
              .as(entry.getKey().toStringUtf8())
              .hasValue(entry.getValue());
        }
        raw.close();
      }
      System.out.printf(
          "RESULT official-client kills=%d acknowledged=%d lost=0 refused=%d%n",
          kills, acknowledged.size(), failedWrites.get());
      assertStoresExitWithPlayground(playground);
    }
  }

  private static boolean isReplaced(Playground playground, ProcessHandle store) {
    List<ProcessHandle> stores = playground.stores();
    return stores.size() == 3 && !stores.contains(store);
  }

  /** If the playground itself is killed, its stores must exit and release their ports and files. */
  private static void assertStoresExitWithPlayground(Playground playground) throws Exception {
    List<ProcessHandle> stores = playground.stores();
    ProcessHandle.of(playground.process().pid()).orElseThrow().destroyForcibly();
    for (ProcessHandle store : stores) {
      store.onExit().get(30, TimeUnit.SECONDS);
    }
  }

  private void awaitWrites(Playground playground) {
    int target = writeCount.get() + WRITES_BETWEEN_KILLS;
    playground.await("the client's writes continue", () -> writeCount.get() >= target);
  }

  private void write(RawKVClient raw) {
    for (int i = 0; !stopping.get(); i++) {
      ByteString key = ByteString.copyFromUtf8("key-" + i);
      ByteString value = ByteString.copyFromUtf8("value-" + i);
      try {
        raw.put(key, value);
        acknowledged.put(key, value);
        writeCount.incrementAndGet();
      } catch (TiKVException e) {
        failedWrites.incrementAndGet(); // The write may or may not have been applied.
      }
    }
  }
}
