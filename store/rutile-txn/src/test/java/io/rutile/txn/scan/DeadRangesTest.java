package io.rutile.txn.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DeadRanges;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.ForwardingReader;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.index.IndexOptions;
import io.rutile.engine.index.IndexedEngine;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.testing.EngineRegionSnapshot;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DeadRangesTest {
  private static final int ROWS = 400;

  @TempDir Path directory;

  /** Runs inside a write, both before and after the write becomes visible. */
  private Runnable duringWrite = () -> {};

  private final KvEngine engine =
      IndexedEngine.wrap(
          new ForwardingEngine(new MemoryKvEngine()) {
            @Override
            public void write(WriteBatch batch, boolean sync) {
              duringWrite.run();
              super.write(batch, sync);
              duringWrite.run();
            }
          },
          IndexOptions.defaults(0));

  private final List<EngineSnapshot> snapshots = new ArrayList<>();
  private long now = 1;
  private long savedSteps;

  @Test
  void forwardScanCostDoesNotGrowWithDeletedRows() {
    long maxOperations = 0;
    write(0, WriteType.PUT);
    for (int head = 0; head < 3000; head++) {
      ReadStatistics statistics = new ReadStatistics();
      try (EngineSnapshot snapshot = engine.snapshot()) {
        assertThat(scan(region(snapshot, Bytes.EMPTY), key(0), now, statistics))
            .containsExactly(head);
      }
      maxOperations = Math.max(maxOperations, statistics.write().totalOperations());
      write(head, WriteType.DELETE);
      write(head + 1, WriteType.PUT);
    }
    assertThat(maxOperations).isLessThan(200);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 10})
  void reverseScanCostDoesNotGrowWithDeletedRows(int rewrites) {
    long maxOperations = 0;
    write(0, WriteType.PUT);
    for (int top = 1; top < 600; top++) {
      for (int i = 0; i < rewrites; i++) {
        write(top, WriteType.PUT);
        write(top, WriteType.DELETE);
      }
      ReadStatistics statistics = new ReadStatistics();
      try (EngineSnapshot snapshot = engine.snapshot()) {
        EngineReader region = region(snapshot, Bytes.EMPTY);
        assertThat(scan(region, Bytes.EMPTY, now, statistics, true)).containsExactly(0);
      }
      maxOperations = Math.max(maxOperations, statistics.write().totalOperations());
    }
    assertThat(maxOperations).isLessThan(100L * 2 * rewrites);
  }

  @Test
  void anIngestRevivesRowsInAKnownRange() {
    for (int row = 0; row < 100; row++) {
      write(row, WriteType.DELETE);
    }
    assertThat(scanNow()).isEmpty();
    assertThat(scanNow()).isEmpty();
    try (EngineSnapshot snapshot = engine.snapshot()) {
      assertThat(snapshot.deadRanges().rangeContaining(key(50))).isNotNull();
    }

    Path file = directory.resolve("rows.sst");
    try (SstWriter writer = engine.newSstWriter(Cf.WRITE, file)) {
      writer.put(version(50, ++now), record(WriteType.PUT));
      writer.finish();
    }
    engine.ingest(Cf.WRITE, KeyRange.withPrefix(new byte[] {1}), List.of(), false);
    try (EngineSnapshot snapshot = engine.snapshot()) {
      assertThat(snapshot.deadRanges().rangeContaining(key(50)))
          .as("after an ingest elsewhere")
          .isNotNull();
    }
    engine.ingest(Cf.WRITE, KeyRange.withPrefix(KeyCodec.dataKey(key(50))), List.of(file), false);

    assertThat(scanNow()).containsExactly(50);
  }

  /** TiKV also writes the last-change hint "no earlier change" in a record above a Delete. */
  @Test
  void lastChangeHintDoesNotHideARowFromOlderReaders() {
    write(50, WriteType.PUT);
    for (int row = 0; row < 100; row++) {
      if (row != 50) {
        write(row, WriteType.DELETE);
      }
    }
    long beforeDelete = now;
    write(50, WriteType.DELETE);
    write(50, WriteType.ROLLBACK);
    try (WriteBatch batch = engine.newWriteBatch()) {
      byte[] hint = {'l', 0, 0, 0, 0, 0, 0, 0, 0, 1};
      batch.put(Cf.WRITE, version(50, ++now), Bytes.concat(record(WriteType.LOCK), hint));
      engine.write(batch, false);
    }
    assertThat(scanNow()).isEmpty();
    assertThat(scanNow()).isEmpty();
    try (EngineSnapshot snapshot = engine.snapshot()) {
      assertThat(
              scan(region(snapshot, Bytes.EMPTY), Bytes.EMPTY, beforeDelete, new ReadStatistics()))
          .containsExactly(50);
    }
  }

  @Seeds(3)
  void skippingNeverChangesAScan(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int row = 0; row < ROWS; row++) {
      write(row, WriteType.PUT);
      write(row, WriteType.DELETE);
    }
    duringWrite = () -> compareScans(random);
    for (int step = 0; step < 100; step++) {
      int row = random.nextInt(ROWS);
      write(row, random.nextInt(4) == 0 ? WriteType.ROLLBACK : WriteType.PUT);
      compareScans(random);
      if (random.nextInt(20) > 0) {
        write(row, WriteType.DELETE);
      }
    }
    assertThat(savedSteps).isPositive();
  }

  /** Scans old and new snapshots, of regions that start anywhere, at old and new timestamps. */
  private void compareScans(SplittableRandom random) {
    snapshots.add(engine.snapshot());
    if (snapshots.size() > 6) {
      snapshots.removeFirst().close();
    }
    for (int scans = random.nextInt(3); scans > 0; scans--) {
      EngineSnapshot snapshot =
          random.nextBoolean()
              ? snapshots.getLast()
              : snapshots.get(random.nextInt(snapshots.size()));
      EngineReader region =
          region(snapshot, random.nextInt(4) == 0 ? key(random.nextInt(ROWS)) : Bytes.EMPTY);
      EngineReader plain =
          new ForwardingReader(region) {
            @Override
            public DeadRanges deadRanges() {
              return DeadRanges.NONE;
            }
          };
      byte[] from = random.nextBoolean() ? key(random.nextInt(ROWS)) : Bytes.EMPTY;
      long readTs = random.nextBoolean() ? now : now - random.nextInt(20);
      ReadStatistics skipping = new ReadStatistics();
      ReadStatistics walking = new ReadStatistics();
      boolean reverse = random.nextBoolean();
      assertThat(scan(region, from, readTs, skipping, reverse))
          .isEqualTo(scan(plain, from, readTs, walking, reverse));
      savedSteps += walking.write().steps() - skipping.write().steps();
    }
  }

  private List<Integer> scanNow() {
    try (EngineSnapshot snapshot = engine.snapshot()) {
      return scan(region(snapshot, Bytes.EMPTY), Bytes.EMPTY, now, new ReadStatistics());
    }
  }

  private static List<Integer> scan(
      EngineReader region, byte[] from, long readTs, ReadStatistics statistics) {
    return scan(region, from, readTs, statistics, false);
  }

  private static List<Integer> scan(
      EngineReader region, byte[] from, long readTs, ReadStatistics statistics, boolean reverse) {
    ReadSpec spec = ReadSpec.at(readTs);
    List<Integer> found = new ArrayList<>();
    ScanRange range = new ScanRange(from, Bytes.EMPTY, true);
    try (MvccScanner rows =
        reverse
            ? MvccScanner.backward(region, spec, range, statistics)
            : MvccScanner.forward(region, spec, range, statistics)) {
      rows.hold();
      while (rows.next()) {
        byte[] key = KeyCodec.decode(OffHeap.toArray(rows.keyAddress(), rows.keyLength()));
        found.add((int) ByteBuffer.wrap(key).getLong());
      }
      rows.release();
    }
    return found;
  }

  private static EngineReader region(EngineSnapshot snapshot, byte[] start) {
    return new EngineRegionSnapshot(
        snapshot, 1, start, Bytes.EMPTY, 1, 1, true, 0, (cf, key, row) -> {});
  }

  private void write(int row, WriteType type) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.WRITE, version(row, ++now), record(type));
      engine.write(batch, false);
    }
  }

  private byte[] record(WriteType type) {
    return new Write(type, now - 1, type == WriteType.PUT ? new byte[1] : null).encode();
  }

  private static byte[] version(int row, long commitTs) {
    return KeyCodec.dataKey(KeyCodec.appendTimestamp(key(row), commitTs));
  }

  private static byte[] key(int row) {
    return KeyCodec.encode(Numbers.longBytes(row));
  }
}
