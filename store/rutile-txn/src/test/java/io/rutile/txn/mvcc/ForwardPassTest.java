package io.rutile.txn.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.engine.staging.StagedEngine;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.request.RequestMemory;
import io.rutile.txn.request.RequestSnapshot;
import io.rutile.txn.testing.SingleEngineKv;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that one reader that steps through the keys of a large command returns the same results as
 * a separate reader per key.
 */
class ForwardPassTest {
  private static final int KEYS = 3_000;
  private static final int LAST_TS = 200;

  @Seeds(3)
  void matchesSingleLookups(long seed, @TempDir Path directory) {
    SplittableRandom random = new SplittableRandom(seed);
    try (KvEngine engine = RocksKvEngine.open(directory, RocksConfig.small())) {
      fill(engine, random);
      try (RegionSnapshot snapshot = snapshot(engine)) {
        for (int maxGap : new int[] {1, 2, 40}) {
          ReadStatistics statistics = compare(snapshot, maxGap, random);
          if (maxGap == 1) {
            assertThat(statistics.write().seek).as("neighbors need few seeks").isLessThan(KEYS / 4);
          }
        }
      }
    }
  }

  /**
   * The engine's cursor hits its tombstone limit inside a row that it reached by stepping rather
   * than seeking.
   */
  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void findsAValueBehindTombstones(boolean flushed, boolean lastRow, @TempDir Path directory) {
    int rows = 50;
    try (KvEngine engine = RocksKvEngine.open(directory, RocksConfig.small());
        WriteBatch batch = engine.newWriteBatch()) {
      for (int row = 0; row < rows; row++) {
        batch.put(Cf.WRITE, version(row, 2), new Write(WriteType.PUT, 1, key(row)).encode());
      }
      int tombstonedRow = lastRow ? rows - 1 : 40;
      for (long ts = 3; ts < LAST_TS; ts++) {
        batch.delete(Cf.WRITE, version(tombstonedRow, ts));
      }
      batch.put(
          Cf.WRITE,
          version(tombstonedRow, LAST_TS),
          new Write(WriteType.ROLLBACK, LAST_TS, null).encode());
      engine.write(batch, false);
      if (flushed) {
        engine.flush();
      }

      ReadStatistics statistics = new ReadStatistics();
      try (RegionSnapshot snapshot = snapshot(engine);
          PointGetter gets = PointGetter.ascending(snapshot, ReadSpec.at(LAST_TS), statistics);
          MvccReader changes = new MvccReader(snapshot, statistics, rows);
          MvccReader older = new MvccReader(snapshot, statistics, rows);
          MvccReader commits = new MvccReader(snapshot, statistics, rows)) {
        for (int row = 0; row < rows; row++) {
          Write put = new Write(WriteType.PUT, 1, key(row));
          assertThat(gets.get(key(row))).as("row %d", row).isNotNull();
          assertThat(changes.newestChange(key(row), LAST_TS, LAST_TS))
              .isEqualTo(new VersionedWrite(2, put));
          assertThat(older.newestWrite(key(row), LAST_TS)).isNotNull();
          assertThat(older.newestWrite(key(row), 2)).isEqualTo(new VersionedWrite(2, put));
          assertThat(commits.commitRecord(key(row), 1)).isEqualTo(new CommitRecord.Single(2, put));
        }
      }
    }
  }

  /** API V1 lets raw keys into the write CF, and those have no timestamp. */
  @Test
  void stepsOverAShortRawKey(@TempDir Path directory) {
    int rows = 20;
    try (KvEngine engine = RocksKvEngine.open(directory, RocksConfig.small());
        WriteBatch batch = engine.newWriteBatch()) {
      for (int row = 0; row < rows; row++) {
        batch.put(Cf.WRITE, version(row, 2), new Write(WriteType.PUT, 1, key(row)).encode());
      }
      batch.put(Cf.WRITE, KeyCodec.dataKey(new byte[] {'y'}), new byte[] {1});
      engine.write(batch, false);

      try (RegionSnapshot snapshot = snapshot(engine);
          PointGetter gets =
              PointGetter.ascending(snapshot, ReadSpec.at(LAST_TS), new ReadStatistics())) {
        for (int row = 0; row < rows; row++) {
          assertThat(gets.get(key(row))).isNotNull();
        }
        assertThat(gets.get(KeyCodec.encode(new byte[] {'z'}))).isNull();
      }
    }
  }

  /** A cursor can stop early anywhere in a row, among tombstones or beneath staged records. */
  @Seeds(3)
  void matchesTheModelForRowsWithTombstones(long seed, @TempDir Path directory) {
    SplittableRandom random = new SplittableRandom(seed);
    List<TreeMap<Long, WriteType>> model = new ArrayList<>();
    try (KvEngine engine =
        new StagedEngine(RocksKvEngine.open(directory, RocksConfig.small()), 4096, 4096)) {
      for (int row = 0; row < 300; row++) {
        model.add(new TreeMap<>());
        try (WriteBatch batch = engine.newWriteBatch()) {
          for (long ts = random.nextInt(3) == 0 ? 2 : LAST_TS; ts < LAST_TS; ts++) {
            batch.delete(Cf.WRITE, version(row, ts));
          }
          engine.write(batch, false);
        }
      }
      addVersions(engine, model, random);
      engine.sync(); // Drains the staged records, so that only the later versions are staged.
      addVersions(engine, model, random);

      try (RegionSnapshot snapshot = snapshot(engine)) {
        for (int pass = 0; pass < 20; pass++) {
          compareWithModel(snapshot, model, random);
        }
      }
    }
  }

