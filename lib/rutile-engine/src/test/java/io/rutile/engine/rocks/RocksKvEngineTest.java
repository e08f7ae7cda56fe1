package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.testing.FirstSeed;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineMetric;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.ReadCounters;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.SstReader;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.rocks.ffi.RocksLibrary;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Options;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Behavior specific to the RocksDB engine: directories, corruption and native lifetimes. */
class RocksKvEngineTest {
  private static final int LARGE_VALUES = 40;
  private static final long LARGE_BYTES = LARGE_VALUES * (64L << 10);

  @TempDir Path tempDir;

  @BeforeAll
  static void loadLibrary() {
    RocksLibrary.load();
  }

  @Test
  void readCountersFollowTheCallingThreadsReads() {
    try (RocksKvEngine engine = open(tempDir.resolve("db"))) {
      fill(engine, 0, 10);
      engine.flush();
      ReadCounters before = engine.readCounters();
      engine.get(Cf.DEFAULT, key(5));
      ReadCounters cold = engine.readCounters().since(before);
      assertThat(cold.blockReads()).isPositive();
      assertThat(cold.blockReadBytes()).isGreaterThan(cold.blockReads());

      try (WriteBatch batch = engine.newWriteBatch()) {
        for (int i = 0; i < 3; i++) {
          batch.delete(Cf.DEFAULT, key(i));
        }
        engine.write(batch, false);
      }
      before = engine.readCounters();
      try (EngineIterator rows = engine.iterator(Cf.DEFAULT, key(0), key(9), ReadOptions.DEFAULT)) {
        rows.seek(key(0));
        rows.next();
      }
      ReadCounters warm = engine.readCounters().since(before);
      assertThat(warm.deletesSkipped()).isEqualTo(3);
      assertThat(warm.keysSkipped()).isEqualTo(4);
      assertThat(warm.blockCacheHits()).isPositive();
      assertThat(warm.blockReads()).isZero();
    }
  }

  @Test
  void optionsCanBeChangedOnline() throws IOException, RocksDBException {
    Path path = tempDir.resolve("db");
    RocksConfig small = RocksConfig.small();
    try (RocksKvEngine engine = open(path)) {
      engine.configure(
          small
              .with(
                  Map.of(
                      "storage.block-cache.capacity", "64MB",
                      "rocksdb.max-open-files", 128,
                      "rocksdb.max-background-jobs", 3,
                      "rocksdb.rate-bytes-per-sec", "5MB",
                      "rocksdb.bytes-per-sync", "2MB",
                      "rocksdb.wal-bytes-per-sync", "1MB",
                      "rocksdb.max-total-wal-size", "300MB",
                      "rocksdb.defaultcf.write-buffer-size", "9MB",
                      "rocksdb.defaultcf.max-write-buffer-number", 3))
              .with(Map.of("rocksdb.defaultcf.max-bytes-for-level-multiplier", 7))
              .with(
                  Map.of(
                      "rocksdb.titan.enabled",
                      true,
                      "rocksdb.lockcf.titan.blob-run-mode",
                      "normal",
                      "rocksdb.lockcf.titan.min-blob-size",
                      4096)));
      assertThat(engine.blockCacheCapacity()).isEqualTo(64 << 20);
      String options = newestOptions(path);
      assertThat(options)
          .contains(
              "max_background_jobs=3",
              "max_open_files=128",
              "wal_bytes_per_sync=1048576",
              "max_total_wal_size=314572800",
              "write_buffer_size=9437184",
              "max_write_buffer_number=3",
              "max_bytes_for_level_multiplier=7.0",
              "min_blob_size=4096",
              "enable_blob_files=true");
      engine.configure(small);
      assertThat(newestOptions(path)).contains("max_background_jobs=2");
    }
  }

