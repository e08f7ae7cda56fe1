package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionFilter;
import io.rutile.engine.api.WriteBatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class Level0BacklogTest {
  @Test
  void lastsUntilCompactionCatchesUp(@TempDir Path directory) {
    RocksConfig normal = RocksConfig.small();
    RocksConfig manual = normal.with(Map.of("rocksdb.writecf.disable-auto-compactions", "true"));
    CompletableFuture<Void> compactionsReleased = new CompletableFuture<>();
    CompactionFilter blockingFilter =
        () -> {
          compactionsReleased.join();
          return null;
        };
    try (RocksKvEngine engine = RocksKvEngine.open(directory, manual, blockingFilter)) {
      for (int file = 0; file < 12; file++) {
        try (WriteBatch batch = engine.newWriteBatch()) {
          batch.put(Cf.WRITE, new byte[16], new byte[1]);
          batch.put(Cf.WRITE, new byte[17], new byte[1]);
          engine.write(batch, false);
        }
        engine.flush();
      }
      engine.maintain();
      assertThat(engine.isLevel0Backlogged())
          .as("no backlog while compactions are disabled")
          .isFalse();

      engine.configure(normal);
      engine.maintain();
      boolean backloggedWhileBlocked = engine.isLevel0Backlogged();
      compactionsReleased.complete(null);

      assertThat(backloggedWhileBlocked).isTrue();
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> {
            engine.maintain();
            return !engine.isLevel0Backlogged();
          });
    }
  }
}
