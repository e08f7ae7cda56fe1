package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.api.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests recovery from a copy of an open engine's directory, which is what {@code kill -9} would
 * leave. Each write touches one column family, so that the memtables fill and flush unevenly.
 */
class CrashRecoveryTest {
  private static final byte[] KEY = {'k'};

  @TempDir Path directory;
  private final Map<Cf, byte[]> expected = new EnumMap<>(Cf.class);
  private RocksKvEngine engine;

  @BeforeEach
  void open() {
    engine = RocksKvEngine.open(directory.resolve("db"), config());
  }

  @AfterEach
  void close() {
    engine.close();
  }

  /**
   * Returns a config without automatic compactions, so that no file changes while the directory is
   * copied.
   */
  private static RocksConfig config() {
    Map<String, String> settings = new HashMap<>();
    settings.put("rocksdb.wal-bypass-bytes-per-sec", "1"); // This setting must have no effect.
    settings.put("rocksdb.max-background-jobs", "8");
    for (Cf cf : Cf.values()) {
      settings.put("rocksdb." + cf.wireName() + "cf.disable-auto-compactions", "true");
    }
    return RocksConfig.small().with(settings);
  }

  @Seeds(2)
  void aKillAfterAnyStepLosesNothing(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    for (int step = 0; step < 12; step++) {
      switch (random.nextInt(4)) {
        case 0 -> engine.compactRange(randomCf(random), Bytes.EMPTY, Bytes.EMPTY, false);
        case 1 -> engine.flush(randomCf(random));
        case 2 -> ingest(randomCf(random), value(random, 8));
        default -> engine.sync();
      }
      write(randomCf(random), value(random, 8));
      engine.maintain();
      assertRecovers();
    }
  }

  @Test
  void syncAndIngestAreDurableWhileAnotherCfIsFlushing() throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    engine.configure(config().with(Map.of("rocksdb.rate-bytes-per-sec", "1KB")));
    write(Cf.DEFAULT, value(random, 512 << 10));
    CompletableFuture<Void> flush = CompletableFuture.runAsync(engine::flush);
    try {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> files().stream().anyMatch(file -> file.toString().endsWith(".sst")));
      write(Cf.RAFT, value(random, 8));
      write(Cf.WRITE, value(random, 8));
      engine.sync();
      assertRecovers();
      assertThat(flush).isNotDone();

      engine.configure(config().with(Map.of("rocksdb.rate-bytes-per-sec", "1MB")));
      ingest(Cf.WRITE, value(random, 8));
    } finally {
      engine.configure(config());
      flush.join();
    }
    assertRecovers();
  }

  /** Otherwise a power cut could keep later writes and lose earlier ones. */
  @Test
  void aWalFileIsSyncedBeforeTheNextIsWritten() throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    Path events = directory.resolve("syncs.jfr");
    Path wal =
        files().stream().filter(file -> file.toString().endsWith(".log")).findAny().orElseThrow();
    engine.configure(config().with(Map.of("rocksdb.rate-bytes-per-sec", "1KB")));
    write(Cf.RAFT, value(random, 5 << 20));
    try (Recording syncs = new Recording()) {
      syncs.enable("jdk.FileForce").withoutThreshold();
      syncs.start();
      write(Cf.RAFT, value(random, 8)); // This write finds the memtable full.
      syncs.dump(events);
    } finally {
      engine.configure(config());
    }

    assertThat(RecordingFile.readAllEvents(events))
        .filteredOn(
            event -> event.hasField("path") && wal.toString().equals(event.getString("path")))
        .extracting(event -> event.getThread().getJavaThreadId())
        .containsExactly(Thread.currentThread().threadId());
  }

  private static Cf randomCf(SplittableRandom random) {
    return Cf.values()[random.nextInt(Cf.values().length)];
  }

  private static byte[] value(SplittableRandom random, int length) {
    byte[] value = new byte[length];
    random.nextBytes(value);
    return value;
  }

  private void write(Cf cf, byte[] value) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(cf, KEY, value);
      engine.write(batch, false);
    }
    expected.put(cf, value);
  }

  private void ingest(Cf cf, byte[] value) {
    Path file = directory.resolve("ingested.sst");
    try (SstWriter writer = engine.newSstWriter(cf, file)) {
      writer.put(KEY, value);
      writer.finish();
    }
    engine.ingest(cf, KeyRange.ALL, List.of(file), true);
    expected.put(cf, value);
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("db"))) {
      return files.toList();
    }
  }

  private void assertRecovers() throws IOException {
    Path copy = Files.createTempDirectory(directory, "copy");
    for (Path file : files()) {
      try {
        Files.copy(file, copy.resolve(file.getFileName()));
      } catch (NoSuchFileException e) {
        // RocksDB deletes obsolete files in the background.
      }
    }
    try (RocksKvEngine restarted = RocksKvEngine.open(copy, config())) {
      for (Cf cf : Cf.values()) {
        assertThat(restarted.get(cf, KEY)).as("%s", cf).isEqualTo(expected.get(cf));
      }
    }
  }
}
