package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.ReadCounters;
import io.rutile.engine.api.WriteBatch;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests estimates for tables that share SST files, where some tables hardly compress and another
 * shrinks to 2%.
 */
class RangeEstimatesTest {
  private static final int VALUE_BYTES = 10_000;
  private static final int RANDOM_ROWS = 200;
  private static final int PADDED_ROWS = 4000;

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"64MB", "1MB"})
  void estimatesReflectEachTablesCompressionRatio(String fileSize) {
    RocksConfig config =
        RocksConfig.small().with(Map.of("rocksdb.defaultcf.target-file-size-base", fileSize));
    try (RocksKvEngine engine = RocksKvEngine.open(directory, config)) {
      try (WriteBatch blob = engine.newWriteBatch()) {
        blob.put(Cf.DEFAULT, key(1, 0xFFFF), new byte[40_000]);
        engine.write(blob, false);
      }
      write(engine, 1, RANDOM_ROWS, VALUE_BYTES);
      write(engine, 2, PADDED_ROWS, VALUE_BYTES / 50);
      write(engine, 3, RANDOM_ROWS, VALUE_BYTES);
      engine.compactRange(Cf.DEFAULT, Bytes.EMPTY, Bytes.EMPTY, true);

      assertRows(engine, key(1, 0), key(2, 0), RANDOM_ROWS);
      assertRows(engine, key(2, 0), key(3, 0), PADDED_ROWS);
      assertRows(engine, key(2, 1000), key(2, 2000), 1000);
      assertRows(engine, key(3, 0), Bytes.EMPTY, RANDOM_ROWS);
      assertRows(engine, key(1, 10), key(3, 190), PADDED_ROWS + 380);
    }
  }

  @Test
  void aFileThatHoldsLittleOfTheRangeIsNotSampled() {
    RocksConfig config =
        RocksConfig.small().with(Map.of("rocksdb.defaultcf.target-file-size-base", "64MB"));
    try (RocksKvEngine engine = RocksKvEngine.open(directory, config)) {
      write(engine, 2, 2500, VALUE_BYTES);
      engine.compactRange(Cf.DEFAULT, Bytes.EMPTY, Bytes.EMPTY, true);
      write(engine, 1, 10, VALUE_BYTES);
      write(engine, 3, 450, 1);
      engine.flush();
      assertRows(engine, key(2, 500), key(2, 1500), 1000);
      ReadCounters before = engine.readCounters();

      assertRows(engine, key(2, 500), key(2, 1500), 1000);

      assertThat(engine.readCounters().since(before).blockReads()).isZero();
    }
  }

  @Test
  void aTinyRangeIsNotSampled() {
    RocksConfig config =
        RocksConfig.small().with(Map.of("rocksdb.defaultcf.target-file-size-base", "64MB"));
    try (RocksKvEngine engine = RocksKvEngine.open(directory, config)) {
      write(engine, 1, RANDOM_ROWS, VALUE_BYTES);
      write(engine, 2, PADDED_ROWS, VALUE_BYTES / 50);
      engine.compactRange(Cf.DEFAULT, Bytes.EMPTY, Bytes.EMPTY, true);
      assertRows(engine, key(1, 0), key(2, 0), RANDOM_ROWS);
      ReadCounters before = engine.readCounters();

      assertThat(engine.approximateSize(Cf.DEFAULT, key(1, 100), key(1, 108))).isPositive();

      assertThat(engine.readCounters().since(before).blockReads()).isZero();
    }
  }

  private static void assertRows(RocksKvEngine engine, byte[] start, byte[] end, long rows) {
    assertThat(engine.approximateSize(Cf.DEFAULT, start, end))
        .isCloseTo(rows * VALUE_BYTES, withinPercentage(30));
    assertThat(engine.approximateKeys(Cf.DEFAULT, start, end))
        .isCloseTo(rows, withinPercentage(30));
  }

  private static void write(RocksKvEngine engine, int table, int rows, int randomBytes) {
    SplittableRandom random = new SplittableRandom(table);
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (int row = 0; row < rows; row++) {
        byte[] noise = new byte[randomBytes];
        random.nextBytes(noise);
        batch.put(Cf.DEFAULT, key(table, row), Arrays.copyOf(noise, VALUE_BYTES));
      }
      engine.write(batch, false);
    }
  }

  private static byte[] key(int table, int row) {
    return Bytes.concat(new byte[] {(byte) table}, Numbers.longBytes(row));
  }
}
