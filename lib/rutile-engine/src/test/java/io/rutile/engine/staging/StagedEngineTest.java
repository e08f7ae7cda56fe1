package io.rutile.engine.staging;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.Numbers;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.ForwardingReader;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.batch.EncodedBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Checks the staged engine against a model that applies every write immediately. */
class StagedEngineTest {
  private static final int STAGED_KEYS = 24;
  private static final int STORED_LOCKS = 12;
  private static final int KEYS = 60;
  private static final int LANES = 3;
  private static final List<Cf> CFS = List.of(Cf.LOCK, Cf.LOCK, Cf.DEFAULT);

  private final MemoryKvEngine base = new MemoryKvEngine();
  private final MemoryKvEngine model = new MemoryKvEngine();
  private final AtomicInteger reads = new AtomicInteger();
  private final AtomicInteger snapshots = new AtomicInteger();
  private boolean diskFull;
  private int laneOffset;

  /** Runs before and after each write to the underlying engine. */
  private Runnable aroundWrite = () -> {};

  /** The number of changes made by a compaction filter, which the engine does not count. */
  private int filterChanges;

  /** The changes that the next ingest applies. */
  private EncodedBatch ingested = new EncodedBatch();

  private final StagedEngine engine =
      new StagedEngine(new InstrumentedEngine(), STAGED_KEYS, STORED_LOCKS);

  private final class InstrumentedEngine extends ForwardingEngine {
    InstrumentedEngine() {
      super(base);
    }

    @Override
    public long changeCount() {
      return super.changeCount() - filterChanges;
    }

    @Override
    public EngineSnapshot snapshot() {
      snapshots.incrementAndGet();
      return new CountedSnapshot(super.snapshot());
    }

    @Override
    public void write(WriteBatch batch, boolean sync) {
      aroundWrite.run();
      if (diskFull) {
        throw new EngineException(EngineException.Kind.NO_SPACE, "the disk is full");
      }
      super.write(batch, sync);
      aroundWrite.run();
    }

    @Override
    public void ingest(Cf cf, KeyRange range, List<Path> files, boolean move) {
      super.write(ingested, false);
    }
  }

  private final class CountedSnapshot extends ForwardingReader implements EngineSnapshot {
    private final EngineSnapshot snapshot;

    CountedSnapshot(EngineSnapshot snapshot) {
      super(snapshot);
      this.snapshot = snapshot;
    }

    @Override
    public byte[] get(Cf cf, byte[] key) {
      reads.incrementAndGet();
      return super.get(cf, key);
    }

    @Override
    public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
      reads.incrementAndGet();
      return super.iterator(cf, lower, upper, options);
    }

