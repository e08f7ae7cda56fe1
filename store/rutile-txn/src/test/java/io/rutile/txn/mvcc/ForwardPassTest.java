package io.rutile.txn.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.codec.KeyCodec;
import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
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
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A reader that steps through the keys of a large command finds what one reader per key does. */
class ForwardPassTest {
  private static final int KEYS = 3_000;
  private static final int LAST_TS = 200;

  @Seeds(3)
  void matchesSingleLookups(long seed, @TempDir Path directory) {
    SplittableRandom random = new SplittableRandom(seed);
    try (KvEngine engine = RocksKvEngine.open(directory, RocksConfig.small())) {
      fill(engine, random);
      try (RegionSnapshot snapshot = snapshot(engine)) {
        for (int gapMax : new int[] {1, 2, 40}) {
          ReadStatistics statistics = compare(snapshot, gapMax, random);
          if (gapMax == 1) {
            assertThat(statistics.write().seek).as("neighbors need few seeks").isLessThan(KEYS / 4);
          }
        }
      }
    }
  }

  /** The engine's cursor gives up among the tombstones, in a row that it has only stepped into. */
  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void findsAValueBehindTombstones(boolean flushed, boolean lastRow, @TempDir Path directory) {
    int rows = 50;
    try (KvEngine engine = RocksKvEngine.open(directory, RocksConfig.small());
        WriteBatch batch = engine.newWriteBatch()) {
      for (int row = 0; row < rows; row++) {
        batch.put(Cf.WRITE, version(row, 2), new Write(WriteType.PUT, 1, key(row)).encode());
      }
      int aged = lastRow ? rows - 1 : 40;
      for (long ts = 3; ts < LAST_TS; ts++) {
        batch.delete(Cf.WRITE, version(aged, ts));
      }
      batch.put(
          Cf.WRITE, version(aged, LAST_TS), new Write(WriteType.ROLLBACK, LAST_TS, null).encode());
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

  private static byte[] version(int row, long commitTs) {
    return KeyCodec.appendTimestamp(KeyCodec.dataKey(key(row)), commitTs);
  }

  private static ReadStatistics compare(
      RegionSnapshot snapshot, int gapMax, SplittableRandom random) {
    ReadStatistics statistics = new ReadStatistics();
    try (RegionSnapshot stepping =
            RequestSnapshot.forCommand(snapshot, false, RequestMemory.unlimited());
        MvccReader pass = new MvccReader(stepping, statistics, random.nextBoolean() ? KEYS : 1)) {
      for (int key = 0; key < KEYS; key += 1 + random.nextInt(gapMax)) {
        // Now and then a command goes back to an earlier key.
        byte[] encoded = key(random.nextInt(100) == 0 ? random.nextInt(key + 1) : key);
        long timestamp = random.nextLong(LAST_TS);
        try (MvccReader single = new MvccReader(snapshot, new ReadStatistics())) {
          assertThat(answers(pass, encoded, timestamp))
              .as("key %d", key)
              .isEqualTo(answers(single, encoded, timestamp));
        }
      }
    }
    return statistics;
  }

  private static List<?> answers(MvccReader reader, byte[] key, long timestamp) {
    return Arrays.asList(
        reader.loadLock(key),
        reader.newestWrite(key, TimeStamp.MAX),
        reader.newestChange(key, timestamp, timestamp));
  }

  /** Runs of locked keys, of deleted locks and of keys without versions; a few long histories. */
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
