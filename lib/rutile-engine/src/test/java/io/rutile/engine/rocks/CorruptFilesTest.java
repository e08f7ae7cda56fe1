package io.rutile.engine.rocks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.testing.FirstSeed;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionFilter;
import io.rutile.engine.api.CorruptFile;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.FileIntegrity;
import io.rutile.engine.api.FileIntegrity.DropResult;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.crypt.DataCipher;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.crypt.MasterKey;
import io.rutile.engine.logformat.LogFormat;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the engine detects a corrupt file, stays writable, and drops the file without reading
 * it.
 */
class CorruptFilesTest {
  private static final String PAUSED = "disable_auto_compactions=true";
  private static final int KEYS = 100;

  private final SplittableRandom random = new SplittableRandom(FirstSeed.get());
  @TempDir Path directory;
  private RocksConfig config = RocksConfig.small();
  private @Nullable FileKeys keys;

  @Test
  void dropWaitsForOlderSnapshotsAndKeepsNeighboringFiles() throws IOException {
    try (RocksKvEngine engine = open()) {
      AtomicInteger suspicions = new AtomicInteger();
      engine.integrity().setSuspectListener(suspicions::incrementAndGet);
      writeCompacted(engine, "a");
      Path file = writeCompacted(engine, "b");
      writeCompacted(engine, "c");
      flipMiddleByte(file);

      EngineException failure =
          catchThrowableOfType(EngineException.class, () -> countKeys(engine, "b"));
      assertThat(failure).matches(EngineException::isCorruption);
      assertThat(suspicions).hasPositiveValue();
      CorruptFile corrupt = onlyCorruptFile(engine);
      assertThat(failure.dataFile()).hasValue(corrupt.name());
      assertThat(corrupt.reason()).contains(file.toString(), "checksum");
      assertThat(corrupt.range().start()).isEqualTo(key("b", 0));
      assertThat(corrupt.range().end()).isEqualTo(Bytes.next(key("b", KEYS - 1)));

      try (EngineSnapshot _ = engine.snapshot()) {
        deleteAll(engine, "b");
        assertThat(engine.integrity().drop(corrupt)).isEqualTo(DropResult.LATER);
        assertThat(file).exists();
      }
      await().until(() -> engine.integrity().drop(corrupt) == DropResult.DONE);

      assertThat(engine.integrity().verifySuspects()).isEmpty();
      assertThat(countKeys(engine, "a") + countKeys(engine, "c")).isEqualTo(2 * KEYS);
      assertThat(countKeys(engine, "b")).isZero();
      engine.compactRange(Cf.DEFAULT, Bytes.EMPTY, Bytes.EMPTY, true);
    }
  }

  @Test
  void compactionReportsCorruptFileAndWritesContinue() throws IOException {
    config = config.with(Map.of("rocksdb.defaultcf.level0-file-num-compaction-trigger", 1));
    try (RocksKvEngine engine = open()) {
      flipMiddleByte(writeCompacted(engine, "b"));

      writeFlushed(engine, "b");

      await().until(() -> !engine.integrity().verifySuspects().isEmpty());
      writeFlushed(engine, "c");
      assertThat(countKeys(engine, "c")).isEqualTo(KEYS);
      CorruptFile corrupt = onlyCorruptFile(engine);
      await().until(() -> engine.integrity().drop(corrupt) == DropResult.DONE);
    }
  }

