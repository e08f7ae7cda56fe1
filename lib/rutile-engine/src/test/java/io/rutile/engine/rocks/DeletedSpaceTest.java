package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionCost;
import io.rutile.engine.api.ReadCounters;
import io.rutile.engine.api.SparseRange;
import io.rutile.engine.api.WriteBatch;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests range size estimates and the compaction of deleted data. */
class DeletedSpaceTest {
  private static final int KEYS = 8000;
  private static final int VALUE_BYTES = 2000;
  private static final RocksConfig CONFIG =
      RocksConfig.small().with(Map.of("rocksdb.defaultcf.target-file-size-base", "1MB"));

  @TempDir Path directory;

  private RocksKvEngine engine;
  private long fullBytes;

  @BeforeEach
  void fill() {
    engine = RocksKvEngine.open(directory, CONFIG);
    SplittableRandom random = new SplittableRandom(1);
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (int key = 0; key < KEYS; key++) {
        byte[] randomHalf = new byte[VALUE_BYTES / 2];
        random.nextBytes(randomHalf);
        batch.put(Cf.DEFAULT, Numbers.longBytes(key), Arrays.copyOf(randomHalf, VALUE_BYTES));
      }
      engine.write(batch, false);
    }
    engine.compactRange(Cf.DEFAULT, Bytes.EMPTY, Bytes.EMPTY, true);
    fullBytes = engine.diskUsage().usedBytes();
  }

  @AfterEach
  void close() {
    engine.close();
  }

  @Test
  void sizesAreUncompressedBytes() {
    byte[] start = Numbers.longBytes(1000);
    byte[] end = Numbers.longBytes(4000);

    assertThat(fullBytes).isLessThan(KEYS * VALUE_BYTES * 6L / 10);
    assertThat(engine.approximateSize(Cf.DEFAULT, start, end))
        .isCloseTo(3000L * VALUE_BYTES, withinPercentage(5));
    assertThat(engine.approximateKeys(Cf.DEFAULT, start, end)).isCloseTo(3000, withinPercentage(5));
  }

  @Test
  void tombstonesAreFoundAfterARestartAndFreeTheirSpace() {
    deleteEvery(2);
    engine.close();
    engine = RocksKvEngine.open(directory, CONFIG);
    engine.flush();

    assertThat(reclaimSpace()).isTrue();

    assertThat(engine.diskUsage().usedBytes()).isLessThan(fullBytes * 6 / 10);
    assertThat(reclaimSpace()).isFalse();
  }

  @Test
  void newTombstonesAreFoundOnlyInTheNextPass() {
    delete(0, KEYS / 2, 1);
    engine.flush();
    assertThat(reclaimSpace()).isTrue();
    delete(KEYS / 2, KEYS, 1);
    engine.flush();

    assertThat(reclaimSpace()).as("in the same pass").isFalse();
    assertThat(reclaimSpace()).isTrue();
    assertThat(engine.diskUsage().usedBytes()).isLessThan(fullBytes / 10);
  }

  @Test
  @Tag("night")
  void anIdleEngineFreesWhatAReleasedSnapshotKept() {
    try (var _ = engine.snapshot()) {
      deleteEvery(1);
      engine.compactRange(Cf.DEFAULT, Bytes.EMPTY, Bytes.EMPTY, true);
      assertThat(engine.diskUsage().usedBytes()).isGreaterThan(fullBytes / 2);
      delete(KEYS, KEYS + 1, 1); // RocksDB leaves the file with the latest write alone.
    }

    await().until(() -> engine.diskUsage().usedBytes() < fullBytes / 4);
  }

  @Test
  void aFewTombstonesAreNotWorthACompaction() {
    deleteEvery(20);
    engine.flush();

    assertThat(reclaimSpace()).isFalse();
  }

  @Test
  void aWideFileWithFewTombstonesIsSkippedWithoutOpeningTheFilesBelow() {
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (int key = 0; key < KEYS; key += 10) {
        batch.put(Cf.DEFAULT, Numbers.longBytes(key), Bytes.EMPTY);
      }
      batch.delete(Cf.DEFAULT, Numbers.longBytes(1));
      engine.write(batch, false);
    }
    engine.flush();
    ReadCounters before = engine.readCounters();

    assertThat(engine.findDeletedSpace()).isEmpty();

    // Opening one file reads a few blocks, and there are eight files below.
    assertThat(engine.readCounters().since(before).blockReads()).isBetween(1L, 8L);
  }

  @Test
  void aDeletedRangeFreesItsSpace() {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.deleteRange(Cf.DEFAULT, Numbers.longBytes(10), Numbers.longBytes(KEYS - 10));
      engine.write(batch, false);
    }

    assertThat(reclaimSpace()).isTrue();

    assertThat(engine.diskUsage().usedBytes()).isLessThan(fullBytes / 10);
    assertThat(engine.get(Cf.DEFAULT, Numbers.longBytes(9))).hasSize(VALUE_BYTES);
  }

  private boolean reclaimSpace() {
    Optional<SparseRange> sparseRange = engine.findDeletedSpace();
    sparseRange.ifPresent(sparse ->
        engine.compactRange(sparse.cf(), sparse.range().start(), sparse.range().end(), false));
    return sparseRange.isPresent();
  }

  @Test
  void compactionCostCountsWholeOverlappingFiles() {
    CompactionCost cost =
        engine.compactionCost(Cf.DEFAULT, Numbers.longBytes(10), Numbers.longBytes(60));

    assertThat(cost.rangeBytes()).isBetween(40_000L, 70_000L);
    assertThat(cost.fileBytes()).isBetween(500_000L, 2_000_000L);
  }

  private void deleteEvery(int step) {
    delete(0, KEYS, step);
  }

  private void delete(int from, int to, int step) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (int key = from; key < to; key += step) {
        batch.delete(Cf.DEFAULT, Numbers.longBytes(key));
      }
      engine.write(batch, false);
    }
  }
}