  private static void addVersions(
      KvEngine engine, List<TreeMap<Long, WriteType>> model, SplittableRandom random) {
    for (int i = 0; i < 2 * model.size(); i++) {
      int row = random.nextInt(model.size());
      long commitTs = random.nextLong(2, LAST_TS);
      WriteType type = WriteType.values()[random.nextInt(WriteType.values().length)];
      byte[] value = type == WriteType.PUT ? key(row) : null;
      model.get(row).put(commitTs, type);
      try (WriteBatch batch = engine.newWriteBatch()) {
        batch.put(Cf.WRITE, version(row, commitTs), new Write(type, commitTs - 1, value).encode());
        engine.write(batch, false);
      }
    }
  }

  private static void compareWithModel(
      RegionSnapshot snapshot, List<TreeMap<Long, WriteType>> model, SplittableRandom random) {
    long readTs = random.nextLong(2, LAST_TS);
    ReadStatistics statistics = new ReadStatistics();
    try (PointGetter gets = PointGetter.ascending(snapshot, ReadSpec.at(readTs), statistics);
        MvccReader reader = new MvccReader(snapshot, statistics, model.size())) {
      for (int row = 0; row < model.size(); row += random.nextInt(3)) {
        TreeMap<Long, WriteType> versions = model.get(row);
        long changeTs =
            versions.headMap(readTs, true).descendingKeySet().stream()
                .filter(
                    ts -> versions.get(ts) == WriteType.PUT || versions.get(ts) == WriteType.DELETE)
                .findFirst()
                .orElse(0L);
        KvRow actual = gets.get(key(row));
        assertThat(actual == null ? 0 : actual.commitTs())
            .as("row %d", row)
            .isEqualTo(versions.get(changeTs) == WriteType.PUT ? changeTs : 0);
        assertThat(reader.newestWrite(key(row), LAST_TS) == null).isEqualTo(versions.isEmpty());
        VersionedWrite change = reader.newestChange(key(row), readTs, readTs);
        assertThat(change == null ? 0 : change.commitTs()).as("row %d", row).isEqualTo(changeTs);
      }
    }
  }

  private static byte[] version(int row, long commitTs) {
    return KeyCodec.appendTimestamp(KeyCodec.dataKey(key(row)), commitTs);
  }

  private static ReadStatistics compare(
      RegionSnapshot snapshot, int maxGap, SplittableRandom random) {
    ReadStatistics statistics = new ReadStatistics();
    try (RegionSnapshot stepping =
            RequestSnapshot.forCommand(snapshot, false, RequestMemory.unlimited());
        MvccReader forwardReader =
            new MvccReader(stepping, statistics, random.nextBoolean() ? KEYS : 1)) {
      for (int key = 0; key < KEYS; key += 1 + random.nextInt(maxGap)) {
        // Occasionally a command goes back to an earlier key.
        byte[] encoded = key(random.nextInt(100) == 0 ? random.nextInt(key + 1) : key);
        long timestamp = random.nextLong(LAST_TS);
        try (MvccReader single = new MvccReader(snapshot, new ReadStatistics())) {
          assertThat(lookups(forwardReader, encoded, timestamp))
              .as("key %d", key)
              .isEqualTo(lookups(single, encoded, timestamp));
        }
      }
    }
    return statistics;
  }

  private static List<?> lookups(MvccReader reader, byte[] key, long timestamp) {
    return Arrays.asList(
        reader.loadLock(key),
        reader.newestWrite(key, TimeStamp.MAX),
        reader.newestChange(key, timestamp, timestamp));
  }

  /**
   * Writes runs of locked keys, of deleted locks and of keys without versions, and a few keys with
   * many versions.
   */
  private static void fill(KvEngine engine, SplittableRandom random) {
    for (int key = 0; key < KEYS; key++) {
      try (WriteBatch batch = engine.newWriteBatch()) {
        byte[] dataKey = KeyCodec.dataKey(key(key));
        batch.put(Cf.LOCK, dataKey, Lock.builder(LockType.PUT, dataKey, key + 1).build().encode());
        if (key / 100 % 3 == 0 || random.nextInt(50) == 0) {
          batch.delete(Cf.LOCK, dataKey);
        }
        int versions = key / 70 % 4 == 0 ? 0 : random.nextInt(key % 97 == 0 ? 30 : 4);
        for (int i = 0; i < versions; i++) {
          long commitTs = random.nextLong(2, LAST_TS);
          WriteType type = WriteType.values()[random.nextInt(WriteType.values().length)];
          batch.put(
              Cf.WRITE,
              KeyCodec.appendTimestamp(dataKey, commitTs),
              new Write(type, commitTs - 1, null).encode());
        }
        engine.write(batch, false);
      }
      if (key == KEYS / 2) {
        engine.flush();
      }
    }
  }

  private static RegionSnapshot snapshot(KvEngine engine) {
    return new SingleEngineKv(engine)
        .snapshot(RegionContext.of(Context.getDefaultInstance()), ReadGuard.LEADER)
        .toCompletableFuture()
        .join();
  }

  private static byte[] key(int number) {
    return KeyCodec.encode(Numbers.longBytes(number));
  }
}
