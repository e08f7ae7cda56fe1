package io.rutile.txn.gc;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionFilter.Run;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.testing.GcFixture;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The compaction filter also sees range-deleted records. They must not cause it to drop older
 * versions that were restored afterwards.
 */
class RestoreOverDeletionTest {
  /** Enough rows for their deletion to use a range tombstone. */
  private static final int ROWS = 5000;

  private static final byte[] PUT = new Write(WriteType.PUT, 1, new byte[1]).encode();

  private final VersionFilter filter = new VersionFilter();
  @TempDir private Path directory;
  private KvEngine engine;

  @BeforeEach
  void open() {
    engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small(), filter);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  @ParameterizedTest
  @CsvSource({"true,false", "false,false", "true,true"})
  void rowsRestoredOverARangeTombstoneSurviveGc(boolean ingests, boolean restarts) {
    write(ROWS, 30);
    compact();
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.deleteRange(Cf.WRITE, row(0), row(ROWS));
      engine.write(batch, true);
    }
    if (restarts) {
      close();
      open();
    }
    if (ingests) {
      ingest(ROWS, 20);
      ingest(ROWS, 10);
    } else {
      write(ROWS, 20);
      write(ROWS, 10);
    }

    enableGc();
    compact();

    assertThat(new GcFixture(engine).count(Cf.WRITE)).isEqualTo(ROWS);
    assertThat(engine.get(Cf.WRITE, version(ROWS - 1, 20))).isNotNull();
  }

  @Test
  void keepsOlderVersionWhenNewerOnesTombstoneIsOutsideCompaction() {
    write(1, 10);
    enableGc();
    Run compaction = filter.begin();
    assertThat(compaction.needsValue(version(0, 30)) && compaction.shouldDrop(PUT)).isFalse();
    assertThat(compaction.needsValue(version(0, 10)) && compaction.shouldDrop(PUT)).isFalse();
    compaction.end();
  }

  private void enableGc() {
    filter.bind(engine, (rows, safePoints) -> {}, new GcMetrics(new MetricRegistry()));
    filter.setSafePoints(SafePoints.ofCluster(100));
    filter.setEnabled(true);
  }

  private void compact() {
    engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, true);
  }

  private void write(int rows, long commitTs) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (int row = 0; row < rows; row++) {
        batch.put(Cf.WRITE, version(row, commitTs), PUT);
      }
      engine.write(batch, false);
    }
  }

  private void ingest(int rows, long commitTs) {
    Path file = directory.resolve(commitTs + ".sst");
    try (SstWriter writer = engine.newSstWriter(Cf.WRITE, file)) {
      for (int row = 0; row < rows; row++) {
        writer.put(version(row, commitTs), PUT);
      }
      writer.finish();
    }
    engine.ingest(Cf.WRITE, KeyRange.ALL, List.of(file), true);
  }

  private static byte[] version(int row, long commitTs) {
    return KeyCodec.appendTimestamp(row(row), commitTs);
  }

  private static byte[] row(int row) {
    return GcFixture.row("row" + (100_000 + row));
  }
}
