package io.rutile.txn.gc;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.rate.RateLimiter;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionFilter;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.testing.CompactingEngine;
import io.rutile.txn.testing.GcFixture;
import io.rutile.txn.testing.QueuePool;
import io.rutile.txn.testing.SingleEngineKv;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compacts arbitrary files in any order, with reports that are delayed, duplicated or lost. */
class VersionFilterTest {
  private final MetricRegistry metrics = new MetricRegistry();
  private final ManualTimers timers = new ManualTimers(1_700_000_000_000L);
  private final VersionFilter filter = new VersionFilter();

  @TempDir private Path directory;

  /** Queues reports until the test processes them. */
  private final class Reports implements VersionFilter.RemainingGarbageListener {
    final List<Runnable> pending = Collections.synchronizedList(new ArrayList<>());
    private final ReportedRows collector;

    Reports(ReportedRows collector) {
      this.collector = collector;
    }

    @Override
    public void report(List<byte[]> rows, SafePoints safePoints) {
      pending.add(() -> collector.report(rows, safePoints));
    }

    void process(Random random) {
      while (!pending.isEmpty()) {
        Runnable report = pending.remove(random.nextInt(pending.size()));
        report.run();
        if (random.nextInt(8) == 0) {
          report.run();
        }
      }
    }
  }

  private ReportedRows newCollector(KvEngine engine, GcMetrics gcMetrics) {
    LocalRemover remover =
        new LocalRemover(engine, new QueuePool(), new RateLimiter(() -> 0, timers), timers);
    return new ReportedRows(
        new ReportedRows.Runner(remover, GcFixture.threadsOn(new QueuePool()), () -> 1),
        gcMetrics,
        () -> false,
        batch -> {},
        ReportedRows.MAX_QUEUED_BYTES);
  }

  @Seeds(60)
  void compactionsRemoveAllGarbageAndPreserveReadsFromTheSafePoint(long seed) {
    Random random = new Random(seed);
    MemoryKvEngine memory = new MemoryKvEngine();
    CompactingEngine engine = new CompactingEngine(memory, filter);
    GcMetrics gcMetrics = new GcMetrics(new MetricRegistry());
    Reports reports = new Reports(newCollector(engine, gcMetrics));
    filter.bind(engine, reports, gcMetrics);
    filter.setEnabled(true);
    try (VersionHistory history = new VersionHistory(memory, new SingleEngineKv(engine))) {
      history.addKeys(random, 8);
      long safePoint = 0;
      while (safePoint < VersionHistory.END_TS) {
        safePoint += 1 + random.nextInt(60);
        filter.setSafePoints(SafePoints.ofCluster(safePoint));
        List<TreeMap<String, String>> before = history.readFrom(safePoint);
        for (int compaction = random.nextInt(6); compaction >= 0; compaction--) {
          compactSome(engine, random);
          assertThat(history.readFrom(safePoint)).as("safe point %s", safePoint).isEqualTo(before);
          history.checkNoOrphans();
          if (random.nextInt(4) == 0) {
            reports.pending.clear(); // Simulates a crash, which loses the queued reports.
          } else if (random.nextBoolean()) {
            reports.process(random);
            assertThat(history.readFrom(safePoint)).as("reports").isEqualTo(before);
          }
        }
      }
      compactAll(engine);
      reports.process(random);
      compactAll(engine);
      reports.process(random);
      history.checkNoOrphans();
      assertThat(history.garbageAt(safePoint)).isZero();
    }
  }

  /** Compacts a random subset of the records, as if they were spread over several files. */
  private static void compactSome(CompactingEngine engine, Random random) {
    int salt = random.nextInt();
    int share = 1 + random.nextInt(4);
    engine.compact(
        Bytes.EMPTY,
        Bytes.EMPTY,
        key -> Math.floorMod(java.util.Arrays.hashCode(key) * 31 + salt, 5) < share);
  }

