package io.rutile.txn.scan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadCounters;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.testing.OpenCursors;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares scans of random histories, some longer than the read-ahead, with a model. */
class DeltaScannerTest {
  private static final int KEYS = 12;
  private static final int LAST_TS = 1200;

  /** A change that a scan returned. A commit ts of 0 means a prewrite. */
  private record ScannedChange(int key, long commitTs, boolean put, int valueLength) {}

  private final List<ScannedChange> prewrites = new ArrayList<>();
  private final List<ScannedChange> commits = new ArrayList<>();

  @Seeds(2)
  void matchesTheModelInMemory(long seed) {
    try (KvEngine engine = new MemoryKvEngine()) {
      compare(engine, new SplittableRandom(seed));
    }
  }

  @Seeds(1)
  void matchesTheModelOnRocksDb(long seed, @TempDir Path directory) {
    try (KvEngine engine = RocksKvEngine.open(directory, RocksConfig.small())) {
      compare(engine, new SplittableRandom(seed));
    }
  }

  @Test
  void skipsFilesWithoutNewVersions(@TempDir Path directory) {
    int rows = 30_000;
    try (KvEngine engine = RocksKvEngine.open(directory, RocksConfig.small())) {
      putFile(engine, rows, 1, 10);
      putFile(engine, rows, 10_000, 30);
      try (EngineSnapshot snapshot = engine.snapshot()) {
        assertThat(changesAfter(snapshot, 9)).isEqualTo(rows + 3);
        long allBlocks = engine.readCounters().blockReads();
        assertThat(changesAfter(snapshot, 9)).isEqualTo(rows + 3);
        allBlocks = engine.readCounters().blockReads() - allBlocks;

        assertThat(changesAfter(snapshot, 10)).isEqualTo(3);
        ReadCounters before = engine.readCounters();
        assertThat(changesAfter(snapshot, 20)).isEqualTo(3);
        assertThat(changesAfter(snapshot, 30)).isZero();
        assertThat(engine.readCounters().since(before).blockReads()).isLessThan(allBlocks / 4);
        assertThat(changesAfter(snapshot, 9)).isEqualTo(rows + 3);
      }
    }
  }

  /** Writes an SST file with one version of every {@code step}th row. */
  private static void putFile(KvEngine engine, int rows, int step, long commitTs) {
    WriteBatch batch = engine.newWriteBatch();
    byte[] record = new Write(WriteType.PUT, commitTs - 1, new byte[100]).encode();
    for (int row = 0; row < rows; row += step) {
      batch.put(Cf.WRITE, KeyCodec.encode(Numbers.longBytes(row), commitTs), record);
    }
    engine.write(batch, false);
    engine.flush();
  }

  private static int changesAfter(EngineSnapshot snapshot, long afterTs) {
    try (DeltaScanner scanner =
        DeltaScanner.allChanges(snapshot, Bytes.EMPTY, Bytes.EMPTY, afterTs)) {
      int changes = 0;
      while (scanner.next() != null) {
        changes++;
      }
      return changes;
    }
  }

  @Test
  void aMissingLongValueIsCorruption() {
    try (KvEngine engine = new MemoryKvEngine()) {
      WriteBatch batch = engine.newWriteBatch();
      batch.put(Cf.WRITE, version(0, 5), new Write(WriteType.PUT, 4, null).encode());
      engine.write(batch, false);
      try (DeltaScanner scanner = DeltaScanner.allChanges(engine, Bytes.EMPTY, Bytes.EMPTY, 0)) {
        Change change = Objects.requireNonNull(scanner.next());
        assertThatThrownBy(() -> scanner.valueLength(change))
            .isInstanceOf(CorruptionException.class);
        assertThatThrownBy(() -> scanner.value(change)).hasMessageContaining("start_ts 4");
      }
    }
  }

  /**
   * The scanner reads the engine directly instead of a snapshot, so deleted records vanish as they
   * would in a compaction.
   */
  @Test
  void resumesAfterTheRestOfALongHistoryWasCollected() {
    int versions = 1000;
    try (KvEngine engine = new MemoryKvEngine()) {
      WriteBatch batch = engine.newWriteBatch();
      for (int ts = 2; ts <= versions; ts++) {
        batch.put(Cf.WRITE, version(0, ts), new Write(WriteType.PUT, 1, new byte[200]).encode());
      }
      batch.put(Cf.WRITE, version(1, 5), new Write(WriteType.DELETE, 4, null).encode());
      engine.write(batch, false);
      DeltaScanner scanner = DeltaScanner.allChanges(engine, Bytes.EMPTY, Bytes.EMPTY, 0);
      assertThat(scanner.next()).isNotNull();
      scanner.releaseCursors();
      WriteBatch collection = engine.newWriteBatch();
      collection.deleteRange(Cf.WRITE, key(0), key(1));
      engine.write(collection, false);

      assertThat(drain(scanner))
          .hasSizeLessThan(versions / 2)
          .doesNotHaveDuplicates()
          .endsWith(new ScannedChange(1, 5, false, 0));
    }
  }

