package io.rutile.txn.gc;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.raw.RawCollector;
import io.rutile.txn.testing.GcFixture;
import io.rutile.txn.testing.QueuePool;
import io.rutile.txn.testing.SingleEngineKv;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class GcWorkerTest {
  private static final long POLL_NANOS = Duration.ofSeconds(10).toNanos();

  private final VersionHistory history = new VersionHistory();
  private final ManualTimers timers = new ManualTimers(1_700_000_000_000L);
  private final MetricRegistry metrics = new MetricRegistry();
  private final List<Long> sweptAt = new ArrayList<>();
  private long safePoint;
  private long regionId = SingleEngineKv.REGION_ID;
  private long extraIndex;

  @AfterEach
  void close() {
    history.close();
  }

  @Test
  void followsTheSafePointAndSkipsARegionThatHasNothingDue() {
    history.addKeys(new Random(1), 10);
    GcWorker worker = start(GcSettings.defaults());
    assertThat(sweptAt).as("no safe point yet").isEmpty();
    safePoint = 80;
    poll();
    assertThat(writeRecordCount()).isPositive();
    int rounds = sweptAt.size();
    poll();
    assertThat(sweptAt).as("the safe point has not moved").hasSize(rounds);
    safePoint = VersionHistory.END_TS;
    poll();
    poll();
    assertThat(sweptAt.size()).isGreaterThan(rounds);
    safePoint = VersionHistory.END_TS + 1;
    poll();
    rounds = sweptAt.size();
    safePoint = VersionHistory.END_TS + 1000;
    poll();
    assertThat(sweptAt).as("nothing was written and nothing is due").hasSize(rounds);
    assertThat(metricsText())
        .contains("tikv_gcworker_autogc_safe_point " + (double) safePoint)
        .contains("tikv_gcworker_gc_keys{cf=\"write\",key_mode=\"txn\",tag=\"deleted\"}");
    extraIndex++;
    safePoint++;
    poll();
    assertThat(sweptAt.size()).as("the region was written to").isGreaterThan(rounds);
    worker.close();
  }

  @Test
  void respectsTheWriteLimitAndAppliesANewOneOnline() {
    history.addKeys(new Random(2), 100);
    safePoint = VersionHistory.END_TS;
    GcWorker worker = start(settings(1, 100));
    long initialRecords = writeRecordCount();
    timers.advanceNanos(Duration.ofSeconds(2).toNanos());
    assertThat(writeRecordCount())
        .as("throttled to 100 bytes per second")
        .isGreaterThan(initialRecords / 2);
    worker.setSettings(settings(1, 0));
    timers.advanceNanos(Duration.ofSeconds(5).toNanos());
    long remainingRecords = writeRecordCount();
    timers.advanceNanos(Duration.ofSeconds(60).toNanos());
    assertThat(writeRecordCount()).as("GC had already finished").isEqualTo(remainingRecords);
    worker.close();
  }

  @Test
  void retriesAnUnreachableRegion() {
    history.addKeys(new Random(3), 10);
    long before = writeRecordCount();
    safePoint = VersionHistory.END_TS;
    regionId = 99;
    GcWorker worker = start(GcSettings.defaults());
    assertThat(writeRecordCount()).isEqualTo(before);
    assertThat(metricsText()).contains("tikv_gcworker_gc_task_fail_vec{task=\"gc\"} 1");
    regionId = SingleEngineKv.REGION_ID;
    poll();
    assertThat(writeRecordCount()).isLessThan(before);
    worker.close();
  }

  @Test
  void aWriteFromAnOldTermIsRejected() {
    history.addKeys(new Random(4), 10);
    long before = writeRecordCount();
    history.raftKv.holdProposals();
    safePoint = VersionHistory.END_TS;
    GcWorker worker = start(settings(2, 1));
    assertThat(history.raftKv.heldProposals()).isEqualTo(1);
    history.raftKv.nextTerm();
    history.raftKv.releaseProposals();
    timers.advanceNanos(Duration.ofHours(1).toNanos());
    assertThat(writeRecordCount()).as("later rounds continue in the new term").isLessThan(before);
    worker.close();
  }

  @Test
  void keyspacesHaveTheirOwnSafePointWhereARegionIsWithinOne() {
    SafePoints points = new SafePoints(50, Map.of(1, 10L, 2, 70L));
    assertThat(points.forRange(bound('x', 1), bound('x', 2))).isEqualTo(10);
    assertThat(points.forRange(bound('x', 2), bound('x', 3))).isEqualTo(70);
    assertThat(points.forRange(bound('x', 3), bound('x', 4))).isEqualTo(50);
    assertThat(points.forRange(bound('r', 1), bound('x', 2))).isEqualTo(10);
    assertThat(points.forRange(Bytes.EMPTY, bound('x', 1))).isEqualTo(10);
    assertThat(SafePoints.ofCluster(50).forRange(bound('x', 1), bound('x', 2))).isEqualTo(50);
  }

  private static byte[] bound(char mode, int keyspace) {
    return io.rutile.base.codec.storage.KeyCodec.encode(
        new byte[] {(byte) mode, 0, 0, (byte) keyspace});
  }

  private static GcSettings settings(int batchKeys, long bytesPerSecond) {
    GcSettings defaults = GcSettings.defaults();
    return new GcSettings(
        batchKeys,
        3,
        bytesPerSecond,
        false,
        1.1,
        true,
        false,
        defaults.compactAt(),
        defaults.pollInterval());
  }

  private GcWorker start(GcSettings settings) {
    GarbageSweep counting =
        (snapshot, from, params) -> {
          sweptAt.add(params.safePoint());
          return VersionSweep.next(snapshot, from, snapshot.endKey(), params);
        };
    QueuePool gcThread = new QueuePool();
    GcWorker worker =
        new GcWorker(
            new GcWorker.Dependencies(
                () -> CompletableFuture.completedFuture(SafePoints.ofCluster(safePoint)),
                List::of,
                history.engine,
                new VersionFilter(),
                GcFixture.threadsOn(gcThread),
                gcThread,
                timers,
                timers,
                metrics),
            settings,
            () -> false);
    worker.start(new RawCollector(worker.runtime(), history.raftKv, this::leaderRegions, counting));
    return worker;
  }

  private List<RawCollector.LeaderRegion> leaderRegions() {
    try (RegionSnapshot snapshot = history.snapshot()) {
      return List.of(
          new RawCollector.LeaderRegion(
              Context.newBuilder().setRegionId(regionId).build(),
              Bytes.EMPTY,
              Bytes.EMPTY,
              snapshot.dataVersion() + extraIndex));
    }
  }

  private void poll() {
    timers.advanceNanos(POLL_NANOS);
  }

  private long writeRecordCount() {
    long count = 0;
    try (RegionSnapshot snapshot = history.snapshot();
        EngineIterator writes =
            snapshot.iterator(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
      for (boolean valid = writes.seekToFirst(); valid; valid = writes.next()) {
        count++;
      }
    }
    return count;
  }

  private String metricsText() {
    return new String(metrics.scrape(), StandardCharsets.UTF_8);
  }
}
