package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@link DiskFullTest} covers full disks. */
class WriteGuardTest {
  @TempDir Path directory;

  @Test
  void aLargeBatchPassesDuringASlowdown() throws IOException {
    RocksConfig config =
        RocksConfig.small()
            .with(
                Map.of(
                    "rocksdb.rate-bytes-per-sec", "512KB",
                    "rocksdb.defaultcf.write-buffer-size", "64KB"));
    try (RocksKvEngine engine = RocksKvEngine.open(directory, config)) {
      // The first flush outlasts the test, so the slowdown at three full memtables does too.
      engine.configure(config.with(Map.of("rocksdb.rate-bytes-per-sec", "1KB")));
      try {
        for (int i = 0; i < 4; i++) {
          write(engine, i);
        }
        assertThat(Files.readString(directory.resolve("LOG"))).contains("Stalling writes");
        assertThat(engine.integrity().files()).as("flushed files").isEmpty();
      } finally {
        engine.configure(config.with(Map.of("rocksdb.rate-bytes-per-sec", "0")));
      }
    }
  }

  private static void write(RocksKvEngine engine, int key) {
    byte[] value = new byte[200_000];
    new SplittableRandom(key).nextBytes(value);
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.DEFAULT, new byte[] {(byte) key}, value);
      engine.write(batch, false);
    }
  }
}
