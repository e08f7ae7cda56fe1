package io.rutile.txn.gc;

import static io.rutile.txn.testing.GcFixture.T0;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import io.rutile.txn.pool.TaskPools;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.testing.GcFixture;
import io.rutile.txn.upgrade.OrphanSweep;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjIntConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests GC on RocksDB with real threads by measuring the size of the SST files. */
class SpaceReclaimTest {
  private final VersionFilter filter = new VersionFilter();
  private final Random random = new Random(1);

  @TempDir private Path directory;
  private RocksKvEngine engine;
  private GcFixture store;
  private TaskPool pool;
  private TaskPool tasks;
  private GcWorker worker;

  @BeforeEach
  void open() {
    engine = RocksKvEngine.open(directory, RocksConfig.small(), filter);
    store = new GcFixture(engine);
    TaskPools pools = TaskPools.threads(Clock.system(), new MetricRegistry());
    pool = pools.create("gc-worker", 1, 16);
    tasks = pools.create("gc-task", 1, 1);
    worker =
        store.newWorker(
            filter, new GcThreads(tasks, step -> tasks.resume(Priority.LOW, step), pool));
  }

  @AfterEach
  void close() {
    worker.close();
    tasks.close();
    pool.close();
    engine.close();
  }

  @Test
  void spaceOfOverwrittenAndDeletedRowsIsReclaimed() throws IOException {
    checkSpaceIsReclaimed(true);
  }

  @Test
  void spaceIsReclaimedWithoutTheCompactionFilter() throws IOException {
    checkSpaceIsReclaimed(false);
  }

  private void checkSpaceIsReclaimed(boolean withFilter) throws IOException {
    GcSettings defaults = GcSettings.defaults();
    worker.setSettings(
        new GcSettings(
            512,
            3,
            0,
            withFilter,
            1.1,
            true,
            false,
            defaults.compactAt(),
            defaults.pollInterval()));
    writeTwiceAndDeleteMost(5000, 400);
    long before = sstBytes();
    store.safePoint = T0 + 100;
    worker.start(GcJob.NONE);
    // Without the filter only the default CF is compacted; the write CF keeps its tombstones.
    awaitSpace(500, withFilter ? before / 10 : before / 5);
  }

  @Test
  void aFewLargeRowsAmongManySmallOnesAreCollectedByBytes() throws IOException {
    GcSettings defaults = GcSettings.defaults();
    GcSettings.CompactionThresholds oneMegabyte =
        new GcSettings.CompactionThresholds(50_000, 20, 1 << 20);
    worker.setSettings(
        new GcSettings(512, 3, 0, true, 1.1, true, false, oneMegabyte, defaults.pollInterval()));
    write(1000, (batch, i) -> GcFixture.put(batch, row(i), T0, value(i < 10 ? 300_000 : 300)));
    write(10, (batch, i) -> delete(batch, i));
    store.safePoint = T0 + 100;
    worker.start(GcJob.NONE);
    awaitSpace(990, 600_000);
  }

  @Test
  void theSweepFreesTheSpaceOfOrphans() throws IOException {
    write(500, (batch, i) -> GcFixture.put(batch, row(i * 10), T0 + 10, value(400)));
    write(
        5000,
        (batch, i) -> batch.put(Cf.DEFAULT, KeyCodec.appendTimestamp(row(i), T0), value(400)));
    long before = sstBytes();
    store.safePoint = T0 + 100;
    GcSettings defaults = GcSettings.defaults();
    worker.setSettings(
        new GcSettings(
            512, 3, 0, true, 1.1, true, true, defaults.compactAt(), defaults.pollInterval()));
    new OrphanSweep(
            worker.runtime(), new OrphanSweep.Host(APIVersion.V1, new byte[] {1}, data -> false))
        .start();
    awaitSpace(500, before / 5);
  }

  /**
   * The compaction reports 1.1 million dead values while the worker is too busy to process any of
   * them.
   */
  @Test
  @Tag("night")
  void spaceIsReclaimedEvenIfTheReportQueueOverflows() throws IOException {
    worker.start(GcJob.NONE);
    int rows = 600_000;
    writeTwiceAndDeleteMost(rows, 40);
    long before = sstBytes();
    CompletableFuture<Void> compacted = new CompletableFuture<>();
    pool.resume(
        Priority.LOW,
        () -> {
          filter.setSafePoints(SafePoints.ofCluster(T0 + 100));
          engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, true);
          compacted.complete(null);
        });
    compacted.join();
    store.safePoint = T0 + 100;
    awaitSpace(rows / 10, before / 10);
  }

  private void awaitSpace(long liveRows, long maxBytes) {
    await()
        .atMost(Duration.ofMinutes(2))
        .pollInSameThread()
        .untilAsserted(() -> {
          store.advanceOnePoll();
          assertThat(sstBytes()).isLessThan(maxBytes);
          assertThat(store.count(Cf.DEFAULT)).isEqualTo(liveRows);
          assertThat(store.count(Cf.WRITE)).isEqualTo(liveRows);
        });
  }

  private void writeTwiceAndDeleteMost(int rows, int valueBytes) {
    write(rows, (batch, i) -> GcFixture.put(batch, row(i), T0, value(valueBytes)));
    write(rows, (batch, i) -> GcFixture.put(batch, row(i), T0 + 10, value(valueBytes)));
    write(
        rows,
        (batch, i) -> {
          if (i % 10 != 0) {
            delete(batch, i);
          }
        });
  }

  private static void delete(WriteBatch batch, int i) {
    GcFixture.commit(batch, row(i), new Write(WriteType.DELETE, T0 + 20, null));
  }

  private void write(int rows, ObjIntConsumer<WriteBatch> change) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (int i = 0; i < rows; i++) {
        change.accept(batch, i);
        if (batch.count() >= 1000) {
          engine.write(batch, false);
          batch.clear();
        }
      }
      engine.write(batch, false);
    }
    engine.flush();
  }

  private static byte[] row(int i) {
    return GcFixture.row("row" + (10_000_000 + i));
  }

  private byte[] value(int length) {
    byte[] value = new byte[length];
    random.nextBytes(value);
    return value;
  }

  private long sstBytes() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.toString().endsWith(".sst"))
          .mapToLong(file -> file.toFile().length())
          .sum();
    }
  }
}
