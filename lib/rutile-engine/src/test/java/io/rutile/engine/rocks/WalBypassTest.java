package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.api.WriteBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A copy of the directory of an open, idle engine is what {@code kill -9} would leave. */
class WalBypassTest {
  private static final byte[] KEY = {'k'};

  @TempDir Path directory;
  private RocksKvEngine engine;
  private long written;
  private int copies;

  @BeforeEach
  void open() {
    engine = RocksKvEngine.open(directory.resolve("db"), config());
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void reopen(RocksConfig config) {
    engine.close();
    engine = RocksKvEngine.open(directory.resolve("db"), config);
  }

  /** Without compactions, no file changes behind a copy. */
  private static RocksConfig config() {
    Map<String, String> settings = new HashMap<>();
    settings.put("rocksdb.wal-bypass-bytes-per-sec", "1");
    for (Cf cf : Cf.values()) {
      settings.put("rocksdb." + cf.wireName() + "cf.disable-auto-compactions", "true");
    }
    return RocksConfig.small().with(settings);
  }

  @Test
  void aBulkLoadSkipsTheWalUntilItEnds() throws IOException {
    startBulkLoad();
    long logged = written;
    write(false);
    assertThat(recovered()).isEqualTo(logged);

    endBulkLoad();
    assertThat(engine.syncLazily().getAsBoolean()).isTrue();
    assertThat(engine.bypassesWal()).isFalse();
    write(false);
    assertThat(recovered()).isEqualTo(written);
  }

  @Test
  void aLazySyncWaitsForTheNextFlushThatRocksDbStarts() throws IOException {
    startBulkLoad();
    write(false);
    BooleanSupplier durable = engine.syncLazily();
    assertThat(durable.getAsBoolean()).isFalse();

    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(
          Cf.DEFAULT,
          new byte[] {'l'},
          new byte[(int) config().defaultCf().writeBufferSizeBytes()]);
      engine.write(batch, false);
    }
    long flushed = written;
    write(false);

    await().atMost(Duration.ofMinutes(1)).until(durable::getAsBoolean);
    assertThat(recovered()).isGreaterThanOrEqualTo(flushed);
  }

  @Test
  void aBulkLoadPostponesCompactingLongValuesUntilItEnds() {
    reopen(RocksConfig.small().with(Map.of("rocksdb.wal-bypass-bytes-per-sec", "1")));
    startBulkLoad();
    int files = config().defaultCf().level0CompactionTrigger();
    for (int i = 0; i < files; i++) {
      write(false);
      engine.flush();
    }
    await("no backlog for flow control").until(() -> engine.basicStatistics().level0Files() == 0);
    assertThat(level0Files(Cf.WRITE)).isZero();
    assertThat(level0Files(Cf.DEFAULT)).isEqualTo(files);

    endBulkLoad();
    engine.sync();
    engine.maintain();

    await().until(() -> level0Files(Cf.DEFAULT) == 0);
  }

  private long level0Files(Cf cf) {
    return engine
        .basicStatistics()
        .properties()
        .getOrDefault("rocksdb.num-files-at-level0/" + cf.wireName(), 0L);
  }

  @Test
  void aSteadyLoadBelowTheThresholdBringsTheWalBack() {
    reopen(config().with(Map.of("rocksdb.wal-bypass-bytes-per-sec", "1KB")));
    while (!engine.bypassesWal()) {
      writeForASecond(4096);
    }

    for (int second = 0; second < WalBypass.QUIET_SECONDS; second++) {
      writeForASecond(700);
    }
    engine.syncLazily();

    assertThat(engine.bypassesWal()).isFalse();
  }

  private void writeForASecond(int bytes) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.DEFAULT, KEY, new byte[bytes]);
      engine.write(batch, false);
    }
    engine.maintain();
  }

  @Test
  void frequentSyncsBringTheWalBack() {
    startBulkLoad();
    write(true);
    assertThat(engine.bypassesWal()).isTrue();

    write(true);
    assertThat(engine.bypassesWal()).isFalse();
  }

  @Test
  void closingFlushesWhatSkippedTheWal() throws IOException {
    startBulkLoad();
    write(false);
    engine.close();

    assertThat(recovered()).isEqualTo(written);
  }

  @Seeds(3)
  void aCrashAfterAnyStepKeepsAPrefixWithEverySyncedWrite(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    long synced = 0;
    for (int step = 0; step < 16; step++) {
      if (random.nextBoolean()) {
        startBulkLoad();
      }
      write(false);
      Cf cf = Cf.values()[random.nextInt(Cf.values().length)];
      switch (random.nextInt(6)) {
        case 0 -> engine.compactRange(cf, Bytes.EMPTY, Bytes.EMPTY, false);
        case 1 -> {
          write(true);
          synced = written;
        }
        case 2 -> {
          ingest(cf);
          synced = written;
        }
        case 3 -> {
          endBulkLoad();
          engine.sync();
          synced = written;
        }
        default -> synced = engine.syncLazily().getAsBoolean() ? written : synced;
      }
      write(false);
      assertThat(recovered()).as("seed %d step %d", seed, step).isBetween(synced, written);
    }
  }

  private void endBulkLoad() {
    for (int second = 0; second <= WalBypass.QUIET_SECONDS; second++) {
      engine.maintain();
    }
  }

  private void startBulkLoad() {
    while (!engine.bypassesWal()) {
      write(false);
      engine.maintain();
    }
  }

  /** Writes the next number to all column families. */
  private void write(boolean sync) {
    written++;
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (Cf cf : Cf.values()) {
        batch.put(cf, KEY, Numbers.longBytes(written));
      }
      engine.write(batch, sync);
    }
  }

  private void ingest(Cf cf) {
    Path file = directory.resolve(written + ".sst");
    try (SstWriter writer = engine.newSstWriter(cf, file)) {
      writer.put(KEY, Numbers.longBytes(written));
      writer.finish();
    }
    engine.ingest(cf, List.of(file), true);
  }

  /** The last write that a crash would leave, on which all column families must agree. */
  private long recovered() throws IOException {
    Path copy = Files.createDirectory(directory.resolve("copy-" + copies++));
    try (Stream<Path> files = Files.list(directory.resolve("db"))) {
      for (Path file : files.toList()) {
        try {
          Files.copy(file, copy.resolve(file.getFileName()));
        } catch (NoSuchFileException e) {
          // RocksDB deletes obsolete files in the background.
        }
      }
    }
    try (RocksKvEngine restarted = RocksKvEngine.open(copy, config())) {
      byte[] last = restarted.get(Cf.RAFT, KEY);
      for (Cf cf : Cf.values()) {
        assertThat(restarted.get(cf, KEY)).as("%s", cf).isEqualTo(last);
      }
      return ByteBuffer.wrap(last).getLong();
    }
  }
}