  @Test
  void writesDoNotStallWhenCorruptFileFailsCompactions() throws IOException {
    config =
        config.with(
            Map.of(
                "rocksdb.defaultcf.write-buffer-size", "64KB",
                "rocksdb.defaultcf.level0-file-num-compaction-trigger", 2,
                "rocksdb.defaultcf.level0-slowdown-writes-trigger", 3,
                "rocksdb.defaultcf.level0-stop-writes-trigger", 3));
    try (RocksKvEngine engine = open()) {
      flipMiddleByte(writeFlushed(engine, "b"));
    }
    // On the second start, L0 is already above the stop trigger.
    for (int start = 0; start < 2; start++) {
      try (RocksKvEngine engine = open()) {
        for (int i = 0; i < 10; i++) {
          write(engine, "b");
        }
        assertThat(onlyCorruptFile(engine).cf()).isEqualTo(Cf.DEFAULT);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFileInLevel0IsDroppedWhenTheEngineCloses(boolean encrypted) throws IOException {
    keys = encrypted ? newKeys() : null;
    Path file;
    try (RocksKvEngine engine = open()) {
      writeFlushed(engine, "a");
      file = writeFlushed(engine, "b");
      writeFlushed(engine, "c");
      flipMiddleByte(file);
      engine.integrity().verify(file.getFileName().toString());
      deleteAll(engine, "b");

      assertThat(engine.integrity().drop(onlyCorruptFile(engine))).isEqualTo(DropResult.AT_CLOSE);
    }
    try (RocksKvEngine engine = open()) {
      await().until(() -> Files.notExists(file));
      engine.compactRange(Cf.DEFAULT, Bytes.EMPTY, Bytes.EMPTY, true);
      assertThat(countKeys(engine, "a") + countKeys(engine, "c")).isEqualTo(2 * KEYS);
      assertThat(countKeys(engine, "b")).isZero();
    }
  }

  @Test
  void aFileThatSharesAKeyWithItsNeighborIsDroppedAtClose() throws IOException {
    config = config.with(Map.of("rocksdb.defaultcf.level0-file-num-compaction-trigger", 2));
    Path file;
    try (RocksKvEngine engine = open()) {
      file = writeWithSharedKey(engine);
      flipMiddleByte(file);
      engine.integrity().verify(file.getFileName().toString());
      deleteAll(engine, "b");

      CorruptFile corrupt = onlyCorruptFile(engine);
      await().until(() -> engine.integrity().drop(corrupt) == DropResult.AT_CLOSE);
    }
    try (RocksKvEngine engine = open()) {
      await().until(() -> Files.notExists(file));
      assertThat(countKeys(engine, "a")).isEqualTo(KEYS);
      assertThat(countKeys(engine, "b")).isZero();
    }
  }

  @Test
  void compactionsArePausedOnlyWhileDropWaitsForRunningCompaction() throws IOException {
    config = config.with(Map.of("rocksdb.defaultcf.level0-file-num-compaction-trigger", 2));
    Semaphore gate = new Semaphore(1);
    CompactionFilter gated =
        () -> {
          gate.acquireUninterruptibly();
          gate.release();
          return null;
        };
    try (RocksKvEngine engine = RocksKvEngine.open(db(), config, Map.of(Cf.DEFAULT, gated), null)) {
      FileIntegrity integrity = engine.integrity();
      for (Path file : List.of(writeWithSharedKey(engine), writeCompacted(engine, "c"))) {
        flipMiddleByte(file);
        integrity.verify(file.getFileName().toString());
      }
      List<CorruptFile> corrupt = integrity.verifySuspects();
      assertThat(integrity.drop(corrupt.getFirst())).isEqualTo(DropResult.AT_CLOSE);

      gate.acquireUninterruptibly();
      try {
        writeFlushed(engine, "c");
        writeFlushed(engine, "c");
        await().until(gate::hasQueuedThreads);
        assertThat(integrity.drop(corrupt.getLast())).isEqualTo(DropResult.LATER);
        assertThat(savedOptions()).containsOnlyOnce(PAUSED);

        engine.configure(config.with(Map.of("rocksdb.defaultcf.max-write-buffer-number", 7)));
        assertThat(integrity.drop(corrupt.getFirst())).isEqualTo(DropResult.AT_CLOSE);
        assertThat(savedOptions()).contains("max_write_buffer_number=7").containsOnlyOnce(PAUSED);
      } finally {
        gate.release();
      }

      await().until(() -> integrity.drop(corrupt.getLast()) == DropResult.DONE);
      await().until(() -> engine.basicStatistics().level0Files() == 0);
    }
  }

  @Test
  void aCorruptFileThatWasNotDroppedSurvivesARestart() throws IOException {
    Path file;
    try (RocksKvEngine engine = open()) {
      file = writeFlushed(engine, "b");
      flipMiddleByte(file);
      engine.integrity().verify(file.getFileName().toString());
      onlyCorruptFile(engine);
    }
    try (RocksKvEngine engine = open()) {
      assertThat(engine.get(Cf.DEFAULT, key("b", 0))).isNotNull();
    }
  }

  @Test
  void onlyLiveFilesAreReportedMissing() throws IOException {
    try (RocksKvEngine engine = open()) {
      Path replaced = writeFlushed(engine, "a");
      Path missing = writeCompacted(engine, "a");
      FileIntegrity integrity = engine.integrity();
      integrity.verify(replaced.getFileName().toString());
      integrity.verify(missing.getFileName().toString());
      assertThat(integrity.verifySuspects()).isEmpty();

      Files.delete(missing);
      integrity.files().forEach(file -> integrity.verify(file.name()));

      assertThat(onlyCorruptFile(engine).reason()).isEqualTo(missing + " is missing");
    }
  }

  @Test
  void recheckClearsTemporarilyUnreadableFileUnlessBeingDropped() throws IOException {
    try (RocksKvEngine engine = open()) {
      FileIntegrity integrity = engine.integrity();
      Path file = writeFlushed(engine, "a");
      Path moved = Files.move(file, directory.resolve("away"));
      integrity.verify(file.getFileName().toString());
      assertThat(integrity.recheck(onlyCorruptFile(engine))).isFalse();
      Files.move(moved, file);
      assertThat(integrity.recheck(onlyCorruptFile(engine))).isTrue();
      assertThat(integrity.verifySuspects()).isEmpty();

      Files.move(file, moved);
      integrity.verify(file.getFileName().toString());
      assertThat(integrity.drop(onlyCorruptFile(engine))).isEqualTo(DropResult.AT_CLOSE);
      Files.move(moved, file);
      assertThat(integrity.recheck(onlyCorruptFile(engine))).isFalse();
    }
  }

  @Test
  void aFileThatReturnedWrongDataStaysCorrupt() throws IOException {
    try (RocksKvEngine engine = open()) {
      Path file = writeFlushed(engine, "a");
      flipMiddleByte(file);
      engine.integrity().verify(file.getFileName().toString());
      flipMiddleByte(file);

      assertThat(engine.integrity().recheck(onlyCorruptFile(engine))).isFalse();
      onlyCorruptFile(engine);
    }
  }

  @Test
  void aCompactionReportsACorruptBlobAndWritesContinue() throws IOException {
    config =
        config.with(
            Map.of("rocksdb.titan.enabled", true, "rocksdb.defaultcf.titan.min-blob-size", 100L));
    try (RocksKvEngine engine = open()) {
      for (String prefix : List.of("a", "b", "c", "d", "e")) {
        writeFlushed(engine, prefix);
      }
      for (Path blobs : files(".blob")) {
        flipMiddleByte(blobs);
      }

      assertThatThrownBy(() -> engine.compactRange(Cf.DEFAULT, Bytes.EMPTY, Bytes.EMPTY, true))
          .matches(EngineException::isCorruption);

      assertThat(engine.integrity().takeBlobCorruptionFlag()).isTrue();
      writeFlushed(engine, "f");
      assertThat(countKeys(engine, "f")).isEqualTo(KEYS);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theOfflineCheckComparesWithTheManifest(boolean encrypted) throws IOException {
    keys = encrypted ? newKeys() : null;
    Path missing;
    Path flipped;
    try (RocksKvEngine engine = open()) {
      writeFlushed(engine, "a");
      missing = writeFlushed(engine, "b");
      flipped = writeFlushed(engine, "c");
    }
    Files.writeString(db().resolve("999999.sst"), "left by an interrupted compaction");
    assertThat(FileCheck.corruptFiles(db(), keys)).isEmpty();

    Files.delete(missing);
    flipMiddleByte(flipped);

    assertThat(FileCheck.corruptFiles(db(), keys))
        .containsOnlyKeys(missing, flipped)
        .containsEntry(missing, missing + " is missing");
  }

  @Test
  void aManifestRecordIsSplitAtTheEndOfABlock() {
    byte[] edit = {1, 2, 3, 4, 5, 6};
    int block = 32 * 1024;
    assertThat(LogFormat.encodeRecord(edit, block - 13)).hasSize(13).endsWith(edit);
    assertThat(LogFormat.encodeRecord(edit, block - 6))
        .hasSize(19)
        .startsWith(new byte[6])
        .endsWith(LogFormat.encodeRecord(edit, 0));
    ByteBuffer split =
        ByteBuffer.wrap(LogFormat.encodeRecord(edit, block - 9)).order(ByteOrder.LITTLE_ENDIAN);
    assertThat(List.of(split.getShort(4), split.get(6), split.getShort(13), split.get(15)))
        .containsExactly((short) 2, (byte) 2, (short) 4, (byte) 4);
  }

  private FileKeys newKeys() throws IOException {
    MasterKey master =
        MasterKey.read(Files.writeString(directory.resolve("master"), "ab".repeat(32) + "\n"));
    return FileKeys.open(
        directory,
        master,
        Optional.empty(),
        DataCipher.AES256_CTR,
        Duration.ofDays(7),
        Clock.system());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void manifestMissingAFlushFailsOpenWithoutDeletingTheSst(boolean encrypted) throws IOException {
    keys = encrypted ? newKeys() : null;
    Path manifest;
    long length;
    Path flushed;
    try (RocksKvEngine engine = open()) {
      manifest = ManifestEdits.currentManifest(db(), engine.files());
      length = Files.size(manifest);
      flushed = writeFlushed(engine, "a");
    }
    byte[] original = Files.readAllBytes(manifest);
    byte[] longRecord = original.clone();
    longRecord[(int) length + 5] ^= 0x10;

    for (byte[] corrupt : List.of(Arrays.copyOf(original, (int) length), longRecord)) {
      Files.write(manifest, corrupt);
      assertThatThrownBy(() -> open().close())
          .matches(EngineException::isCorruption)
          .hasMessageContaining(manifest.toString());
      assertThat(flushed).exists();
    }
    Files.write(manifest, original);
    try (RocksKvEngine engine = open()) {
      assertThat(countKeys(engine, "a")).isEqualTo(KEYS);
    }
  }

  @Test
  void inaccessibleCurrentFileIsAnIoError() throws IOException {
    try (RocksKvEngine engine = open()) {
      writeFlushed(engine, "a");
    }
    Path current = db().resolve("CURRENT");
    Files.delete(current);
    Files.createSymbolicLink(
        current, current); // Every access to a symlink loop fails, even for root.

    assertThatThrownBy(() -> open().close())
        .hasFieldOrPropertyWithValue("kind", EngineException.Kind.IO);
  }

  private Path db() {
    return directory.resolve("db");
  }

  private RocksKvEngine open() {
    return RocksKvEngine.open(db(), config, Map.of(), keys);
  }

  private static CorruptFile onlyCorruptFile(RocksKvEngine engine) {
    List<CorruptFile> found = engine.integrity().verifySuspects();
    assertThat(found).hasSize(1);
    return found.getFirst();
  }

  private Path writeFlushed(RocksKvEngine engine, String prefix) {
    write(engine, prefix);
    engine.flush();
    return newestFile(engine);
  }

  private void write(RocksKvEngine engine, String prefix) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (int i = 0; i < KEYS; i++) {
        byte[] value = new byte[1000];
        random.nextBytes(value);
        batch.put(Cf.DEFAULT, key(prefix, i), value);
      }
      engine.write(batch, false);
    }
  }

  /**
   * Writes two files that share a key: one with the "b" keys, and one with the "a" keys and the
   * first "b" key. Returns the former. Requires an L0 compaction trigger of 2.
   */
  private Path writeWithSharedKey(RocksKvEngine engine) {
    Path file = writeFlushed(engine, "b");
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.DEFAULT, key("b", 0), new byte[1]);
      engine.write(batch, false);
    }
    writeFlushed(engine, "a");
    await().until(() -> engine.basicStatistics().level0Files() == 0);
    return file;
  }

  private Path writeCompacted(RocksKvEngine engine, String prefix) {
    writeFlushed(engine, prefix);
    engine.compactRange(Cf.DEFAULT, key(prefix, 0), key(prefix, KEYS), true);
    return newestFile(engine);
  }

  private Path newestFile(RocksKvEngine engine) {
    return db().resolve(engine.integrity().files().getLast().name());
  }

  private static void deleteAll(RocksKvEngine engine, String prefix) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.deleteRange(Cf.DEFAULT, key(prefix, 0), key(prefix, KEYS));
      engine.write(batch, true);
    }
  }

  /** Returns how many of the keys have a value. */
  private static int countKeys(RocksKvEngine engine, String prefix) {
    int found = 0;
    for (int i = 0; i < KEYS; i++) {
      found += engine.get(Cf.DEFAULT, key(prefix, i)) == null ? 0 : 1;
    }
    return found;
  }

  private String savedOptions() throws IOException {
    return Files.readString(
        files("").stream()
            .filter(file -> file.getFileName().toString().matches("OPTIONS-\\d+"))
            .max(Comparator.naturalOrder())
            .orElseThrow());
  }

  private List<Path> files(String suffix) throws IOException {
    try (Stream<Path> files = Files.list(db())) {
      return files.filter(file -> file.toString().endsWith(suffix)).toList();
    }
  }

  private static void flipMiddleByte(Path path) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(file.length() / 2);
      int old = file.read();
      file.seek(file.length() / 2);
      file.write(old ^ 4);
    }
  }

  private static byte[] key(String prefix, int number) {
    return (prefix + (1000 + number)).getBytes(UTF_8);
  }
}
