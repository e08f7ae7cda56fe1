package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineMetric;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.ReadCounters;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.rocks.ffi.RowPrefix;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the write CF's Bloom filters, which cover rows rather than versions. */
@EnabledOnOs(
    value = OS.LINUX,
    architectures = {"amd64", "aarch64"})
class RowFilterTest {
  private static final int FILES = 5;
  private static final int ROWS = 10_000;
  private static final RocksConfig UNCOMPACTED =
      RocksConfig.small().with(Map.of("rocksdb.writecf.disable-auto-compactions", true));

  @TempDir Path directory;

  @Test
  void aLookupReadsOneBlockForAPresentRowAndNoneForAnAbsentOne() {
    try (RocksKvEngine engine = RocksKvEngine.open(directory, UNCOMPACTED)) {
      assertThat(RowPrefix.isAvailable()).as("the extractor passed its self-test").isTrue();
      for (int file = 0; file < FILES; file++) {
        try (WriteBatch batch = engine.newWriteBatch()) {
          for (int row = file; row < ROWS; row += FILES) {
            batch.put(Cf.WRITE, version(2L * row, 10), new byte[20]);
          }
          engine.write(batch, false);
        }
        engine.flush();
      }

      assertThat(blocksPerLookup(engine, 0)).isBetween(0.9, 1.1);
      assertThat(blocksPerLookup(engine, 1)).isLessThan(0.1);
    }
  }

  @Test
  void aLookupOfAnAbsentRowDoesNotOpenTheLevelsNextFile() {
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), UNCOMPACTED)) {
      for (int first = 0; first < ROWS; first += ROWS / FILES) {
        Path file = directory.resolve(first + ".sst");
        try (SstWriter writer = engine.newSstWriter(Cf.WRITE, file)) {
          for (int row = first; row < first + ROWS / FILES; row++) {
            writer.put(version(2L * row, 10), Bytes.EMPTY);
          }
          writer.finish();
        }
        engine.ingest(Cf.WRITE, KeyRange.ALL, List.of(file), true);
      }

      assertThat(blocksPerLookup(engine, 0)).isBetween(0.9, 1.1);
      assertThat(blocksPerLookup(engine, 1)).isLessThan(0.1);
    }
  }

  @Test
  void aFilterLargerThanACacheShardIsNotReadWholeByEachLookup() {
    int rows = 600_000;
    int lookups = 1_000;
    RocksConfig config = RocksConfig.defaults(8 << 20);
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), config)) {
      assertThat(RowPrefix.isAvailable()).as("the extractor passed its self-test").isTrue();
      Path file = directory.resolve("rows.sst");
      try (SstWriter writer = engine.newSstWriter(Cf.WRITE, file)) {
        for (int row = 0; row < rows; row++) {
          writer.put(version(2L * row, 10), Bytes.EMPTY);
        }
        writer.finish();
      }
      engine.ingest(Cf.WRITE, KeyRange.ALL, List.of(file), true);

      ReadCounters before = engine.readCounters();
      for (int row = 0; row < rows; row += rows / lookups) {
        try (EngineSnapshot snapshot = engine.snapshot();
            PrefixCursor cursor = snapshot.versionCursor()) {
          assertThat(seek(cursor, version(2L * row + 1, 99))).isFalse();
        }
      }
      assertThat(engine.readCounters().since(before).blockReadBytes() / lookups)
          .isLessThan(8 << 10);
    }
  }

  @Test
  void filteredLookupsAndPlainScansMissNothing() {
    SplittableRandom random = new SplittableRandom(40);
    TreeSet<byte[]> model = new TreeSet<>(Bytes::compare);
    for (int round = 0; round < 4; round++) {
      // Mix in files without a filter, as earlier releases wrote them.
      RocksConfig config =
          UNCOMPACTED.with(Map.of("rocksdb.writecf.bloom-filter-bits-per-key", round % 2 * 10));
      try (RocksKvEngine engine = RocksKvEngine.open(directory, config)) {
        for (int step = 0; step < 3; step++) {
          writeRandomChanges(engine, model, random);
          if (random.nextBoolean()) {
            engine.flush();
          }
          assertMatchesModel(engine, model);
        }
        if (round == 1) {
          engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, true);
          assertMatchesModel(engine, model);
        }
      }
    }
  }

  private static void writeRandomChanges(
      RocksKvEngine engine, TreeSet<byte[]> model, SplittableRandom random) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      // RawKV may put keys shorter than a timestamp into this column family.
      byte[] shortKey = {(byte) random.nextInt(3)};
      batch.put(Cf.WRITE, shortKey, Bytes.EMPTY);
      model.add(shortKey);
      for (int i = 0; i < 200; i++) {
        byte[] key = version(random.nextInt(300), random.nextInt(4));
        if (random.nextInt(3) == 0) {
          batch.delete(Cf.WRITE, key);
          model.remove(key);
        } else {
          batch.put(Cf.WRITE, key, Bytes.EMPTY);
          model.add(key);
        }
      }
      engine.write(batch, false);
    }
  }

  private static void assertMatchesModel(RocksKvEngine engine, TreeSet<byte[]> model) {
    try (EngineSnapshot snapshot = engine.snapshot();
        PrefixCursor versions = snapshot.versionCursor();
        EngineIterator scan =
            snapshot.iterator(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
      for (byte[] key : model) {
        assertThat(snapshot.get(Cf.WRITE, key)).isNotNull();
      }
      for (int row = 0; row < 300; row++) {
        byte[] from = version(row, 2);
        seek(versions, from);
        for (byte[] key : model.subSet(from, true, version(row, 0), true)) {
          assertThat(versions.key()).isEqualTo(key);
          versions.next();
        }
        assertThat(scan.seek(from) ? scan.key() : null).isEqualTo(model.ceiling(from));
      }
    }
  }

  private static double blocksPerLookup(RocksKvEngine engine, int offset) {
    double before = dataBlockReads(engine);
    for (int row = 0; row < ROWS; row++) {
      try (EngineSnapshot snapshot = engine.snapshot();
          PrefixCursor cursor = snapshot.versionCursor()) {
        assertThat(seek(cursor, version(2L * row + offset, 99))).isEqualTo(offset == 0);
      }
    }
    return (dataBlockReads(engine) - before) / ROWS;
  }

  private static double dataBlockReads(RocksKvEngine engine) {
    return engine.statistics().metrics().stream()
        .filter(metric ->
            metric.labels().containsValue("block_cache_data_hit")
                || metric.labels().containsValue("block_cache_data_miss"))
        .mapToDouble(EngineMetric::value)
        .sum();
  }

  private static boolean seek(PrefixCursor cursor, byte[] version) {
    return cursor.seek(version, version.length - KeyCodec.TIMESTAMP_LENGTH);
  }

  private static byte[] version(long row, long timestamp) {
    return KeyCodec.appendTimestamp(KeyCodec.encode(Numbers.longBytes(row)), timestamp);
  }
}
