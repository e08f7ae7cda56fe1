package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.testing.FirstSeed;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.IncompleteReadException;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.staging.StagedEngine;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Scans of one snapshot share iterators, but no scan may see the bounds or position of an earlier
 * one.
 */
class PooledIteratorTest {
  private static final int ROWS = 3_000;
  private static final RocksConfig CONFIG =
      RocksConfig.small()
          .with(
              Map.of(
                  "rocksdb.writecf.block-size",
                  "1KB",
                  "rocksdb.writecf.target-file-size-base",
                  "64KB",
                  "rocksdb.writecf.disable-auto-compactions",
                  true,
                  "rocksdb.point-deletes-max",
                  0));

  @TempDir Path directory;

  @Test
  void scansAgreeWithAModelAcrossLevelsAndTombstones() {
    long seed = FirstSeed.get();
    SplittableRandom random = new SplittableRandom(seed);
    NavigableSet<Integer> model = new TreeSet<>();
    int completedInline = 0;
    try (RocksKvEngine engine = RocksKvEngine.open(directory, CONFIG);
        // This snapshot keeps tombstones alive in the bottom level.
        EngineSnapshot _ = engine.snapshot()) {
      for (int round = 0; round < 8; round++) {
        writeRandomChanges(engine, model, random, round >= 2);
        if (round % 4 == 3) {
          engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, true);
        } else if (random.nextBoolean()) {
          engine.flush();
        }
        try (EngineSnapshot snapshot = engine.snapshot()) {
          int from = 0;
          for (int step = 0; step < 400; step++) {
            from = random.nextBoolean() ? random.nextInt(ROWS) : from + random.nextInt(4);
            Scan scan =
                new Scan(
                    from,
                    from + random.nextInt(1 << random.nextInt(11)),
                    random.nextBoolean(),
                    1 << random.nextInt(11));
            List<Integer> expected = scan.read(model);
            assertThat(scan.read(snapshot)).as("seed %d: %s", seed, scan).isEqualTo(expected);
            List<Integer> inline = cacheOnly(() -> scan.read(snapshot));
            assertThat(inline).as("seed %d: %s", seed, scan).isIn(null, expected);
            completedInline += inline == null ? 0 : 1;
          }
        }
      }
      assertThat(engine.openHandles()).isOne();
    }
    assertThat(completedInline).as("seed %d", seed).isPositive();
  }

  @Test
  void closedCursorCannotAccessReusedIterator() {
    try (RocksKvEngine engine = RocksKvEngine.open(directory, CONFIG)) {
      EngineSnapshot snapshot = engine.snapshot();
      InPlaceCursor first = snapshot.inPlaceCursor(Cf.WRITE, key(1), key(2), ReadOptions.DEFAULT);
      first.close();
      assertThat(engine.openHandles()).as("the snapshot and an idle iterator").isEqualTo(2);
      InPlaceCursor second = snapshot.inPlaceCursor(Cf.WRITE, key(3), key(4), ReadOptions.DEFAULT);
      assertThat(engine.openHandles()).isEqualTo(2);

      first.close();
      assertThatThrownBy(first::hold).isInstanceOf(EngineException.class);
      snapshot.close();
      second.hold();
      assertThat(second.seekToFirst()).isFalse();
      second.close();
      assertThat(engine.openHandles()).isZero();
    }
  }

  @Test
  void snapshotReleasesPooledIteratorsOnceNoLongerShared() {
    RocksKvEngine rocks = RocksKvEngine.open(directory, CONFIG);
    try (StagedEngine engine = new StagedEngine(rocks, 16, 16);
        EngineSnapshot paused = engine.snapshot()) {
      InPlaceCursor running = paused.inPlaceCursor(Cf.WRITE, key(1), key(2), ReadOptions.DEFAULT);
      paused.inPlaceCursor(Cf.DEFAULT, key(1), key(2), ReadOptions.DEFAULT).close();
      paused.versionCursor().close();
      assertThat(rocks.openHandles()).isEqualTo(4);

      engine.maintain();
      running.close();
      assertThat(rocks.openHandles()).as("only the snapshot").isOne();
    }
  }

  private record Scan(int from, int to, boolean forward, int limit) {
    List<Integer> read(NavigableSet<Integer> model) {
      NavigableSet<Integer> rows = model.subSet(from, true, to, false);
      return (forward ? rows : rows.reversed()).stream().limit(limit).toList();
    }

    List<Integer> read(EngineSnapshot snapshot) {
      List<Integer> rows = new ArrayList<>();
      ReadOptions options = ReadOptions.DEFAULT.withEntries(limit);
      try (InPlaceCursor cursor = snapshot.inPlaceCursor(Cf.WRITE, key(from), key(to), options)) {
        cursor.hold();
        boolean valid = forward ? cursor.seekToFirst() : cursor.seekToLast();
        while (valid) {
          rows.add(ByteBuffer.wrap(cursor.key()).getInt());
          valid = rows.size() < limit && (forward ? cursor.next() : cursor.prev());
        }
      }
      return rows;
    }
  }

  private static void writeRandomChanges(
      RocksKvEngine engine, NavigableSet<Integer> model, SplittableRandom random, boolean deletes) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (int i = 0; i < ROWS / 2; i++) {
        int row = random.nextInt(ROWS);
        if (deletes && i % 300 == 0) {
          int end = row + random.nextInt(1, 200);
          batch.deleteRange(Cf.WRITE, key(row), key(end));
          model.subSet(row, end).clear();
        } else if (deletes && i % 5 == 0) {
          batch.delete(Cf.WRITE, key(row));
          model.remove(row);
        } else {
          byte[] value = new byte[150];
          random.nextBytes(value);
          batch.put(Cf.WRITE, key(row), value);
          model.add(row);
        }
      }
      engine.write(batch, false);
    }
  }

  private static @Nullable List<Integer> cacheOnly(Supplier<List<Integer>> read) {
    try {
      return CacheOnlyReads.call(read);
    } catch (IncompleteReadException e) {
      return null;
    }
  }

  /** Returns keys of varying length, some at or just over the limit for pooled iterators. */
  private static byte[] key(int row) {
    int length = row % 7 == 0 ? IteratorBounds.MAX_KEY_BYTES + row % 2 : 12 + row % 5;
    return ByteBuffer.allocate(length).putInt(row).array();
  }
}
