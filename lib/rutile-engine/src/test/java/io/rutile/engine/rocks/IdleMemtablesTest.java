package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.base.codec.Numbers;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IdleMemtablesTest {
  private static final int VALUE_BYTES = 1 << 20;

  @TempDir Path directory;

  @Test
  void aLargeMemtableIsFlushedWhenIdle() {
    try (RocksKvEngine engine = RocksKvEngine.open(directory, RocksConfig.defaults(8 << 20))) {
      long writes = IdleMemtables.MIN_FLUSH_BYTES / VALUE_BYTES + 3 * IdleMemtables.IDLE_CHECKS;
      for (int i = 0; i < writes; i++) {
        try (WriteBatch batch = engine.newWriteBatch()) {
          batch.put(Cf.DEFAULT, Numbers.longBytes(i), new byte[VALUE_BYTES]);
          engine.write(batch, false);
        }
        engine.maintain();
      }
      assertThat(engine.diskUsage().unflushedBytes()).isGreaterThan(writes * VALUE_BYTES);

      for (int i = 0; i < IdleMemtables.IDLE_CHECKS; i++) {
        engine.maintain();
      }
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> engine.diskUsage().unflushedBytes() < IdleMemtables.MIN_FLUSH_BYTES);
      assertThat(engine.get(Cf.DEFAULT, Numbers.longBytes(0))).hasSize(VALUE_BYTES);
    }
  }

  @Test
  void aTinyMemtableDoesNotPinTheWalOfAnIdleEngine() {
    try (RocksKvEngine engine = RocksKvEngine.open(directory, RocksConfig.defaults(8 << 20))) {
      for (int i = 0; i < IdleMemtables.MIN_WAL_BYTES / VALUE_BYTES; i++) {
        try (WriteBatch batch = engine.newWriteBatch()) {
          batch.put(Cf.DEFAULT, Numbers.longBytes(i), new byte[VALUE_BYTES]);
          batch.put(Cf.RAFT, Numbers.longBytes(0), Numbers.longBytes(i));
          engine.write(batch, false);
        }
      }

      for (int i = 0; i < 2 * IdleMemtables.IDLE_CHECKS; i++) {
        engine.maintain();
      }

      await().atMost(Duration.ofMinutes(1)).until(() -> walBytes() < VALUE_BYTES);
    }
  }

  private long walBytes() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.toString().endsWith(".log"))
          .mapToLong(file -> file.toFile().length())
          .sum();
    }
  }
}
