package io.rutile.engine.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.io.TempDir;

/**
 * Applies the same random operations to RocksDB and the memory engine, and compares their reads.
 */
class EnginesAgreeTest {
  private static final int STEPS = 400;

  @TempDir Path directory;

  @Seeds(4)
  void rocksAndMemoryAgree(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Path path = directory.resolve("db");
    KvEngine rocks = RocksKvEngine.open(path, RocksConfig.small());
    KvEngine memory = new MemoryKvEngine();
    ArrayDeque<EngineSnapshot> rocksSnapshots = new ArrayDeque<>();
    ArrayDeque<EngineSnapshot> memorySnapshots = new ArrayDeque<>();
    for (int step = 0; step < STEPS; step++) {
      String context = "seed " + seed + " step " + step;
      switch (random.nextInt(20)) {
        case 0, 1, 2, 3, 4, 5, 6, 7 -> write(random, rocks, memory);
        case 8, 9, 10 -> compareGet(context, random, rocks, memory);
        case 11, 12, 13, 14 -> compareIterators(context, random, rocks, memory);
        case 15 -> {
          rocksSnapshots.add(rocks.snapshot());
          memorySnapshots.add(memory.snapshot());
        }
        case 16 -> {
          if (!rocksSnapshots.isEmpty()) {
            compareIterators(
                context, random, rocksSnapshots.getFirst(), memorySnapshots.getFirst());
            rocksSnapshots.removeFirst().close();
            memorySnapshots.removeFirst().close();
          }
        }
        case 17 -> ingest(random, step, rocks, memory);
        case 18 -> {
          Cf cf = randomCf(random);
          rocks.flush();
          rocks.compactRange(cf, Bytes.EMPTY, Bytes.EMPTY, random.nextBoolean());
        }
        default -> {
          if (random.nextInt(4) == 0) {
            rocks.close();
            rocksSnapshots.clear();
            memorySnapshots.clear();
            rocks = RocksKvEngine.open(path, RocksConfig.small());
          }
        }
      }
    }
    rocks.close();
  }

  private static void write(SplittableRandom random, KvEngine rocks, KvEngine memory) {
    WriteBatch one = rocks.newWriteBatch();
    WriteBatch other = memory.newWriteBatch();
    int operations = 1 + random.nextInt(6);
    for (int i = 0; i < operations; i++) {
      Cf cf = randomCf(random);
      byte[] key = key(random);
      switch (random.nextInt(8)) {
        case 0 -> {
          byte[] end = Bytes.next(Bytes.concat(key, key(random)));
          one.deleteRange(cf, key, end);
          other.deleteRange(cf, key, end);
        }
        case 1, 2 -> {
          one.delete(cf, key);
          other.delete(cf, key);
        }
        default -> {
          byte[] value = new byte[random.nextInt(4) == 0 ? 40_000 : random.nextInt(200)];
          random.nextBytes(value);
          one.put(cf, key, value);
          other.put(cf, key, value);
        }
      }
    }
    rocks.write(one, false);
    memory.write(other, false);
  }

  private void ingest(SplittableRandom random, int step, KvEngine rocks, KvEngine memory) {
    Cf cf = randomCf(random);
    Path one = directory.resolve("rocks-" + step + ".sst");
    Path other = directory.resolve("memory-" + step + ".sst");
    try (SstWriter first = rocks.newSstWriter(cf, one);
        SstWriter second = memory.newSstWriter(cf, other)) {
      for (int i = 0; i < 5; i++) {
        byte[] key = {(byte) (i * 40), (byte) random.nextInt(4)};
        byte[] value = {(byte) step};
        if (random.nextInt(4) == 0) {
          first.delete(key);
          second.delete(key);
        } else {
          first.put(key, value);
          second.put(key, value);
        }
      }
      first.finish();
      second.finish();
    }
    rocks.ingest(cf, KeyRange.ALL, List.of(one), true);
    memory.ingest(cf, KeyRange.ALL, List.of(other), true);
  }

  private static void compareGet(
      String context, SplittableRandom random, EngineReader rocks, EngineReader memory) {
    Cf cf = randomCf(random);
    byte[] key = key(random);
    assertThat(rocks.get(cf, key)).as(context).isEqualTo(memory.get(cf, key));
  }

  private static void compareIterators(
      String context, SplittableRandom random, EngineReader rocks, EngineReader memory) {
    Cf cf = randomCf(random);
    byte[] lower = random.nextInt(3) == 0 ? Bytes.EMPTY : key(random);
    byte[] upper = random.nextInt(3) == 0 ? Bytes.EMPTY : key(random);
    try (EngineIterator one = rocks.iterator(cf, lower, upper, ReadOptions.DEFAULT);
        InPlaceCursor inPlace = rocks.inPlaceCursor(cf, lower, upper, ReadOptions.DEFAULT);
        EngineIterator other = memory.iterator(cf, lower, upper, ReadOptions.DEFAULT)) {
      for (int move = 0; move < 20; move++) {
        byte[] key = key(random);
        boolean moved;
        boolean movedInPlace;
        boolean expected;
        inPlace.hold();
        switch (other.valid() ? random.nextInt(6) : random.nextInt(4)) {
          case 0 -> {
            moved = one.seek(key);
            movedInPlace = inPlace.seek(key);
            expected = other.seek(key);
          }
          case 1 -> {
            moved = one.seekForPrev(key);
            movedInPlace = inPlace.seekForPrev(key);
            expected = other.seekForPrev(key);
          }
          case 2 -> {
            moved = one.seekToFirst();
            movedInPlace = inPlace.seekToFirst();
            expected = other.seekToFirst();
          }
          case 3 -> {
            moved = one.seekToLast();
            movedInPlace = inPlace.seekToLast();
            expected = other.seekToLast();
          }
          case 4 -> {
            moved = one.next();
            movedInPlace = inPlace.next();
            expected = other.next();
          }
          default -> {
            moved = one.prev();
            movedInPlace = inPlace.prev();
            expected = other.prev();
          }
        }
        assertThat(moved).as(context).isEqualTo(expected);
        assertThat(movedInPlace).as(context).isEqualTo(expected);
        if (moved) {
          assertThat(one.key()).as(context).isEqualTo(other.key());
          assertThat(one.value()).as(context).isEqualTo(other.value());
          assertThat(inPlace.key()).as(context).isEqualTo(other.key());
          assertThat(inPlace.value()).as(context).isEqualTo(other.value());
        }
        inPlace.release();
      }
    }
  }

  private static Cf randomCf(SplittableRandom random) {
    return Cf.values()[random.nextInt(Cf.values().length)];
  }

  private static byte[] key(SplittableRandom random) {
    byte[] key = new byte[1 + random.nextInt(3)];
    for (int i = 0; i < key.length; i++) {
      key[i] = (byte) (random.nextInt(8) * 36);
    }
    return key;
  }
}
