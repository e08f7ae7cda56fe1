package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.batch.EncodedBatch;
import io.rutile.engine.rocks.ffi.RocksLibrary;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RangeDeletionsTest {
  @TempDir Path temporary;

  @BeforeAll
  static void loadLibrary() {
    RocksLibrary.load();
  }

  @Test
  void longKeysAreDeletedByRangeOnceTheyFillTheBatch() {
    try (RocksKvEngine engine = RocksKvEngine.open(temporary.resolve("db"), RocksConfig.small());
        EncodedBatch puts = new EncodedBatch();
        EncodedBatch deletes = new EncodedBatch()) {
      for (byte range = 1; range <= 2; range++) {
        for (byte i = 0; i < 50; i++) {
          puts.put(Cf.DEFAULT, Arrays.copyOf(new byte[] {range, i}, 60_000), Bytes.EMPTY);
        }
        deletes.deleteRange(Cf.DEFAULT, new byte[] {range}, new byte[] {range, 100});
      }
      engine.write(puts, false);
      assertThat(RangeDeletions.resolve(engine, deletes, 4096, _ -> {}).sizeBytes())
          .isBetween(3_000_000L, 4L << 20);

      engine.write(deletes, false);
      try (EngineIterator left =
          engine.iterator(Cf.DEFAULT, new byte[] {1}, new byte[] {3}, ReadOptions.DEFAULT)) {
        assertThat(left.seekToFirst()).isFalse();
      }
    }
  }
}
