package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.testing.FirstSeed;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.IncompleteReadException;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A cache-only read does no I/O, and either gives the result of an ordinary read or throws. */
class CacheOnlyReadsTest {
  private static final int ROWS = 4_000;
  private static final int FILES = 40;
  private static final int SCAN_ROWS = 60;
  private static final int READ_KINDS = 7;
  private static final int FORWARD_SCAN = 5;

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"1000, false", "20, false", "1000, true"})
  void agreesWithAnOrdinaryReadOrIsAbandoned(int maxOpenFiles, boolean blobs) {
    long seed = FirstSeed.get();
    SplittableRandom random = new SplittableRandom(seed);
    RocksConfig config =
        RocksConfig.small()
            .with(
                Map.of(
                    "rocksdb.max-open-files",
                    maxOpenFiles,
                    "rocksdb.titan.enabled",
                    blobs,
                    "rocksdb.writecf.titan.blob-run-mode",
                    "normal",
                    "rocksdb.writecf.titan.min-blob-size",
                    "100B",
                    "rocksdb.writecf.block-size",
                    "1KB",
                    "rocksdb.writecf.disable-auto-compactions",
                    true));
    load(config, random);
    int[] abandoned = new int[READ_KINDS];
    int completed = 0;
    for (int kind = 0; kind < READ_KINDS; kind++) {
      try (RocksKvEngine engine = RocksKvEngine.open(directory, config);
          EngineSnapshot snapshot = engine.snapshot()) {
        for (int step = 0; step < 100; step++) {
          int row = random.nextInt(ROWS);
          Supplier<List<String>> read = read(snapshot, kind, row);
          List<String> cold = cacheOnly(engine, read);
          List<String> expected = read.get();
          if (kind == FORWARD_SCAN) {
            // The block reader does not cache every block that RocksDB's iterator touches, so scan
            // once with the iterator to warm the cache.
            assertThat(scan(snapshot, row, true, ReadOptions.DEFAULT)).isEqualTo(expected);
          }
          List<String> warm = cacheOnly(engine, read);
          assertThat(cold).as("seed %d, kind %d", seed, kind).isIn(null, expected);
          assertThat(warm).as("seed %d, kind %d", seed, kind).isIn(null, expected);
          if (blobs && cold != null) {
            assertThat(cold).as("seed %d: blobs are never cached", seed).allMatch("-"::equals);
          }
          abandoned[kind] += cold == null ? 1 : 0;
          completed += warm == null ? 0 : 1;
        }
      }
    }
    assertThat(abandoned).as("seed %d", seed).doesNotContain(0);
    if (!blobs && maxOpenFiles > FILES) {
      assertThat(completed).as("seed %d", seed).isEqualTo(READ_KINDS * 100);
    }
  }

  @Test
  void longTombstoneRunIsNotMistakenForEndOfRange() {
    try (RocksKvEngine engine = RocksKvEngine.open(directory, RocksConfig.small())) {
      try (WriteBatch batch = engine.newWriteBatch()) {
        for (int row = 0; row < ROWS; row++) {
          batch.delete(Cf.WRITE, key(row));
        }
        batch.put(Cf.WRITE, key(ROWS), new byte[1]);
        engine.write(batch, false);
      }
      try (EngineSnapshot snapshot = engine.snapshot()) {
        Supplier<List<String>> scan = () -> scan(snapshot, 0, true);
        assertThat(scan.get()).hasSize(1);
        assertThat(cacheOnly(engine, scan)).isNull();
      }
    }
  }

  @Test
  void aSwallowedMissStillAbandonsTheRead() {
    assertThatThrownBy(() -> CacheOnlyReads.call(() -> CacheOnlyReads.abandon().getMessage()))
        .isInstanceOf(IncompleteReadException.class);
  }

  /**
   * Loads rows into many files. Every third row is absent, and the last file overwrites or deletes
   * rows of all the others.
   */
  private void load(RocksConfig config, SplittableRandom random) {
    try (RocksKvEngine engine = RocksKvEngine.open(directory, config)) {
      for (int file = 0; file <= FILES; file++) {
        try (WriteBatch batch = engine.newWriteBatch()) {
          for (int i = 0; i < ROWS / FILES; i++) {
            int row = file < FILES ? file * (ROWS / FILES) + i : random.nextInt(ROWS);
            byte[] value = new byte[200];
            random.nextBytes(value);
            if (file == FILES && random.nextBoolean()) {
              batch.delete(Cf.WRITE, key(row));
            } else if (row % 3 != 0) {
              batch.put(Cf.WRITE, key(row), value);
            }
          }
          engine.write(batch, false);
        }
        engine.flush();
        if (file < FILES) {
          int first = file * (ROWS / FILES);
          engine.compactRange(Cf.WRITE, key(first), key(first + ROWS / FILES), false);
        }
      }
    }
  }

  private static @Nullable List<String> cacheOnly(
      RocksKvEngine engine, Supplier<List<String>> read) {
    long before = engine.readCounters().blockReads();
    try {
      return CacheOnlyReads.call(read);
    } catch (IncompleteReadException e) {
      return null;
    } finally {
      assertThat(engine.readCounters().blockReads()).isEqualTo(before);
    }
  }

  private static Supplier<List<String>> read(EngineSnapshot snapshot, int kind, int row) {
    List<byte[]> keys = List.of(key(row), key(row + 1), key((row + 500) % ROWS));
    return switch (kind) {
      case 0 -> () -> List.of(text(snapshot.get(Cf.WRITE, key(row))));
      case 1 -> () -> Arrays.stream(snapshot.multiGet(Cf.WRITE, keys)).map(v -> text(v)).toList();
      case 2 -> () -> lookUp(snapshot.versionCursor(), key(row));
      case 3 -> () -> lookUp(snapshot.prefixCursor(Cf.WRITE), key(row));
      case 4 ->
          () ->
              lookUp(
                  PrefixCursor.wrap(
                      snapshot.iterator(Cf.WRITE, key(0), key(ROWS), ReadOptions.DEFAULT)),
                  key(row));
      default -> () -> scan(snapshot, row, kind == FORWARD_SCAN);
    };
  }

  private static List<String> lookUp(PrefixCursor cursor, byte[] key) {
    try (cursor) {
      boolean found =
          cursor.seek(key, key.length - KeyCodec.TIMESTAMP_LENGTH)
              && Arrays.equals(cursor.key(), key);
      return List.of(text(found ? cursor.value() : null));
    }
  }

  /** Scans with a hint of enough entries that an ordinary forward scan uses the block reader. */
  private static List<String> scan(EngineSnapshot snapshot, int row, boolean forward) {
    return scan(snapshot, row, forward, ReadOptions.DEFAULT.withEntries(ROWS));
  }

  private static List<String> scan(
      EngineSnapshot snapshot, int row, boolean forward, ReadOptions options) {
    List<String> values = new ArrayList<>();
    byte[] lower = forward ? key(row) : Bytes.EMPTY;
    byte[] upper = forward ? Bytes.EMPTY : key(row);
    try (InPlaceCursor cursor = snapshot.inPlaceCursor(Cf.WRITE, lower, upper, options)) {
      cursor.hold();
      boolean valid = forward ? cursor.seekToFirst() : cursor.seekToLast();
      while (valid) {
        values.add(text(cursor.value()));
        valid = values.size() < SCAN_ROWS && (forward ? cursor.next() : cursor.prev());
      }
    }
    return values;
  }

  private static String text(byte @Nullable [] value) {
    return value == null ? "-" : Bytes.hex(value);
  }

  private static byte[] key(int row) {
    return KeyCodec.appendTimestamp(KeyCodec.encode(Numbers.longBytes(row)), 10);
  }
}
