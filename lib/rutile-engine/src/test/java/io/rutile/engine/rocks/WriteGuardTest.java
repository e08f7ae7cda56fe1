package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests write stalls. {@link DiskFullTest} covers full disks. */
class WriteGuardTest {
  private static final int VALUE_BYTES = 200_000;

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

  @Test
  void writesWaitForAFlushAtTheMemtableLimit() throws Exception {
    long limit = 8 << 20;
    RocksConfig config =
        RocksConfig.small()
            .with(
                Map.of(
                    "rocksdb.write-buffer-limit", "8MB",
                    "rocksdb.defaultcf.write-buffer-size", "4MB",
                    "rocksdb.defaultcf.max-write-buffer-number", "10"));
    try (RocksKvEngine engine = RocksKvEngine.open(directory, config)) {
      engine.configure(config.with(Map.of("rocksdb.rate-bytes-per-sec", "1KB")));
      AtomicLong written = new AtomicLong();
      Thread writer =
          Thread.ofPlatform()
              .start(() -> {
                for (int i = 0; i < 100; i++) {
                  write(engine, i);
                  written.addAndGet(VALUE_BYTES);
                }
              });
      try {
        await().until(() -> writer.getState() == Thread.State.TIMED_WAITING || !writer.isAlive());
        assertThat(written.get()).isLessThan(limit + (2 << 20));
      } finally {
        engine.configure(config.with(Map.of("rocksdb.rate-bytes-per-sec", "0")));
        writer.join();
      }
      assertThat(written).hasValue(100L * VALUE_BYTES);
    }
  }

  private static void write(RocksKvEngine engine, int key) {
    byte[] value = new byte[VALUE_BYTES];
    new SplittableRandom(key).nextBytes(value);
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.DEFAULT, new byte[] {(byte) key}, value);
      engine.write(batch, false);
    }
  }
}
