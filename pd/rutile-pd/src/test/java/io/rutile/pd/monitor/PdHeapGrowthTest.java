package io.rutile.pd.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.meta.HistoryCompactor;
import io.rutile.meta.MemoryMetaStore;
import io.rutile.meta.MetaKv;
import io.rutile.pd.PdHarness;
import io.rutile.pd.cluster.Cluster;
import io.rutile.pd.cluster.ClusterCommand;
import io.rutile.pd.cluster.LeaderEnvironment;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.cluster.LeaderThreads;
import io.rutile.pd.cluster.LocalRecords;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.RegionFile;
import io.rutile.pd.schedule.AdminOperators;
import io.rutile.pd.schedule.hot.HotHistory;
import io.rutile.pd.schedule.operator.OperatorJournal;
import io.rutile.pd.tso.TsoMetrics;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.PeerStat;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.proto.pdpb.TimeInterval;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A leader's heap levels off once its histories are full, after 51 hours. On virtual time, hot
 * regions keep replacing each other, operators start and end, and PD records all of it.
 */
@Tag("night")
class PdHeapGrowthTest {
  private static final int STORES = 4;
  private static final int REGIONS = 20;
  private static final int REPLACED_PER_MINUTE = 4;

  private final ManualClock clock = new ManualClock(1_700_000_000_000L);
  private final MemoryMetaStore store = new MemoryMetaStore(clock);
  private final HistoryCompactor compactor = new HistoryCompactor(clock, store);
  private final Timeline timeline = new Timeline();
  private final Region[] regions = new Region[REGIONS];
  private long lastId = 1_000_000_000;

  @Test
  void theHeapLevelsOff(@TempDir Path directory) {
    MetricRegistry metrics = new MetricRegistry();
    LocalRecords records =
        new LocalRecords(
            () -> new RegionFile(directory.resolve("regions")),
            new HotHistory(directory.resolve("hot")),
            new OperatorJournal(metrics),
            new TsoMetrics(metrics, clock));
    LeaderEnvironment environment =
        new LeaderEnvironment(clock, records, new SplittableRandom(1), LeaderThreads.DEDICATED);
    long term = store.startNextTerm();
    MetaKv meta = new MetaKv(store).inTerm(term);
    List<Long> heapKib = new ArrayList<>();
    // Nothing here asks for a timestamp, so the session has no oracle.
    try (LeaderSession session =
        new LeaderSession(environment, term, 1, meta, null, PdConfig.DEFAULT)) {
      session.bootstrap(store(1), PdHarness.region(2, "", "", 1, 1));
      LongStream.rangeClosed(2, STORES).forEach(id -> session.cluster().putStore(store(id)));
      Servers servers = new Servers(_ -> new CompletableFuture<>(), "http", "pd", List::of);
      Recorder recorder = new Recorder(session, servers, clock, timeline);
      for (int minute = 1; minute <= 84 * 60; minute++) {
        clock.advanceMillis(60_000);
        report(session.cluster(), minute);
        timeline.add(new Event(clock.wallMillis(), "start", "event " + minute));
        session.runMaintenance();
        recorder.record(Optional.empty());
        compactor.sample();
        compactor.compact();
        if (minute % (12 * 60) == 0) {
          heapKib.add(liveHeapKib());
          System.out.printf("live heap after %d hours: %d KiB%n", minute / 60, heapKib.getLast());
        }
      }
      assertThat(session.cluster().image().regions().size()).isEqualTo(REGIONS);
      assertThat(Timeline.read(meta)).hasSize(2_000);
    }

    assertThat(heapKib.getLast() - heapKib.get(4)).as("KiB: %s", heapKib).isLessThan(128);
  }

  private static Store store(long id) {
    return Store.newBuilder()
        .setId(id)
        .setAddress("store-" + id + ":1")
        .setVersion("8.5.0")
        .build();
  }

  private void report(Cluster cluster, int minute) {
    long nowSeconds = clock.wallMillis() / 1000;
    TimeInterval.Builder interval =
        TimeInterval.newBuilder().setStartTimestamp(nowSeconds - 60).setEndTimestamp(nowSeconds);
    List<PeerStat> reads = new ArrayList<>();
    for (int i = 0; i < REGIONS; i++) {
      if (regions[i] == null || (i + minute) % (REGIONS / REPLACED_PER_MINUTE) == 0) {
        regions[i] = PdHarness.region(++lastId, key(i), key(i + 1), minute + 1L, 1, 2, 3);
        cluster.recordSplit(lastId, LongStream.empty());
      }
      Region region = regions[i];
      var heartbeat = PdHarness.healthy(region).setApproximateSize(96 << 20).setInterval(interval);
      heartbeat.setBytesWritten(60 << 20).setKeysWritten(60_000);
      cluster.loop().offer(new ClusterCommand.RegionReport(heartbeat.build(), _ -> true, () -> {}));
      cluster.reportBuckets(
          Buckets.newBuilder()
              .setRegionId(region.getId())
              .setVersion(minute)
              .addAllKeys(List.of(region.getStartKey(), region.getEndKey()))
              .build());
      reads.add(PeerStat.newBuilder().setRegionId(region.getId()).setReadBytes(60 << 20).build());
    }
    for (long id = 1; id <= STORES; id++) {
      var _ =
          cluster.handleStoreHeartbeat(
              StoreStats.newBuilder()
                  .setStoreId(id)
                  .setCapacity(100L << 30)
                  .setAvailable(90L << 30)
                  .setInterval(interval)
                  .addAllPeerStats(id == 1 ? reads : List.of())
                  .build());
      cluster.minResolvedTs().report(id, minute);
    }
    var _ = cluster.submit(new AdminOperators.TransferLeader(lastId, 2));
  }

  private static String key(int index) {
    return index % REGIONS == 0 ? "" : "%08d".formatted(index);
  }

  /** The serial collector leaves some dead objects in place, except in every fourth collection. */
  private static long liveHeapKib() {
    long least = Long.MAX_VALUE;
    for (int i = 0; i < 4; i++) {
      System.gc();
      least = Math.min(least, ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
    }
    return least >> 10;
  }
}
