package io.rutile.engine.rocks.scan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.Numbers;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.LookAheadBatch;
import io.rutile.engine.api.ReadCounters;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A block scan must return what RocksDB's iterator returns, or fall back before it diverges. */
class MergingIteratorTest {
  private static final int STEPS = 150;
  private static final int MAX_HISTORIES = 20;

  @TempDir Path directory;

  private int completeScans;
  private int skippedEntries;
  private int shortScanBlockSteps;

  @Seeds(4)
  void agreesWithTheIterator(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    boolean deletes = random.nextBoolean();
    // Some histories fall back to the iterator almost throughout, and so prove little.
    int history = 0;
    while (completeScans <= 5 || skippedEntries <= 100 || shortScanBlockSteps <= 100) {
      assertThat(history)
          .as(
              "histories for %d whole scans, %d skipped entries and %d short-scan steps",
              completeScans, skippedEntries, shortScanBlockSteps)
          .isLessThan(MAX_HISTORIES);
      runHistory(history++, random, deletes);
    }
  }

  private void runHistory(int history, SplittableRandom random, boolean deletes) {
    Path path = directory.resolve("db" + history);
    try (RocksKvEngine engine = RocksKvEngine.open(path, RocksConfig.small())) {
      List<EngineSnapshot> snapshots = new ArrayList<>();
      for (int step = 0; step < STEPS; step++) {
        String context = "history " + history + " step " + step;
        switch (random.nextInt(24)) {
          case 0 -> engine.flush();
          case 1 -> engine.compactRange(Cf.WRITE, key(random), key(random), random.nextBoolean());
          case 2 -> engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, true);
          case 3 -> snapshots.add(engine.snapshot());
          case 4 -> {
            if (!snapshots.isEmpty()) {
              snapshots.remove(random.nextInt(snapshots.size())).close();
            }
          }
          case 5 -> ingest(engine, random, history * STEPS + step);
          case 6, 7, 8, 9, 10, 11 -> write(engine, random, deletes);
          case 12 -> {
            if (!snapshots.isEmpty()) {
              compare(context, snapshots.get(random.nextInt(snapshots.size())), random);
            }
          }
          default -> {
            try (EngineSnapshot snapshot = engine.snapshot()) {
              compare(context, snapshot, random);
            }
          }
        }
      }
    }
  }

  /** Small files whose ranges touch reach the lower levels without being rewritten. */
  @Seeds(4)
  void agreesWithTheIteratorOnAdjacentFiles(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<byte[]> keys = Stream.generate(() -> key(random)).limit(40).sorted(Bytes.ORDER).toList();
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small())) {
      int last = keys.size() - 1;
      for (int step = 0; step < 40; step++) {
        int first = Math.max(0, last - random.nextInt(5));
        WriteBatch batch = engine.newWriteBatch();
        keys.subList(first, last + 1).forEach(key -> batch.put(Cf.WRITE, key, value(random)));
        if (random.nextInt(4) == 0) {
          batch.delete(Cf.WRITE, keys.get(random.nextInt(first, last + 1)));
        }
        engine.write(batch, false);
        engine.flush();
        last = first == 0 ? keys.size() - 1 : first;
        try (EngineSnapshot snapshot = engine.snapshot()) {
          for (int scan = 0; scan < 10; scan++) {
            compare("step " + step, snapshot, random);
          }
        }
      }
    }
    assertThat(completeScans).isPositive();
  }

  /** RocksDB moves L0 files into one level unchanged if each ends where an older one begins. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aKeyInTwoFilesOfOneLevelIsReadFromTheNewer(boolean deleted) {
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small())) {
      for (byte first : new byte[] {6, 4, 2, 0}) {
        WriteBatch batch = engine.newWriteBatch();
        for (byte key = first; key <= first + 2; key++) {
          batch.put(Cf.WRITE, new byte[] {key}, new byte[] {first});
        }
        if (deleted) {
          batch.delete(Cf.WRITE, new byte[] {(byte) (first + 2)});
        }
        engine.write(batch, false);
        engine.flush();
      }
      await().until(() -> engine.basicStatistics().level0Files() == 0);

      assertThat(usesBlockReader(engine)).isTrue();
      try (EngineSnapshot snapshot = engine.snapshot()) {
        for (byte from = 0; from < 9; from++) {
          for (byte to = 9; to > from; to--) {
            compareShortScan(from + ".." + to, snapshot, new byte[] {from}, new byte[] {to}, 20);
          }
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"256, false", "1000, false", "256, true", "1000, true"})
  void aScanDoesNotVisitTombstonesBeyondItsRows(int rows, boolean flushed) {
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small())) {
      writeSmall(engine, IntStream.range(0, 2000));
      engine.flush();
      WriteBatch deletes = engine.newWriteBatch();
      IntStream.range(2000, 12_000)
          .forEach(key -> deletes.delete(Cf.WRITE, Numbers.longBytes(key)));
      deletes.put(
          Cf.WRITE, new byte[] {0}, new byte[1]); // This key makes the file span the scan's range.
      engine.write(deletes, false);
      if (flushed) {
        engine.flush();
      }
      ReadCounters before = engine.readCounters();

      assertLongScanReads(engine, rows, () -> {});

      assertThat(engine.readCounters().since(before).deletesSkipped()).isLessThan(3L * rows);
    }
  }

  @Test
  void seeksDoNotMakeAScanVisitMoreTombstones() {
    int rows = 6000;
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small())) {
      writeSmall(engine, IntStream.range(0, rows));
      engine.flush();
      WriteBatch deletes = engine.newWriteBatch();
      IntStream.range(rows, 3 * rows)
          .forEach(key -> deletes.delete(Cf.WRITE, Numbers.longBytes(key)));
      engine.write(deletes, false);
      ReadCounters before = engine.readCounters();

      try (EngineSnapshot snapshot = engine.snapshot();
          InPlaceCursor cursor =
              snapshot.inPlaceCursor(Cf.WRITE, new byte[] {0}, Bytes.EMPTY, ReadOptions.DEFAULT)) {
        cursor.hold();
        for (int row = 0; row < rows; row++) {
          assertThat(row % 600 == 0 ? cursor.seek(Numbers.longBytes(row)) : cursor.next()).isTrue();
        }
        cursor.release();
      }

      assertThat(engine.readCounters().since(before).deletesSkipped()).isLessThan(rows);
    }
  }

  /** Rows below {@code flushed} and the last one are in a file, and the others in the memtable. */
  @ParameterizedTest
  @CsvSource({"0, false", "0, true", "5, true", "1000, true"})
  void rowsAfterALongRunOfNewerEntriesAreNotLost(int flushed, boolean hasFile) {
    int rows = 2000;
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small())) {
      writeSmall(engine, IntStream.concat(IntStream.range(0, flushed), IntStream.of(rows - 1)));
      if (hasFile) {
        engine.flush();
      }
      writeSmall(engine, IntStream.range(flushed, rows - 1));
      WriteBatch newer = engine.newWriteBatch();
      for (int i = 0; i < 600; i++) {
        newer.put(Cf.WRITE, Bytes.concat(Numbers.longBytes(10), Numbers.longBytes(i)), new byte[1]);
      }

      assertLongScanReads(engine, rows, () -> engine.write(newer, false));
    }
  }

  private static void assertLongScanReads(RocksKvEngine engine, int rows, Runnable afterSnapshot) {
    ReadOptions options = ReadOptions.DEFAULT.withEntries(rows);
    try (EngineSnapshot snapshot = engine.snapshot();
        InPlaceCursor cursor =
            snapshot.inPlaceCursor(Cf.WRITE, Numbers.longBytes(0), Bytes.EMPTY, options)) {
      afterSnapshot.run();
      cursor.hold();
      for (int row = 0; row < rows; row++) {
        assertThat(row == 0 ? cursor.seekToFirst() : cursor.next()).isTrue();
        assertThat(cursor.key()).isEqualTo(Numbers.longBytes(row));
      }
      cursor.release();
    }
  }

  @Test
  void lookAheadShrinksWhenItIsNotConsumed() {
    int entries = 5000;
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small())) {
      writeSmall(engine, IntStream.range(0, entries));
      engine.flush();
      int lookedAhead = 0;
      try (EngineSnapshot snapshot = engine.snapshot();
          LookAheadBatch ahead = new LookAheadBatch();
          MergingIterator merged = scanBlocks(snapshot, new byte[] {0}, Bytes.EMPTY)) {
        while (merged.next()) {
          lookedAhead += merged.lookAhead(ahead, LookAheadBatch.MAX_ENTRIES);
        }
      }
      assertThat(lookedAhead).isBetween(1, 2 * entries);
    }
  }

  /** A block holds more of these entries than one look-ahead batch. */
  @Test
  void smallEntriesWithFewNewerOnesBetweenThemAreAllRead() {
    int entries = 50_000;
    SplittableRandom random = new SplittableRandom(1);
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small())) {
      writeSmall(engine, IntStream.range(0, entries));
      engine.flush();
      writeSmall(engine, random.ints(entries / 1000, 0, entries));
      int read = 0;
      try (EngineSnapshot snapshot = engine.snapshot();
          LookAheadBatch ahead = new LookAheadBatch();
          MergingIterator merged = scanBlocks(snapshot, new byte[] {0}, Bytes.EMPTY)) {
        while (merged.next()) {
          int lookedAhead = merged.lookAhead(ahead, entries);
          if (lookedAhead > 0) {
            merged.skip(ahead, lookedAhead);
          }
          read += 1 + lookedAhead;
        }
      }
      assertThat(read).isEqualTo(entries);
    }
  }

  private static @Nullable MergingIterator scanBlocks(
      EngineSnapshot snapshot, byte[] lower, byte[] upper) {
    return scanBlocks(snapshot, lower, upper, Integer.MAX_VALUE);
  }

  private static @Nullable MergingIterator scanBlocks(
      EngineSnapshot snapshot, byte[] lower, byte[] upper, int maxSkipped) {
    try (InPlaceCursor cursor =
        snapshot.inPlaceCursor(Cf.WRITE, lower, upper, ReadOptions.DEFAULT)) {
      return ((NativeCursor) cursor).scanBlocks(lower, maxSkipped);
    }
  }

  private static void writeSmall(RocksKvEngine engine, IntStream keys) {
    WriteBatch batch = engine.newWriteBatch();
    keys.forEach(key -> batch.put(Cf.WRITE, Numbers.longBytes(key), new byte[10]));
    engine.write(batch, false);
  }

  private static void write(RocksKvEngine engine, SplittableRandom random, boolean deletes) {
    WriteBatch batch = engine.newWriteBatch();
    int count = random.nextInt(1, 200);
    for (int i = 0; i < count; i++) {
      if (deletes && random.nextInt(60) == 0) {
        batch.delete(Cf.WRITE, key(random));
      } else if (deletes && random.nextInt(4000) == 0) {
        batch.deleteRange(Cf.WRITE, new byte[] {0, 0, 0, (byte) random.nextInt()}, new byte[] {1});
      } else {
        batch.put(Cf.WRITE, key(random), value(random));
      }
    }
    engine.write(batch, false);
  }

  private void ingest(RocksKvEngine engine, SplittableRandom random, int step) {
    Path file = directory.resolve(step + ".sst");
    try (SstWriter writer = engine.newSstWriter(Cf.WRITE, file)) {
      byte[] key = key(random);
      for (int i = 0; i < 50; i++) {
        writer.put(Bytes.concat(key, new byte[] {(byte) i}), value(random));
      }
      writer.finish();
    }
    engine.ingest(Cf.WRITE, KeyRange.ALL, List.of(file), true);
  }

  /**
   * Returns a random key. Keys have long common prefixes, can be prefixes of other keys, and
   * contain bytes that look like trailers. The key space is small enough that many keys are written
   * or deleted more than once.
   */
  private static byte[] key(SplittableRandom random) {
    byte[] key = new byte[random.nextInt(6) == 0 ? random.nextInt(5, 300) : random.nextInt(5, 9)];
    for (int i = 3; i < key.length; i++) {
      key[i] = (byte) (random.nextInt(40) == 0 ? random.nextInt() : random.nextInt(i < 5 ? 12 : 2));
    }
    return key;
  }

  private static byte[] value(SplittableRandom random) {
    byte[] value = new byte[random.nextInt(9) == 0 ? random.nextInt(20_000) : random.nextInt(200)];
    random.nextBytes(value);
    return value;
  }

  private void compare(String context, EngineSnapshot snapshot, SplittableRandom random) {
    byte[] lower = random.nextBoolean() ? new byte[] {0} : key(random);
    byte[] upper = random.nextBoolean() ? Bytes.EMPTY : key(random);
    if (upper.length > 0 && Bytes.compare(lower, upper) >= 0) {
      return;
    }
    compareShortScan(context, snapshot, lower, upper, random.nextInt(1, 200));
    try (EngineIterator expected = snapshot.iterator(Cf.WRITE, lower, upper, ReadOptions.DEFAULT);
        MergingIterator merged = scanBlocks(snapshot, lower, upper, 1 << random.nextInt(10))) {
      if (merged == null) {
        return;
      }
      boolean valid = expected.seekToFirst();
      while (true) {
        Boolean moved = next(merged);
        if (moved == null) {
          byte[] resumeKey = merged.resumeKey();
          byte[] next = valid ? expected.key() : null;
          boolean hasMore = expected.seek(resumeKey);
          assertThat(hasMore).as(context).isEqualTo(valid);
          assertThat(hasMore ? expected.key() : null).as(context).isEqualTo(next);
          return;
        }
        assertThat(moved).as(context).isEqualTo(valid);
        if (!valid) {
          completeScans++;
          return;
        }
        SortedRun run = merged.current();
        compare(
            context, run.keyAddress, run.keyLength, run.valueAddress, run.valueLength, expected);
        valid = expected.next();
        if (random.nextInt(3) == 0) {
          valid = skip(context, merged, expected, valid, random);
        }
      }
    }
  }

  /**
   * Checks that a cursor that tries to start as a block scan returns the iterator's entries,
   * whether or not the block scan is possible.
   */
  private void compareShortScan(
      String context, EngineSnapshot snapshot, byte[] lower, byte[] upper, int entries) {
    ReadOptions options = ReadOptions.DEFAULT.withEntries(1000);
    try (EngineIterator expected = snapshot.iterator(Cf.WRITE, lower, upper, ReadOptions.DEFAULT);
        InPlaceCursor cursor = snapshot.inPlaceCursor(Cf.WRITE, lower, upper, options)) {
      cursor.hold();
      boolean valid = cursor.seekToFirst();
      assertThat(valid).as(context).isEqualTo(expected.seekToFirst());
      for (int i = 0; valid && i < entries; i++) {
        assertThat(cursor.key()).as(context).isEqualTo(expected.key());
        assertThat(cursor.value()).as(context).isEqualTo(expected.value());
        valid = cursor.next();
        assertThat(valid).as(context).isEqualTo(expected.next());
        shortScanBlockSteps += !valid || cursor.lookAhead(1) == null ? 0 : 1;
      }
      cursor.release();
    }
  }

  /** Checks a look-ahead batch, and skips some of its entries. */
  private boolean skip(
      String context,
      MergingIterator merged,
      EngineIterator expected,
      boolean validBefore,
      SplittableRandom random) {
    boolean valid = validBefore;
    try (LookAheadBatch ahead = new LookAheadBatch()) {
      int lookedAhead = merged.lookAhead(ahead, random.nextInt(1, LookAheadBatch.MAX_ENTRIES + 1));
      int skipped = random.nextInt(lookedAhead + 1);
      byte[] before = key(merged.current());
      for (int i = 0; i < skipped; i++) {
        assertThat(valid).as(context).isTrue();
        long key = ahead.keys()[i];
        int length = ahead.keyLengths()[i];
        compare(context, key, length, ahead.values()[i], ahead.valueLengths()[i], expected);
        int shared = Arrays.mismatch(before, expected.key());
        assertThat(ahead.sharedPrefixLengths()[i]).as(context).isEqualTo(shared);
        before = expected.key();
        valid = expected.next();
      }
      if (skipped > 0) {
        merged.skip(ahead, skipped);
        assertThat(key(merged.current())).as(context).isEqualTo(before);
        skippedEntries += skipped;
      }
    }
    return valid;
  }

  private static byte[] key(SortedRun run) {
    return OffHeap.toArray(run.keyAddress, run.keyLength);
  }

  private static void compare(
      String context,
      long key,
      int keyLength,
      long value,
      int valueLength,
      EngineIterator expected) {
    assertThat(OffHeap.toArray(key, keyLength)).as(context).isEqualTo(expected.key());
    assertThat(OffHeap.toArray(value, valueLength)).as(context).isEqualTo(expected.value());
  }

  /** Advances the iterator. Returns null if the scan falls back to RocksDB's iterator. */
  private static @Nullable Boolean next(MergingIterator merged) {
    try {
      return merged.next();
    } catch (FallbackException e) {
      return null;
    }
  }

  @Test
  void aRangeDeletionDisablesBlockScansUntilItIsCompacted() {
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small())) {
      fill(engine, 1);
      engine.flush();
      assertThat(usesBlockReader(engine)).isTrue();
      WriteBatch batch = engine.newWriteBatch();
      batch.deleteRange(Cf.WRITE, new byte[] {1, 0, 5}, new byte[] {2});
      engine.write(batch, false);
      assertThat(usesBlockReader(engine)).as("a range deletion in a memtable").isFalse();
      engine.flush();
      assertThat(usesBlockReader(engine)).as("a range deletion in a file").isFalse();
      engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, true);
      assertThat(usesBlockReader(engine)).isTrue();
    }
  }

  @Test
  void theReaderCanBeTurnedOffAndOnWhileTheEngineIsOpen() {
    RocksConfig off = RocksConfig.small().with(Map.of("rocksdb.enable-block-reader", false));
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), off)) {
      fill(engine, 1);
      engine.flush();
      assertThat(usesBlockReader(engine)).isFalse();
      engine.configure(RocksConfig.small());
      assertThat(usesBlockReader(engine)).isTrue();
      engine.configure(off);
      assertThat(usesBlockReader(engine)).isFalse();
    }
  }

  @Test
  void aScanThatMovesToAVirtualThreadContinuesWithTheIterator() throws Exception {
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small());
        ExecutorService virtual = Executors.newVirtualThreadPerTaskExecutor()) {
      writeSmall(engine, IntStream.range(0, 1000));
      engine.flush();
      writeSmall(engine, IntStream.of(100, 200));
      assertThat(virtual.submit(() -> usesBlockReader(engine)).get()).isFalse();
      ReadOptions options = ReadOptions.DEFAULT.withEntries(1000);
      try (EngineSnapshot snapshot = engine.snapshot();
          InPlaceCursor cursor =
              snapshot.inPlaceCursor(Cf.WRITE, new byte[] {0}, Bytes.EMPTY, options)) {
        cursor.hold();
        assertThat(cursor.seekToFirst() && cursor.next()).isTrue();
        assertThat(cursor.lookAhead(1)).as("read from blocks").isNotNull();
        virtual
            .submit(() -> {
              for (int i = 2; i < 1000; i++) {
                assertThat(cursor.next()).isTrue();
                assertThat(cursor.key()).isEqualTo(Numbers.longBytes(i));
                assertThat(i <= 100 || cursor.lookAhead(1) == null).as("fell back").isTrue();
              }
            })
            .get();
        assertThat(cursor.next()).isFalse();
        cursor.release();
      }
    }
  }

  private static boolean usesBlockReader(RocksKvEngine engine) {
    try (EngineSnapshot snapshot = engine.snapshot();
        MergingIterator merged = scanBlocks(snapshot, new byte[] {0}, Bytes.EMPTY)) {
      return merged != null;
    }
  }

  @Test
  void longScansStayConsistentUnderWritesAndCompactions() throws InterruptedException {
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small())) {
      fill(engine, 0);
      AtomicBoolean stop = new AtomicBoolean();
      Thread writer = new Thread(() -> rewrite(engine, stop));
      writer.start();
      for (int scan = 0; scan < 60; scan++) {
        try (EngineSnapshot snapshot = engine.snapshot();
            InPlaceCursor cursor =
                snapshot.inPlaceCursor(
                    Cf.WRITE, new byte[] {0}, Bytes.EMPTY, ReadOptions.DEFAULT)) {
          checkOneVersion(cursor);
        }
      }
      stop.set(true);
      writer.join();
    }
  }

  private static void rewrite(RocksKvEngine engine, AtomicBoolean stop) {
    for (int version = 1; !stop.get(); version++) {
      fill(engine, version);
      if (version % 5 == 0) {
        engine.flush();
      }
      if (version % 11 == 0) {
        engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, false);
      }
    }
  }

  /** Sets all keys to the same value in one batch, so that every snapshot sees a single value. */
  private static void fill(RocksKvEngine engine, int version) {
    WriteBatch batch = engine.newWriteBatch();
    for (int i = 0; i < 5000; i++) {
      batch.put(Cf.WRITE, new byte[] {1, (byte) (i >>> 8), (byte) i}, new byte[] {(byte) version});
    }
    engine.write(batch, false);
  }

  private static void checkOneVersion(InPlaceCursor cursor) {
    cursor.hold();
    int found = 0;
    byte version = 0;
    for (boolean valid = cursor.seekToFirst(); valid; valid = cursor.next()) {
      byte[] key = cursor.key();
      assertThat((key[1] & 0xFF) << 8 | key[2] & 0xFF).isEqualTo(found);
      byte seen = OffHeap.getByte(cursor.valueAddress());
      assertThat(found == 0 ? seen : version).isEqualTo(seen);
      version = seen;
      found++;
    }
    cursor.release();
    assertThat(found).isEqualTo(5000);
  }
}
