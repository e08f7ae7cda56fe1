package io.rutile.engine.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.ForwardingReader;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.batch.EncodedBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The index against the engine, whose own reads do not ask it. */
class LockIndexTest {
  private static final int PLACES_MAX = 12;
  private static final int KEYS = 60;

  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final AtomicInteger asked = new AtomicInteger();
  private boolean diskFull;
  private final IndexedEngine index =
      IndexedEngine.over(
          new ForwardingEngine(engine) {
            @Override
            public EngineSnapshot snapshot() {
              return new Asked(super.snapshot());
            }

            @Override
            public void write(WriteBatch batch, boolean sync) {
              if (diskFull) {
                throw new EngineException(EngineException.Kind.NO_SPACE, "the disk is full");
              }
              super.write(batch, sync);
            }

            @Override
            public void ingest(Cf cf, List<Path> files, boolean move) {
              super.write(ingested, false);
            }
          },
          new IndexOptions(0, 0, PLACES_MAX));

  /** What the next ingest changes. */
  private EncodedBatch ingested = new EncodedBatch();

  /** A snapshot that counts how often it is asked for locks. */
  private final class Asked extends ForwardingReader implements EngineSnapshot {
    private final EngineSnapshot snapshot;

    Asked(EngineSnapshot snapshot) {
      super(snapshot);
      this.snapshot = snapshot;
    }

    @Override
    public byte[] get(Cf cf, byte[] key) {
      asked.incrementAndGet();
      return super.get(cf, key);
    }

    @Override
    public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
      asked.incrementAndGet();
      return super.iterator(cf, lower, upper, options);
    }