  private static void compactAll(CompactingEngine engine) {
    engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, true);
  }

  /**
   * A replica installs a snapshot while a report is queued. The report must not remove the Delete
   * that hides a version from the snapshot.
   */
  @Test
  void aReportIsCheckedAgainstTheCurrentData() {
    MemoryKvEngine memory = new MemoryKvEngine();
    CompactingEngine engine = new CompactingEngine(memory, filter);
    GcMetrics gcMetrics = new GcMetrics(metrics);
    Reports reports = new Reports(newCollector(engine, gcMetrics));
    filter.bind(engine, reports, gcMetrics);
    filter.setEnabled(true);
    filter.setSafePoints(SafePoints.ofCluster(20));
    try (VersionHistory history = new VersionHistory(memory, new SingleEngineKv(engine))) {
      byte[] row = KeyCodec.dataKey(history.newKey());
      put(memory, row, 10, new Write(WriteType.DELETE, 9, null));
      compactAll(engine);
      assertThat(reports.pending).hasSize(1);
      put(memory, row, 5, new Write(WriteType.PUT, 4, "old".getBytes(StandardCharsets.UTF_8)));
      reports.process(new Random(1));
      assertThat(history.readAt(20)).isEmpty();
      assertThat(memory.get(Cf.WRITE, KeyCodec.appendTimestamp(row, 5))).isNull();
      assertThat(metricsText()).contains("mvcc_deletion_handled{key_mode=\"txn\"} 1");
    }
  }

  @Test
  void nothingIsDroppedWithoutASafePointOrWhenDisabled() {
    assertThat(filter.begin()).as("not bound to an engine").isNull();
    MemoryKvEngine memory = new MemoryKvEngine();
    GcMetrics gcMetrics = new GcMetrics(metrics);
    filter.bind(memory, newCollector(memory, gcMetrics), gcMetrics);
    filter.setEnabled(true);
    assertThat(filter.begin()).as("no safe point").isNull();
    filter.setSafePoints(SafePoints.ofCluster(0));
    assertThat(filter.begin()).as("safe point 0").isNull();
    filter.setSafePoints(new SafePoints(0, Map.of(3, 10L)));
    assertThat(filter.begin()).as("a keyspace has one").isNotNull();
    filter.setEnabled(false);
    assertThat(filter.begin()).as("switched off").isNull();
    memory.close();
  }

  @Test
  void rawKeysAndRepeatedEntriesOfARecordAreKept() {
    MemoryKvEngine memory = new MemoryKvEngine();
    GcMetrics gcMetrics = new GcMetrics(metrics);
    filter.bind(memory, newCollector(memory, gcMetrics), gcMetrics);
    filter.setEnabled(true);
    filter.setSafePoints(SafePoints.ofCluster(100));
    byte[] row = KeyCodec.dataKey(KeyCodec.encode("row".getBytes(StandardCharsets.UTF_8)));
    put(memory, row, 50, new Write(WriteType.PUT, 4, Bytes.EMPTY));
    CompactionFilter.Run run = filter.begin();
    byte[] put = new Write(WriteType.PUT, 4, Bytes.EMPTY).encode();
    assertThat(run.needsValue("zraw".getBytes(StandardCharsets.UTF_8))).isFalse();
    assertThat(run.needsValue("zraw key of some length".getBytes(StandardCharsets.UTF_8)))
        .isFalse();
    assertThat(run.needsValue(KeyCodec.appendTimestamp(row, 101))).isFalse();
    assertThat(run.needsValue(KeyCodec.appendTimestamp(row, 50)) && run.shouldDrop(put)).isFalse();
    assertThat(run.needsValue(KeyCodec.appendTimestamp(row, 50)))
        .as("kept for a snapshot")
        .isFalse();
    assertThat(run.needsValue(KeyCodec.appendTimestamp(row, 40)) && run.shouldDrop(put)).isTrue();
    run.end();
    memory.close();
  }

  @Seeds(1)
  @Timeout(60)
  void rocksDropsGarbageAndKeepsWhatReadersSee(long seed) {
    GcMetrics gcMetrics = new GcMetrics(metrics);
    Random random = new Random(seed);
    try (RocksKvEngine engine = RocksKvEngine.open(directory, RocksConfig.small(), filter);
        VersionHistory history = new VersionHistory(engine, new SingleEngineKv(engine))) {
      Reports reports = new Reports(newCollector(engine, gcMetrics));
      filter.bind(engine, reports, gcMetrics);
      filter.setEnabled(true);
      history.addKeys(random, 200);
      engine.flush();
      history.addKeys(random, 200);
      Set<List<TreeMap<String, String>>> views = new HashSet<>();
      views.add(history.readFrom(200));
      filter.setSafePoints(SafePoints.ofCluster(200));
      long before = history.garbageAt(200);
      engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, true);
      views.add(history.readFrom(200));
      assertThat(before).isPositive();
      assertThat(history.garbageAt(200)).isLessThan(before);
      while (history.garbageAt(200) > 0) {
        reports.process(random);
      }
      views.add(history.readFrom(200));
      assertThat(views).hasSize(1);
      history.checkNoOrphans();
      assertThat(metricsText()).contains("tikv_gc_compaction_filter_perform{key_mode=\"txn\"}");
    }
  }

  private static void put(MemoryKvEngine engine, byte[] row, long ts, Write write) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.WRITE, KeyCodec.appendTimestamp(row, ts), write.encode());
      engine.write(batch, false);
    }
  }

  private String metricsText() {
    return new String(metrics.scrape(), StandardCharsets.UTF_8);
  }
}