  private void compare(KvEngine engine, SplittableRandom random) {
    for (int key = 0; key < KEYS; key++) {
      writeHistory(engine, random, key);
      if (key == KEYS / 2) {
        engine.flush();
      }
    }
    try (EngineSnapshot snapshot = engine.snapshot()) {
      for (int scan = 0; scan < 30; scan++) {
        int from = random.nextInt(KEYS);
        int to = random.nextInt(from + 1, KEYS + 1);
        long after = scan == 0 ? 0 : random.nextInt(LAST_TS);
        long upTo = random.nextLong(after, LAST_TS + 1);
        List<ScannedChange> expected = new ArrayList<>(prewrites);
        commits.stream().filter(seen -> seen.commitTs() > after).forEach(expected::add);
        expected.removeIf(seen -> seen.key() < from || seen.key() >= to);
        Map<Integer, ScannedChange> latest = new TreeMap<>();
        expected.stream()
            .filter(seen -> seen.commitTs() != 0 && seen.commitTs() <= upTo)
            .forEach(seen -> latest.put(seen.key(), seen));

        assertThat(drain(DeltaScanner.allChanges(snapshot, key(from), key(to), after)))
            .isEqualTo(expected);
        assertThat(drain(DeltaScanner.latestVersions(snapshot, key(from), key(to), after, upTo)))
            .isEqualTo(List.copyOf(latest.values()));
        if (scan % 3 == 0) {
          OpenCursors cursors = new OpenCursors();
          EngineReader counted = cursors.track(EngineReader.class, snapshot);
          Consumer<DeltaScanner> suspend =
              scanner -> {
                scanner.releaseCursors();
                assertThat(cursors.count()).isZero();
              };
          assertThat(drain(DeltaScanner.allChanges(counted, key(from), key(to), after), suspend))
              .isEqualTo(expected);
          DeltaScanner newest =
              DeltaScanner.latestVersions(counted, key(from), key(to), after, upTo);
          assertThat(drain(newest, suspend)).isEqualTo(List.copyOf(latest.values()));
        }
      }
    }
  }

  private void writeHistory(KvEngine engine, SplittableRandom random, int key) {
    WriteBatch batch = engine.newWriteBatch();
    int gap = key % 3 == 0 ? 4 : 400;
    for (long ts = random.nextInt(2, gap); ts <= LAST_TS; ts += random.nextInt(2, gap)) {
      WriteType type = WriteType.values()[random.nextInt(WriteType.values().length)];
      byte[] value = new byte[type == WriteType.PUT ? random.nextInt(600) : 0];
      boolean inline = type == WriteType.PUT && value.length <= Lock.MAX_SHORT_VALUE_BYTES;
      batch.put(
          Cf.WRITE, version(key, ts), new Write(type, ts - 1, inline ? value : null).encode());
      if (type == WriteType.PUT && !inline) {
        batch.put(Cf.DEFAULT, version(key, ts - 1), value);
      }
      if (type.changesValue()) {
        commits.add(new ScannedChange(key, ts, type == WriteType.PUT, value.length));
      }
    }
    if (key % 2 == 0) {
      boolean put = key % 4 == 0;
      LockType type = put ? LockType.PUT : LockType.LOCK;
      batch.put(Cf.LOCK, key(key), Lock.builder(type, key(key), LAST_TS + 1).build().encode());
      if (put) {
        batch.put(Cf.DEFAULT, version(key, LAST_TS + 1), new byte[300]);
        prewrites.add(new ScannedChange(key, 0, true, 300));
      }
    }
    engine.write(batch, false);
  }

  private static List<ScannedChange> drain(DeltaScanner scanner) {
    return drain(scanner, _ -> {});
  }

  private static List<ScannedChange> drain(DeltaScanner scanner, Consumer<DeltaScanner> suspend) {
    try (scanner) {
      List<ScannedChange> seen = new ArrayList<>();
      suspend.accept(scanner);
      for (Change change = scanner.next(); change != null; change = scanner.next()) {
        long commitTs = change instanceof Change.Commit commit ? commit.commitTs() : 0;
        int length = scanner.valueLength(change);
        suspend.accept(scanner);
        assertThat(scanner.value(change)).hasSize(length);
        suspend.accept(scanner);
        seen.add(
            new ScannedChange(KeyCodec.decode(change.key())[0], commitTs, change.isPut(), length));
      }
      return seen;
    }
  }

  private static byte[] key(int number) {
    return KeyCodec.encode(new byte[] {(byte) number});
  }

  private static byte[] version(int number, long ts) {
    return KeyCodec.appendTimestamp(key(number), ts);
  }
}