    @Override
    public void close() {
      snapshot.close();
    }
  }

  /** A snapshot of the index, and all that it has to show. */
  private record Held(EngineSnapshot snapshot, MemoryKvEngine same) {}

  @Seeds(30)
  void snapshotsShowTheLocksOfTheirMoment(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Held> held = new ArrayList<>();
    for (int step = 0; step < 300; step++) {
      switch (random.nextInt(10)) {
        case 0 -> index.maintain();
        case 1 -> held.add(new Held(index.snapshot(), copy()));
        case 2 -> {
          if (!held.isEmpty()) {
            Held oldest = held.removeFirst();
            compare("seed " + seed + " step " + step, random, oldest.snapshot, oldest.same);
            oldest.snapshot.close();
          }
        }
        case 3 -> {
          if (random.nextInt(10) == 0) {
            write(random, true);
          }
        }
        default -> write(random, false);
      }
      try (EngineSnapshot now = index.snapshot()) {
        compare("seed " + seed + " step " + step, random, now, engine);
      }
      assertThat(index.lockIndexSize()).isLessThanOrEqualTo(PLACES_MAX);
    }
  }

  private void write(SplittableRandom random, boolean byIngest) {
    EncodedBatch batch = new EncodedBatch();
    for (int i = random.nextInt(8); i >= 0; i--) {
      byte[] key = key(random);
      switch (random.nextInt(8)) {
        case 0 -> batch.deleteRange(Cf.LOCK, key, Bytes.concat(key, key(random)));
        case 1, 2, 3, 4 -> batch.delete(Cf.LOCK, key);
        case 5 -> batch.put(Cf.DEFAULT, key, key);
        default -> batch.put(Cf.LOCK, key, new byte[] {(byte) random.nextInt()});
      }
    }
    if (byIngest) {
      ingested = batch;
      index.ingest(Cf.LOCK, List.of(), false);
    } else {
      index.write(batch, false);
    }
  }

  private MemoryKvEngine copy() {
    MemoryKvEngine copy = new MemoryKvEngine();
    EncodedBatch all = new EncodedBatch();
    try (EngineIterator locks =
        engine.iterator(Cf.LOCK, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
      for (boolean valid = locks.seekToFirst(); valid; valid = locks.next()) {
        all.put(Cf.LOCK, locks.key(), locks.value());
      }
    }
    copy.write(all, false);
    return copy;
  }

  private static void compare(
      String at, SplittableRandom random, EngineReader indexed, EngineReader plain) {
    byte[] key = key(random);
    assertThat(indexed.get(Cf.LOCK, key)).as(at).isEqualTo(plain.get(Cf.LOCK, key));
    List<byte[]> keys = List.of(key(random), key(random));
    assertThat(indexed.multiGet(Cf.LOCK, keys)).as(at).isEqualTo(plain.multiGet(Cf.LOCK, keys));
    byte[] lower = random.nextInt(3) == 0 ? Bytes.EMPTY : key(random);
    byte[] upper = random.nextInt(3) == 0 ? Bytes.EMPTY : key(random);
    try (EngineIterator one = indexed.iterator(Cf.LOCK, lower, upper, ReadOptions.DEFAULT);
        EngineIterator other = plain.iterator(Cf.LOCK, lower, upper, ReadOptions.DEFAULT)) {
      for (int move = 0; move < 12; move++) {
        int kind = other.valid() ? random.nextInt(6) : random.nextInt(4);
        byte[] target = key(random);
        boolean moved = move(one, kind, target);
        assertThat(moved).as(at).isEqualTo(move(other, kind, target));
        assertThat(one.valid()).as(at).isEqualTo(moved);
        if (moved) {
          assertThat(one.key()).as(at).isEqualTo(other.key());
          assertThat(one.value()).as(at).isEqualTo(other.value());
        }
      }
    }
  }

  private static boolean move(EngineIterator cursor, int kind, byte[] target) {
    return switch (kind) {
      case 0 -> cursor.seek(target);
      case 1 -> cursor.seekForPrev(target);
      case 2 -> cursor.seekToFirst();
      case 3 -> cursor.seekToLast();
      case 4 -> cursor.next();
      default -> cursor.prev();
    };
  }

  private static byte[] key(SplittableRandom random) {
    int number = random.nextInt(KEYS);
    return number % 4 == 0 ? new byte[] {(byte) number} : new byte[] {(byte) number, 7};
  }

  @Test
  void deadLocksCostNothing() {
    index.maintain();
    for (int i = 0; i < 100; i++) {
      EncodedBatch lock = new EncodedBatch();
      lock.put(Cf.LOCK, new byte[] {(byte) i}, Bytes.EMPTY);
      index.write(lock, false);
      EncodedBatch release = new EncodedBatch();
      release.delete(Cf.LOCK, new byte[] {(byte) i});
      index.write(release, false);
    }
    asked.set(0);
    try (EngineSnapshot snapshot = index.snapshot();
        EngineIterator locks =
            snapshot.iterator(Cf.LOCK, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
      assertThat(locks.seekToFirst()).isFalse();
      assertThat(locks.seekToLast()).isFalse();
      assertThat(snapshot.get(Cf.LOCK, new byte[] {1})).isNull();
    }
    assertThat(index.lockIndexSize()).isZero();
    assertThat(asked).hasValue(0);
  }

  @Test
  void lockStaysKnownWhenItsDeletionFails() {
    index.maintain();
    byte[] key = {1};
    EncodedBatch lock = new EncodedBatch();
    lock.put(Cf.LOCK, key, key);
    index.write(lock, false);
    EncodedBatch release = new EncodedBatch();
    release.delete(Cf.LOCK, key);
    diskFull = true;
    assertThatThrownBy(() -> index.write(release, false)).hasMessageContaining("full");
    try (EngineSnapshot snapshot = index.snapshot()) {
      assertThat(snapshot.get(Cf.LOCK, key)).isEqualTo(key);
    }
  }

  /**
   * Writers that overlap on the same keys, somebody who learns, and readers: none may miss a lock
   * that the engine's snapshot of the same moment has.
   */
  @Test
  void noLockIsMissedWhileOthersWrite() throws InterruptedException, ExecutionException {
    AtomicBoolean done = new AtomicBoolean();
    try (ExecutorService threads = Executors.newFixedThreadPool(5)) {
      List<Future<?>> writers = new ArrayList<>();
      for (int writer = 0; writer < 3; writer++) {
        SplittableRandom random = new SplittableRandom(writer);
        writers.add(
            threads.submit(() -> {
              for (int i = 0; i < 4000; i++) {
                write(random, false);
              }
            }));
      }
      Future<?> learner =
          threads.submit(() -> {
            while (!done.get()) {
              index.maintain();
              Thread.yield();
            }
          });
      Future<Integer> reader =
          threads.submit(() -> {
            int seen = 0;
            while (!done.get()) {
              try (IndexedSnapshot snapshot = (IndexedSnapshot) index.snapshot()) {
                List<String> found = keys(snapshot);
                assertThat(found).isEqualTo(keys(snapshot.plain()));
                seen += found.size();
              }
            }
            return seen;
          });
      try {
        for (Future<?> writer : writers) {
          writer.get();
        }
      } finally {
        done.set(true);
      }
      learner.get();
      assertThat(reader.get()).isPositive();
    }
  }

  private static List<String> keys(EngineReader reader) {
    List<String> keys = new ArrayList<>();
    try (EngineIterator locks =
        reader.iterator(Cf.LOCK, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
      for (boolean valid = locks.seekToFirst(); valid; valid = locks.next()) {
        keys.add(Bytes.hex(locks.key()));
      }
    }
    return keys;
  }
}