  /** RocksDB writes a new OPTIONS file whenever an option changes. */
  private static String newestOptions(Path path) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(path, "OPTIONS-*")) {
      String newest = "";
      for (Path file : files) {
        String name = file.toString();
        newest = name.compareTo(newest) > 0 ? name : newest;
      }
      return Files.readString(Path.of(newest));
    }
  }

  @Test
  void unsyncedWritesSurviveACleanRestart() {
    Path path = tempDir.resolve("db");
    try (RocksKvEngine engine = open(path)) {
      fill(engine, 0, 1000);
    }
    try (RocksKvEngine engine = open(path)) {
      assertThat(engine.get(Cf.DEFAULT, key(999))).isEqualTo(value(999));
    }
  }

  @Test
  void largeValuesCountTowardsTheSizeOfTheirRange() {
    try (RocksKvEngine engine = open(tempDir.resolve("db"))) {
      assertThat(sizeOfFlushedValues(engine)).isBetween(LARGE_BYTES, LARGE_BYTES * 5 / 4);
    }
  }

  @Test
  void blobsCountTowardsTheSizeOfTheirCf() {
    try (RocksKvEngine engine = openWithBlobs(tempDir.resolve("db"))) {
      assertThat(sizeOfFlushedValues(engine)).isBetween(LARGE_BYTES, LARGE_BYTES * 5 / 4);
      assertThat(engine.approximateSize(Cf.DEFAULT, key(LARGE_VALUES), Bytes.EMPTY)).isZero();
    }
  }

  @Test
  void lookupCostIsIndependentOfTheSizeOfADeletedRange() throws Exception {
    int pointDeletes = RocksConfig.small().pointDeletesMax();
    for (int keys : new int[] {100, pointDeletes / 2, 3 * pointDeletes}) {
      Path path = tempDir.resolve("db" + keys);
      try (RocksKvEngine engine = open(path)) {
        fill(engine, 0, keys);
        try (WriteBatch batch = engine.newWriteBatch()) {
          batch.put(Cf.DEFAULT, key(1), value(7));
          batch.deleteRange(Cf.DEFAULT, key(0), key(keys));
          batch.put(Cf.DEFAULT, key(2), value(7));
          engine.write(batch, false);
        }
        assertThat(memtableStepsForLookups(engine, keys))
            .as("steps over %s deleted keys", keys)
            .isLessThan(200);
        assertThat(engine.get(Cf.DEFAULT, key(1))).isNull();
        assertThat(engine.get(Cf.DEFAULT, key(2))).isEqualTo(value(7));
      }
    }
  }

  /** Returns the number of memtable entries that RocksDB skips in three lookups of deleted keys. */
  private long memtableStepsForLookups(RocksKvEngine engine, int keys) throws RocksDBException {
    byte[] key = key(keys / 2);
    try (Options options = new Options().setCreateIfMissing(true);
        RocksDB counterDb = RocksDB.open(options, tempDir.resolve("counts" + keys).toString());
        EngineSnapshot snapshot = engine.snapshot()) {
      // This is the default level, which scans rely on.
      counterDb.setPerfLevel(PerfLevel.ENABLE_COUNT);
      PerfContext counts = counterDb.getPerfContext();
      counts.reset();
      try (PrefixCursor cursor = snapshot.prefixCursor(Cf.DEFAULT)) {
        cursor.seek(key, key.length);
        cursor.seek(key(1), key.length);
      }
      byte[] end = Bytes.next(key);
      try (EngineIterator cursor = snapshot.iterator(Cf.DEFAULT, key, end, ReadOptions.DEFAULT)) {
        assertThat(cursor.seekToFirst()).isFalse();
      }
      return counts.getNextOnMemtableCount();
    }
  }

  @Test
  void aLookupFindsEntriesAfterManyTombstones() {
    try (RocksKvEngine engine = open(tempDir.resolve("db"))) {
      fill(engine, 0, 1000);
      try (WriteBatch batch = engine.newWriteBatch()) {
        for (int i = 0; i < 1000; i++) {
          if (i % 300 != 0) {
            batch.delete(Cf.DEFAULT, key(i));
          }
        }
        engine.write(batch, false);
      }
      int prefix = "key000".length();
      try (EngineSnapshot snapshot = engine.snapshot();
          PrefixCursor cursor = snapshot.prefixCursor(Cf.DEFAULT)) {
        assertThat(cursor.seek(key(1), prefix)).isTrue();
        assertThat(cursor.key()).isEqualTo(key(300));
        assertThat(cursor.next()).isTrue();
        assertThat(cursor.key()).isEqualTo(key(600));
        assertThat(cursor.seek(key(901), key(901).length)).isFalse();
        assertThat(cursor.seek(key(601), 0)).isTrue();
        assertThat(cursor.key()).isEqualTo(key(900));
        assertThat(cursor.next()).isFalse();
      }
    }
  }

  /** Flushes large, incompressible values, and returns the estimated size of their range. */
  private static long sizeOfFlushedValues(RocksKvEngine engine) {
    Random random = new Random(1);
    byte[] value = new byte[64 << 10];
    WriteBatch batch = engine.newWriteBatch();
    for (int i = 0; i < LARGE_VALUES; i++) {
      random.nextBytes(value);
      batch.put(Cf.DEFAULT, key(i), value.clone());
    }
    engine.write(batch, false);
    engine.flush();
    return engine.approximateSize(Cf.DEFAULT, key(0), key(LARGE_VALUES));
  }

  @Test
  void directoryIsLockedWhileOpen() {
    Path path = tempDir.resolve("db");
    try (RocksKvEngine engine = open(path)) {
      assertThat(engine.openHandles()).isZero();
      assertThatThrownBy(() -> open(path))
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.kind()).isEqualTo(EngineException.Kind.LOCKED))
          .hasMessageContaining(path.toString());
    }
  }

  @Test
  void anInterruptedCreationIsCompleted() throws RocksDBException, IOException {
    Path path = tempDir.resolve("db");
    try (Options options = new Options().setCreateIfMissing(true)) {
      RocksDB.open(options, path.toString()).close();
    }
    Files.writeString(path.resolve("RUTILE"), "rutile-engine 1\n");
    try (var files = Files.newDirectoryStream(path, "OPTIONS-*")) {
      for (Path file : files) {
        Files.delete(file);
      }
    }

    try (RocksKvEngine engine = open(path)) {
      assertThat(engine.get(Cf.RAFT, key(1))).isNull();
    }
  }

  @Test
  void rejectsADirectoryOfAnotherProgramOrVersion() throws RocksDBException, IOException {
    Path other = tempDir.resolve("other");
    try (Options options = new Options().setCreateIfMissing(true);
        RocksDB database = RocksDB.open(options, other.toString())) {
      database.put(key(1), value(1));
    }
    assertThatThrownBy(() -> open(other))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining(other.toString())
        .hasMessageContaining("not created by Rutile");
    Files.writeString(other.resolve("RUTILE"), "rutile-engine 1\n");
    assertThatThrownBy(() -> open(other)).hasMessageContaining("column families [default]");

    Path truncated = tempDir.resolve("cut");
    open(truncated).close();
    Files.writeString(truncated.resolve("RUTILE"), "");
    open(truncated).close();
    assertThat(truncated.resolve("RUTILE")).as("after a power cut").hasContent("rutile-engine 1");

    Path newer = tempDir.resolve("newer");
    open(newer).close();
    Files.writeString(newer.resolve("RUTILE"), "rutile-engine 2\n");
    assertThatThrownBy(() -> open(newer))
        .hasMessageContaining("rutile-engine 2")
        .matches(e -> !EngineException.isCorruption(e));
    Files.writeString(newer.resolve("RUTILE"), "rutile-en\0\0");
    assertThatThrownBy(() -> open(newer)).matches(EngineException::isCorruption);
  }

  @Test
  void readingACorruptSstFailsWithItsFileName() throws IOException {
    Path path = tempDir.resolve("db");
    try (RocksKvEngine engine = open(path)) {
      fill(engine, 0, 2000);
      engine.flush();
    }
    Path file = sstFiles(path).getFirst();
    byte[] content = Files.readAllBytes(file);
    for (int offset = 100; offset < content.length - 2000; offset += 500) {
      content[offset] ^= 0x55;
    }
    Files.write(file, content);
    assertThatThrownBy(
            () -> {
              try (RocksKvEngine engine = open(path)) {
                for (int i = 0; i < 2000; i++) {
                  assertThat(engine.get(Cf.DEFAULT, key(i))).isEqualTo(value(i));
                }
              }
            })
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.kind()).isEqualTo(EngineException.Kind.CORRUPTION))
        .hasMessageContaining(file.getFileName().toString());
  }

  @Test
  void missingSstFailsTheOpen() throws IOException {
    Path path = tempDir.resolve("db");
    try (RocksKvEngine engine = open(path)) {
      fill(engine, 0, 100);
      engine.flush();
    }
    Path file = sstFiles(path).getFirst();
    Files.delete(file);
    assertThatThrownBy(() -> open(path))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining(file.getFileName().toString());
  }

  @Test
  void theOnlyBlobFileIsRewrittenOnceMostOfItIsGarbage() {
    Path path = tempDir.resolve("db");
    try (RocksKvEngine engine = openWithBlobs(path)) {
      byte[] large = new byte[64 << 10];
      new SplittableRandom(FirstSeed.get()).nextBytes(large);
      WriteBatch batch = engine.newWriteBatch();
      IntStream.range(0, 40).forEach(i -> batch.put(Cf.DEFAULT, key(i), large));
      engine.write(batch, false);
      engine.flush();
      WriteBatch small = engine.newWriteBatch();
      IntStream.range(10, 40).forEach(i -> small.put(Cf.DEFAULT, key(i), value(i)));
      engine.write(small, false);

      engine.compactRange(Cf.DEFAULT, key(0), key(40), true);

      await().until(() -> blobBytes(path) < 12L * large.length);
      assertThat(engine.get(Cf.DEFAULT, key(9))).isEqualTo(large);
    }
  }

  private static long blobBytes(Path path) throws IOException {
    try (Stream<Path> files = Files.list(path)) {
      return files
          .filter(file -> file.toString().endsWith(".blob"))
          .mapToLong(file -> file.toFile().length())
          .sum();
    }
  }

  @Test
  void largeValuesGoToBlobFiles() throws IOException {
    Path path = tempDir.resolve("db");
    try (RocksKvEngine engine = openWithBlobs(path)) {
      WriteBatch batch = engine.newWriteBatch();
      batch.put(Cf.DEFAULT, key(1), new byte[64 << 10]);
      engine.write(batch, true);
      engine.flush();
      assertThat(engine.get(Cf.DEFAULT, key(1))).hasSize(64 << 10);
    }
    try (DirectoryStream<Path> blobs = Files.newDirectoryStream(path, "*.blob")) {
      assertThat(blobs).hasSize(1);
    }
  }

  @Test
  void nativeObjectsAreCountedAndFreedInAnyOrder() {
    RocksKvEngine engine = open(tempDir.resolve("db"));
    fill(engine, 0, 10);
    Path file = tempDir.resolve("x.sst");
    SstWriter writer = engine.newSstWriter(Cf.DEFAULT, file);
    writer.put(key(1), value(1));
    writer.finish();
    SstReader reader = engine.openSst(file);
    EngineIterator sstIterator = reader.iterator();
    EngineSnapshot snapshot = engine.snapshot();
    EngineIterator cursor =
        snapshot.iterator(Cf.DEFAULT, key(0), key(9), ReadOptions.DEFAULT.withFillCache(false));
    assertThat(engine.openHandles()).isEqualTo(5);
    snapshot.close();
    assertThat(cursor.seekToFirst()).isTrue();
    reader.close();
    assertThatThrownBy(sstIterator::seekToFirst).isInstanceOf(EngineException.class);
    sstIterator.close();
    writer.close();
    assertThat(engine.openHandles()).isEqualTo(1);
    engine.close();
    assertThat(engine.openHandles()).isZero();
    cursor.close();
    assertThat(engine.openHandles()).isZero();
  }

  @Test
  void failedOpenOfAnSstLeaksNothing() {
    try (RocksKvEngine engine = open(tempDir.resolve("db"))) {
      assertThatThrownBy(() -> engine.openSst(tempDir.resolve("none.sst")))
          .isInstanceOf(EngineException.class)
          .hasMessageContaining("none.sst");
      assertThatThrownBy(() -> engine.newSstWriter(Cf.DEFAULT, tempDir.resolve("no/such/dir.sst")))
          .isInstanceOf(EngineException.class);
      assertThat(engine.openHandles()).isZero();
    }
  }

  @Test
  void concurrentCallsFailWithClosedDuringClose() throws InterruptedException {
    RocksKvEngine engine = open(tempDir.resolve("db"));
    fill(engine, 0, 1000);
    AtomicReference<Throwable> unexpected = new AtomicReference<>();
    CountDownLatch started = new CountDownLatch(4);
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      int first = i;
      Thread thread = new Thread(() -> useUntilClosed(engine, first, started, unexpected));
      thread.start();
      threads.add(thread);
    }
    started.await();
    engine.close();
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(unexpected.get()).isNull();
    assertThat(engine.openHandles()).isZero();
  }

  @Test
  void metricsUseTikvsNames() {
    try (RocksKvEngine engine = open(tempDir.resolve("db"))) {
      fill(engine, 0, 100);
      engine.get(Cf.DEFAULT, key(1));
      List<EngineMetric> metrics = engine.statistics().metrics();
      assertThat(metrics)
          .extracting(EngineMetric::name)
          .contains(
              "tikv_engine_size_bytes",
              "tikv_engine_flow_bytes",
              "tikv_engine_get_micro_seconds",
              "tikv_engine_pending_compaction_bytes",
              "tikv_engine_num_files_at_level",
              "tikv_engine_block_cache_size_bytes");
      assertThat(metrics)
          .filteredOn(m -> "keys_written".equals(m.labels().get("type")))
          .singleElement()
          .satisfies(m -> assertThat(m.value()).isEqualTo(100.0));
    }
  }

  private static void useUntilClosed(
      RocksKvEngine engine,
      int first,
      CountDownLatch started,
      AtomicReference<Throwable> unexpected) {
    try {
      for (int i = first; ; i++) {
        try (EngineSnapshot snapshot = engine.snapshot();
            EngineIterator cursor =
                snapshot.iterator(Cf.DEFAULT, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
          for (boolean valid = cursor.seek(key(i % 1000)); valid; valid = cursor.next()) {
            assertThat(cursor.value()).hasSize(100);
            snapshot.get(Cf.DEFAULT, cursor.key());
          }
          assertThat(sumInPlace(snapshot)).isGreaterThan(0);
        }
        fill(engine, i % 1000, i % 1000 + 1);
        if (i == first + 2) {
          started.countDown();
        }
      }
    } catch (EngineException e) {
      if (e.kind() != EngineException.Kind.CLOSED) {
        unexpected.set(e);
      }
    } catch (Throwable e) {
      unexpected.set(e);
    }
  }

  /** Scans in place, releasing the cursor after every 100 entries. */
  private static long sumInPlace(EngineSnapshot snapshot) {
    long sum = 0;
    try (InPlaceCursor cursor =
        snapshot.inPlaceCursor(Cf.DEFAULT, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
      cursor.hold();
      int entries = 0;
      for (boolean valid = cursor.seekToFirst(); valid; valid = cursor.next()) {
        sum += OffHeap.getByte(cursor.valueAddress()) + cursor.valueLength();
        if (++entries % 100 == 0) {
          cursor.release();
          cursor.hold();
        }
      }
      cursor.release();
    }
    return sum;
  }

  @Test
  void inPlaceCursorIsUsableOnlyWhileHeld() {
    try (RocksKvEngine engine = open(tempDir.resolve("db"))) {
      fill(engine, 0, 3);
      InPlaceCursor cursor =
          engine.inPlaceCursor(Cf.DEFAULT, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT);
      assertThatThrownBy(cursor::seekToFirst).isInstanceOf(IllegalStateException.class);
      cursor.hold();
      assertThat(cursor.seek(key(1))).isTrue();
      cursor.release();
      cursor.hold();
      assertThat(cursor.key()).isEqualTo(key(1));
      assertThat(cursor.value()).isEqualTo(value(1));
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.next()).isFalse();
      assertThatThrownBy(cursor::next).isInstanceOf(EngineException.class);
      cursor.close();
      assertThatThrownBy(cursor::hold).isInstanceOf(EngineException.class);
      assertThat(engine.openHandles()).isZero();
    }
  }

  private static RocksKvEngine open(Path path) {
    return RocksKvEngine.open(path, RocksConfig.small());
  }

  private static RocksKvEngine openWithBlobs(Path path) {
    RocksConfig config = RocksConfig.small().with(Map.of("rocksdb.titan.enabled", true));
    return RocksKvEngine.open(path, config);
  }

  private static void fill(RocksKvEngine engine, int from, int to) {
    WriteBatch batch = engine.newWriteBatch();
    for (int i = from; i < to; i++) {
      batch.put(Cf.DEFAULT, key(i), value(i));
    }
    engine.write(batch, false);
  }

  private static byte[] key(int i) {
    return String.format("key%06d", i).getBytes(StandardCharsets.US_ASCII);
  }

  private static byte[] value(int i) {
    byte[] value = new byte[100];
    Arrays.fill(value, (byte) i);
    return value;
  }

  private static List<Path> sstFiles(Path path) throws IOException {
    List<Path> sstFiles = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(path, "*.sst")) {
      files.forEach(sstFiles::add);
    }
    return sstFiles;
  }
}