    @Override
    public void close() {
      snapshot.close();
    }
  }

  private record SnapshotPair(EngineSnapshot actual, EngineSnapshot expected) {}

  @Seeds(40)
  void readsAgreeWithTheModel(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<SnapshotPair> openSnapshots = new ArrayList<>();
    for (int step = 0; step < 300; step++) {
      String context = "seed " + seed + " step " + step;
      switch (random.nextInt(12)) {
        case 0 -> engine.maintain();
        case 1 -> openSnapshots.add(new SnapshotPair(engine.snapshot(), model.snapshot()));
        case 2 -> {
          if (!openSnapshots.isEmpty()) {
            SnapshotPair oldest = openSnapshots.removeFirst();
            compare(context, random, oldest.actual, oldest.expected);
            oldest.actual.close();
          }
        }
        case 3 -> writeToFullDisk(batch(random));
        default -> write(random);
      }
      try (EngineSnapshot snapshot = engine.snapshot()) {
        compare(context, random, snapshot, model);
      }
      compare(context, random, engine, model);
    }
    write(random);
    engine.sync();
    assertThat(contents(base)).isEqualTo(contents(model));
    assertThat(engine.storedLocks()).isLessThanOrEqualTo(STORED_LOCKS);
  }

  @Seeds(40)
  void theEngineAlwaysHasAPrefixOfTheWrites(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<List<String>> states = new ArrayList<>(List.of(contents(model)));
    for (int step = 0; step < 200; step++) {
      write(random);
      engine.maintain();
      states.add(contents(model));
      int storedState = states.indexOf(contents(base));
      assertThat(storedState).as("seed %d step %d", seed, step).isNotNegative();
      states.subList(0, storedState).clear();
    }
  }

  @Seeds(40)
  void otherLanesWriteAndDrainDuringADrainWhetherOrNotItFails(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int step = 0; step < 100; step++) {
      String context = "seed " + seed + " step " + step;
      engine.maintain();
      Thread testThread = Thread.currentThread();
      aroundWrite =
          () -> {
            if (Thread.currentThread().equals(testThread)) {
              assertThat(CompletableFuture.runAsync(() -> tryWrite(laneBatch(random, 2))))
                  .succeedsWithin(Duration.ofMinutes(1));
            }
          };
      diskFull = random.nextInt(4) == 0;
      tryWrite(laneBatch(random, 1));
      diskFull = false;
      aroundWrite = () -> {};
      assertSameAsModel(context);
    }
    engine.sync();
    assertThat(contents(base)).isEqualTo(contents(model));
  }

  @Seeds(40)
  void keysCanChangeLanesAfterASharedWrite(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int step = 0; step < 300; step++) {
      if (random.nextInt(8) == 0) {
        write(random);
        laneOffset = random.nextInt(LANES);
      } else {
        tryWrite(laneBatch(random, 1 + random.nextInt(LANES)));
      }
      engine.maintain();
      try (EngineSnapshot snapshot = engine.snapshot()) {
        compare("seed " + seed + " step " + step, random, snapshot, model);
      }
    }
    engine.sync();
    assertThat(contents(base)).isEqualTo(contents(model));
  }

  /** Returns a random batch that changes only keys owned by the lane. */
  private EncodedBatch laneBatch(SplittableRandom random, int lane) {
    EncodedBatch batch = new EncodedBatch();
    batch.setLane(lane);
    for (int count = 1 + random.nextInt(8); batch.count() < count; ) {
      byte[] key = key(random);
      Cf cf = CFS.get(random.nextInt(CFS.size()));
      if (1 + (key[0] + laneOffset) % LANES != lane) {
        continue;
      }
      if (random.nextBoolean()) {
        batch.delete(cf, key);
      } else {
        batch.put(cf, key, new byte[random.nextInt(30)]);
      }
    }
    return batch;
  }

  private void assertSameAsModel(String context) {
    try (EngineSnapshot snapshot = engine.snapshot()) {
      assertThat(contents(snapshot)).as(context).isEqualTo(contents(model));
    }
  }

  private void write(SplittableRandom random) {
    EncodedBatch batch = batch(random);
    if (random.nextInt(50) == 0) {
      ingested = batch;
      engine.ingest(Cf.LOCK, KeyRange.ALL, List.of(), false);
    } else {
      engine.write(batch, random.nextInt(30) == 0);
    }
    model.write(batch, false);
  }

  private void writeToFullDisk(EncodedBatch batch) {
    diskFull = true;
    tryWrite(batch);
    diskFull = false;
  }

  /** Attempts a write, which must either succeed or change nothing. */
  private void tryWrite(EncodedBatch batch) {
    try {
      engine.write(batch, false);
      model.write(batch, false);
    } catch (EngineException e) {
      assertThat(e.kind()).isEqualTo(EngineException.Kind.NO_SPACE);
    }
  }

  private static EncodedBatch batch(SplittableRandom random) {
    EncodedBatch batch = new EncodedBatch();
    for (int i = random.nextInt(random.nextInt(10) == 0 ? 20 : 5); i >= 0; i--) {
      Cf cf = CFS.get(random.nextInt(CFS.size()));
      byte[] key = key(random);
      if (random.nextInt(60) == 0) {
        batch.deleteRange(cf, key, new byte[] {(byte) (key[0] + 1 + random.nextInt(20))});
      } else if (random.nextInt(3) > 0) {
        batch.delete(cf, key);
      } else {
        batch.put(cf, key, new byte[random.nextInt(30)]);
      }
    }
    return batch;
  }

  private static byte[] key(SplittableRandom random) {
    int number = random.nextInt(KEYS);
    return number % 4 == 0 ? new byte[] {(byte) number} : new byte[] {(byte) number, 7};
  }

  private static void compare(
      String context, SplittableRandom random, EngineReader actual, EngineReader expected) {
    Cf cf = CFS.get(random.nextInt(CFS.size()));
    List<byte[]> keys = List.of(key(random), key(random));
    assertThat(actual.get(cf, keys.getFirst()))
        .as(context)
        .isEqualTo(expected.get(cf, keys.getFirst()));
    assertThat(actual.multiGet(cf, keys)).as(context).isDeepEqualTo(expected.multiGet(cf, keys));
    byte[] lower = random.nextInt(3) == 0 ? Bytes.EMPTY : key(random);
    byte[] upper = random.nextInt(3) == 0 ? Bytes.EMPTY : key(random);
    try (EngineIterator iterator = actual.iterator(cf, lower, upper, ReadOptions.DEFAULT);
        InPlaceCursor cursor = actual.inPlaceCursor(cf, lower, upper, ReadOptions.DEFAULT);
        EngineIterator expectedIterator =
            expected.iterator(cf, lower, upper, ReadOptions.DEFAULT)) {
      cursor.hold();
      for (int move = 0; move < 12; move++) {
        int kind = random.nextInt(expectedIterator.valid() ? 10 : 4);
        byte[] target = key(random);
        boolean valid = move(expectedIterator, kind, target);
        assertThat(
                List.of(move(iterator, kind, target), iterator.valid(), move(cursor, kind, target)))
            .as(context)
            .containsOnly(valid);
        if (valid) {
          assertThat(iterator.key())
              .as(context)
              .isEqualTo(cursor.key())
              .isEqualTo(expectedIterator.key());
          assertThat(iterator.value())
              .as(context)
              .isEqualTo(cursor.value())
              .isEqualTo(expectedIterator.value());
        }
      }
      cursor.release();
    }
  }

  private static boolean move(EngineIterator cursor, int kind, byte[] target) {
    return switch (kind) {
      case 0 -> cursor.seek(target);
      case 1 -> cursor.seekForPrev(target);
      case 2 -> cursor.seekToFirst();
      case 3 -> cursor.seekToLast();
      default -> kind % 2 == 0 ? cursor.next() : cursor.prev();
    };
  }

  private static boolean move(InPlaceCursor cursor, int kind, byte[] target) {
    return switch (kind) {
      case 0 -> cursor.seek(target);
      case 1 -> cursor.seekForPrev(target);
      case 2 -> cursor.seekToFirst();
      case 3 -> cursor.seekToLast();
      default -> kind % 2 == 0 ? cursor.next() : cursor.prev();
    };
  }

  private static List<String> contents(EngineReader reader) {
    List<String> entries = new ArrayList<>();
    for (Cf cf : Cf.values()) {
      try (EngineIterator iterator =
          reader.iterator(cf, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
        for (boolean valid = iterator.seekToFirst(); valid; valid = iterator.next()) {
          entries.add(cf + " " + Bytes.hex(iterator.key()) + " " + Bytes.hex(iterator.value()));
        }
      }
    }
    return entries;
  }

  @Test
  void shortLivedLocksNeverReachTheEngine() {
    for (int i = 0; i < 100; i++) {
      byte[] key = {(byte) i};
      write(batch -> batch.put(Cf.LOCK, key, key));
      write(batch -> batch.delete(Cf.LOCK, key));
    }
    engine.sync();

    assertThat(base.changeCount()).isZero();
  }

  @Test
  void readsOfReleasedLocksDoNotReachTheEngine() {
    for (int i = 0; i < 100; i++) {
      byte[] key = {(byte) i};
      write(batch -> batch.put(Cf.LOCK, key, key));
      engine.sync();
      write(batch -> batch.delete(Cf.LOCK, key));
    }
    engine.sync();

    try (EngineSnapshot snapshot = engine.snapshot()) {
      assertThat(snapshot.get(Cf.LOCK, new byte[] {1})).isNull();
      try (EngineIterator locks =
          snapshot.iterator(Cf.LOCK, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
        assertThat(locks.seekToFirst()).isFalse();
      }
    }
    assertThat(reads).hasValue(0);
  }

  @Test
  void readsSkipTheEngineAgainAfterALargeTransaction() {
    write(batch ->
        IntStream.range(0, 100)
            .forEach(i -> batch.put(Cf.LOCK, new byte[] {(byte) i}, Bytes.EMPTY)));
    assertThat(engine.storedLocks()).isLessThanOrEqualTo(STORED_LOCKS);
    write(batch ->
        IntStream.range(0, 100).forEach(i -> batch.delete(Cf.LOCK, new byte[] {(byte) i})));

    engine.maintain();

    try (EngineSnapshot snapshot = engine.snapshot()) {
      IntStream.range(0, 100).forEach(i -> snapshot.get(Cf.LOCK, new byte[] {(byte) i}));
    }
    assertThat(reads).hasValue(0);
  }

  @Test
  void theLockIndexHoldsFewerKeysIfTheyAreLong() {
    List<byte[]> keys =
        IntStream.range(0, STORED_LOCKS)
            .mapToObj(i -> Arrays.copyOf(new byte[] {(byte) i}, 1000))
            .toList();
    write(batch -> keys.forEach(key -> batch.put(Cf.LOCK, key, Bytes.EMPTY)));
    engine.maintain();
    assertThat(engine.storedLocks()).isLessThanOrEqualTo(STORED_LOCKS / 4);
    try (EngineSnapshot snapshot = engine.snapshot()) {
      assertThat(keys).allMatch(key -> snapshot.get(Cf.LOCK, key) != null);
    }
  }

  @Test
  void writesWithoutLocksDrainEarly() {
    for (int i = 0; i < STAGED_KEYS / 2; i++) {
      byte[] key = {(byte) i};
      write(batch -> batch.put(Cf.DEFAULT, key, key));
    }

    assertThat(base.get(Cf.DEFAULT, new byte[] {0})).isNotNull();
  }

  @Test
  void readersShareOneEngineSnapshotBetweenDrains() {
    write(batch -> batch.delete(Cf.LOCK, new byte[] {0}));
    for (int i = 0; i < STAGED_KEYS; i++) {
      byte[] key = {(byte) i};
      write(batch -> batch.put(Cf.WRITE, key, key));
      try (EngineSnapshot snapshot = engine.snapshot()) {
        assertThat(snapshot.get(Cf.WRITE, key)).isEqualTo(key);
      }
    }

    assertThat(snapshots).hasValue(1);
  }

  @Test
  void removingADeleteDoesNotExposeAVersionThatTheFilterDropped() {
    byte[] delete = {1};
    byte[] put = {2};
    write(batch -> List.of(delete, put).forEach(key -> batch.put(Cf.WRITE, key, key)));
    engine.sync();
    engine.snapshot().close();
    EncodedBatch compaction = new EncodedBatch();
    compaction.delete(Cf.WRITE, put);
    base.write(compaction, false);
    filterChanges++;

    write(batch -> batch.delete(Cf.WRITE, delete));

    try (EngineSnapshot snapshot = engine.snapshot();
        PrefixCursor versions = snapshot.versionCursor()) {
      assertThat(versions.seek(delete, 0)).isFalse();
    }
  }

  private void write(Consumer<WriteBatch> changes) {
    EncodedBatch batch = new EncodedBatch();
    changes.accept(batch);
    engine.write(batch, false);
  }

  /**
   * Each batch moves a writer's lock and increments a counter in the write CF, so a torn snapshot
   * is detected.
   */
  @Test
  void snapshotsAreAtomicAndMonotonicWhileOthersWrite() throws Exception {
    int writers = 3;
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Future<?>> running = new ArrayList<>();
      for (int i = 0; i < writers; i++) {
        byte writer = (byte) i;
        running.add(threads.submit(() -> moveLock(writer)));
      }
      BooleanSupplier done = () -> running.stream().allMatch(Future::isDone);
      Future<?> maintenance =
          threads.submit(() -> {
            while (!done.getAsBoolean()) {
              engine.maintain();
              Thread.yield();
            }
          });
      long[] seen = new long[writers];
      do {
        try (EngineSnapshot snapshot = engine.snapshot()) {
          for (byte writer = 0; writer < writers; writer++) {
            long count = checkedCount(snapshot, writer);
            assertThat(count).isGreaterThanOrEqualTo(seen[writer]);
            seen[writer] = count;
          }
        }
      } while (!done.getAsBoolean());
      maintenance.get();
      for (Future<?> writer : running) {
        writer.get();
      }
    }
  }

  private void moveLock(byte writer) {
    SplittableRandom random = new SplittableRandom(writer);
    for (long count = 1; count <= 20_000; count++) {
      EncodedBatch batch = new EncodedBatch();
      batch.setLane(writer);
      if (random.nextInt(20) == 0) {
        batch.deleteRange(Cf.LOCK, new byte[] {writer}, new byte[] {(byte) (writer + 1)});
      } else {
        batch.delete(Cf.LOCK, new byte[] {writer, (byte) (count - 1)});
      }
      batch.put(Cf.LOCK, new byte[] {writer, (byte) count}, Bytes.EMPTY);
      batch.put(Cf.WRITE, new byte[] {writer}, Numbers.longBytes(count));
      batch.put(Cf.DEFAULT, new byte[] {writer, (byte) count}, Bytes.EMPTY);
      engine.write(batch, false);
    }
  }

  private static long checkedCount(EngineSnapshot snapshot, byte writer) {
    byte[] value = snapshot.get(Cf.WRITE, new byte[] {writer});
    if (value == null) {
      return 0;
    }
    long count = ByteBuffer.wrap(value).getLong();
    byte[] end = {(byte) (writer + 1)};
    try (EngineIterator locks =
        snapshot.iterator(Cf.LOCK, new byte[] {writer}, end, ReadOptions.DEFAULT)) {
      assertThat(locks.seekToFirst()).isTrue();
      assertThat(locks.key()).containsExactly(writer, (byte) count);
      assertThat(locks.next()).isFalse();
    }
    return count;
  }
}
