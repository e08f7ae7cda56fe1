package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** At the pace of these tests, a flush would take minutes. */
@Timeout(60)
class WriteRateTest {
  private static final long PACE = 1 << 10;
  private static final int MEMTABLE_BYTES = 1 << 20;

  private final SplittableRandom random = new SplittableRandom(1);
  @TempDir Path directory;
  private RocksKvEngine engine;

  @BeforeEach
  void open() {
    engine =
        RocksKvEngine.open(
            directory,
            RocksConfig.small()
                .with(
                    Map.of(
                        "rocksdb.defaultcf.write-buffer-size",
                        MEMTABLE_BYTES + "B",
                        "rocksdb.defaultcf.max-write-buffer-number",
                        "5")));
    engine.pace(PACE, PACE);
  }

  @AfterEach
  void close() {
    engine.pace(0, 0);
    engine.close();
  }

  @Test
  void aRequestedFlushIsNotPaced() {
    write(MEMTABLE_BYTES / 2);

    engine.flush();

    assertThat(engine.basicStatistics().level0Files()).isOne();
  }

  @Test
  void aFullMemtableIsPacedForAFewSecondsOnly() {
    beginFlush();
    for (int second = 1; second < WriteRate.MAX_PACED_FLUSH_SECONDS; second++) {
      engine.pace(PACE, PACE);
    }
    await().during(Duration.ofMillis(200)).until(() -> waitingMemtables() == 1);

    engine.pace(PACE, PACE);

    await().until(() -> waitingMemtables() == 0);
  }

  @Test
  void aSecondFullMemtableLiftsThePace() {
    beginFlush();
    fillUntil(2);

    engine.pace(PACE, PACE);

    await().until(() -> engine.basicStatistics().level0Files() > 0);
  }

  /** RocksDB creates the file after it has told its listeners. */
  private void beginFlush() {
    fillUntil(1);
    await().until(() -> directory.toFile().list((_, name) -> name.endsWith(".sst")).length > 0);
  }

  private void fillUntil(long memtables) {
    while (waitingMemtables() < memtables) {
      write(16 << 10);
    }
  }

  private void write(int bytes) {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.DEFAULT, Arrays.copyOf(value, 8), value);
      engine.write(batch, false);
    }
  }

  private long waitingMemtables() {
    return engine
        .basicStatistics()
        .properties()
        .getOrDefault("rocksdb.num-immutable-mem-table/default", 0L);
  }
}
