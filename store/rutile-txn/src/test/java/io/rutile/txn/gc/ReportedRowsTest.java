package io.rutile.txn.gc;

import static io.rutile.txn.testing.GcFixture.T0;
import static io.rutile.txn.testing.GcFixture.row;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.rate.RateLimiter;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.txn.testing.GcFixture;
import io.rutile.txn.testing.QueuePool;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReportedRowsTest {
  private static final SafePoints SAFE_POINTS = SafePoints.ofCluster(T0 + 1_000_000);

  private final MemoryKvEngine memory = new MemoryKvEngine();
  private final GcFixture store = new GcFixture(memory);
  private final List<GarbageSweep.Batch> batches = new ArrayList<>();

  @AfterEach
  void close() {
    memory.close();
  }

  private ReportedRows collector(KvEngine engine, long maxQueuedBytes) {
    RateLimiter unlimited = new RateLimiter(() -> 0, store.timers);
    LocalRemover remover = new LocalRemover(engine, new QueuePool(), unlimited, store.timers);
    GcMetrics metrics = new GcMetrics(new MetricRegistry());
    return new ReportedRows(
        new ReportedRows.Runner(remover, GcFixture.threadsOn(new QueuePool()), () -> 1),
        metrics,
        () -> false,
        batches::add,
        maxQueuedBytes);
  }

  private void putVersions(byte[] row, int count) {
    try (WriteBatch batch = memory.newWriteBatch()) {
      for (int i = 0; i < count; i++) {
        GcFixture.put(batch, row, T0 + 2L * i, new byte[300]);
      }
      memory.write(batch, false);
    }
  }

  @Test
  void rowsThatDoNotFitTheQueueAreRememberedAsOneRange() {
    ReportedRows rows = collector(memory, 10);
    rows.report(List.of(row("m"), row("x")), SAFE_POINTS);
    rows.report(List.of(row("c"), row("d")), SAFE_POINTS);
    assertThat(rows.takeMissed()).containsExactly(new KeyRange(row("c"), Bytes.next(row("x"))));
    assertThat(rows.takeMissed()).isEmpty();
  }

  @Test
  void missedRowsDoNotCoverTheRegionsBetweenThem() {
    ReportedRows rows = collector(memory, 10);
    TreeSet<byte[]> starts = new TreeSet<>(Bytes.ORDER);
    starts.addAll(List.of(row("a"), row("e"), row("w")));
    rows.setRegionStarts(starts);
    rows.report(List.of(row("c"), row("d"), row("x")), SAFE_POINTS);
    assertThat(rows.takeMissed())
        .containsExactly(
            new KeyRange(row("c"), Bytes.next(row("d"))),
            new KeyRange(row("x"), Bytes.next(row("x"))));
  }

  @Test
  void failedWriteKeepsTheDataAndMarksTheRowAsMissed() {
    putVersions(row("a"), 2);
    KvEngine failing =
        new ForwardingEngine(memory) {
          @Override
          public void write(WriteBatch batch, boolean sync) {
            throw new EngineException(EngineException.Kind.NO_SPACE, "the disk is full");
          }
        };
    ReportedRows rows = collector(failing, ReportedRows.MAX_QUEUED_BYTES);
    rows.report(List.of(row("a")), SAFE_POINTS);
    assertThat(store.count(Cf.WRITE)).isEqualTo(store.count(Cf.DEFAULT)).isEqualTo(2);
    assertThat(rows.takeMissed()).containsExactly(new KeyRange(row("a"), Bytes.next(row("a"))));
  }

  @Test
  void aRowWithManyVersionsIsCollectedInBoundedBatches() {
    byte[] hot = row("a".repeat(1000));
    putVersions(hot, 1000);
    putVersions(row("b"), 2);
    collector(memory, ReportedRows.MAX_QUEUED_BYTES).report(List.of(hot, row("b")), SAFE_POINTS);
    assertThat(store.count(Cf.WRITE)).isEqualTo(store.count(Cf.DEFAULT)).isEqualTo(2);
    assertThat(batches).allMatch(batch -> batch.bytes() < GarbageSweep.MAX_BATCH_BYTES + 4096);
  }
}
