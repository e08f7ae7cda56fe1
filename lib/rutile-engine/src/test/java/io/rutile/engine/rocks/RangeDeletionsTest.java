package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadCounters;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.batch.EncodedBatch;
import io.rutile.engine.rocks.ffi.RocksLibrary;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RangeDeletionsTest {
  @TempDir Path tempDir;

  @BeforeAll
  static void loadLibrary() {
    RocksLibrary.load();
  }

  @Test
  void longKeysAreDeletedByRangeOnceTheyFillTheBatch() {
    try (RocksKvEngine engine = RocksKvEngine.open(tempDir.resolve("db"), RocksConfig.small());
        EncodedBatch puts = new EncodedBatch();
        EncodedBatch deletes = new EncodedBatch()) {
      for (byte range = 1; range <= 2; range++) {
        for (byte i = 0; i < 50; i++) {
          puts.put(Cf.DEFAULT, Arrays.copyOf(new byte[] {range, i}, 60_000), Bytes.EMPTY);
        }
        deletes.deleteRange(Cf.DEFAULT, new byte[] {range}, new byte[] {range, 100});
      }
      engine.write(puts, false);
      assertThat(RangeDeletions.rewrite(engine, deletes, 4096, _ -> {}).sizeBytes())
          .isBetween(3_000_000L, 4L << 20);

      engine.write(deletes, false);
      try (EngineIterator remaining =
          engine.iterator(Cf.DEFAULT, new byte[] {1}, new byte[] {3}, ReadOptions.DEFAULT)) {
        assertThat(remaining.seekToFirst()).isFalse();
      }
    }
  }

  @Test
  void repeatedPrefixDeletionSkipsBoundedTombstones() {
    RocksConfig config = RocksConfig.small().with(Map.of("rocksdb.point-deletes-max", "200"));
    byte[] first = Numbers.longBytes(0);
    long maxSkipped = 0;
    try (RocksKvEngine engine = RocksKvEngine.open(tempDir.resolve("db"), config)) {
      for (int head = 0; head < 10_000; head += 100) {
        ReadCounters before = engine.readCounters();
        try (EncodedBatch batch = new EncodedBatch()) {
          for (int entry = head; entry < head + 100; entry++) {
            batch.put(Cf.DEFAULT, Numbers.longBytes(entry), Bytes.EMPTY);
          }
          batch.deleteRange(Cf.DEFAULT, first, Numbers.longBytes(head));
          engine.write(batch, false);
        }
        try (EngineIterator log =
            engine.iterator(Cf.DEFAULT, first, Bytes.EMPTY, ReadOptions.DEFAULT)) {
          assertThat(log.seekToFirst()).isTrue();
          assertThat(log.key()).isEqualTo(Numbers.longBytes(head));
        }
        maxSkipped = Math.max(maxSkipped, engine.readCounters().since(before).deletesSkipped());
      }
    }
    assertThat(maxSkipped).isBetween(1L, 1500L);
  }
}
