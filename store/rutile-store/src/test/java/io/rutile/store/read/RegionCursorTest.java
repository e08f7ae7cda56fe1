package io.rutile.store.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.LookAheadBatch;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.store.region.DataKeys;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.io.TempDir;

/** A region cursor strips the data prefix and counts entries, however they are read. */
class RegionCursorTest {
  private static final int ENTRIES = 5000;
  private static final int KEY_BYTES = 3;

  @TempDir Path directory;

  private long entries;
  private long bytes;

  @Seeds(2)
  void lookAheadReadsAndCountsTheSameAsStepping(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small())) {
      WriteBatch batch = engine.newWriteBatch();
      for (int i = 0; i < ENTRIES; i++) {
        batch.put(Cf.WRITE, DataKeys.of(key(i)), new byte[] {(byte) i});
      }
      engine.write(batch, false);
      engine.flush();
      int skipped = 0;
      try (EngineSnapshot snapshot = engine.snapshot();
          RegionCursor cursor =
              new RegionCursor(
                  snapshot.inPlaceCursor(
                      Cf.WRITE,
                      DataKeys.of(Bytes.EMPTY),
                      DataKeys.endOf(Bytes.EMPTY),
                      ReadOptions.DEFAULT),
                  this::count,
                  null)) {
        cursor.hold();
        int position = 0;
        for (boolean valid = cursor.seekToFirst(); valid; valid = cursor.next()) {
          assertThat(cursor.key()).isEqualTo(key(position));
          assertThat(cursor.value()).containsExactly((byte) position);
          int steps = skip(cursor, position, random);
          position += steps + 1;
          skipped += steps;
        }
        cursor.release();
        assertThat(position).isEqualTo(ENTRIES);
      }
      assertThat(skipped).isGreaterThan(ENTRIES / 10);
      assertThat(entries).isEqualTo(ENTRIES);
      assertThat(bytes).isEqualTo(ENTRIES * (KEY_BYTES + 1L));
    }
  }

  private static int skip(RegionCursor cursor, int position, SplittableRandom random) {
    LookAheadBatch ahead = random.nextInt(4) == 0 ? cursor.lookAhead(random.nextInt(1, 300)) : null;
    if (ahead == null) {
      return 0;
    }
    int steps = random.nextInt(ahead.size() + 1);
    for (int i = 0; i < steps; i++) {
      assertThat(OffHeap.toArray(ahead.keys()[i], ahead.keyLengths()[i]))
          .isEqualTo(key(position + i + 1));
    }
    if (steps > 0) {
      cursor.skip(steps);
      assertThat(cursor.key()).isEqualTo(key(position + steps));
      assertThat(cursor.value()).containsExactly((byte) (position + steps));
    }
    return steps;
  }

  private void count(long entryCount, long byteCount) {
    entries += entryCount;
    bytes += byteCount;
  }

  private static byte[] key(int i) {
    return new byte[] {1, (byte) (i >>> Byte.SIZE), (byte) i};
  }
}
