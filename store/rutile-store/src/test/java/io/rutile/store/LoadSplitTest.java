package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.PeerStat;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Read load reporting and load-based splitting. */
class LoadSplitTest {
  private static final long SECOND = SimClient.SECOND;
  private static final int READS_PER_SECOND = 400;
  private static final int ROWS = 600;
  @TempDir Path directory;

  private SimCluster cluster(long qpsThreshold) {
    RaftstoreConfig config =
        RaftstoreConfig.defaults()
            .with("split.qps-threshold", qpsThreshold)
            .with("split.byte-threshold", "1TB");
    return new SimCluster(61, 1, config, directory);
  }

  private static void read(SimCluster cluster, String key, Consumer<RegionSnapshot> reader) {
    RegionHeartbeatRequest location = ReplicationTest.locate(cluster, key);
    RegionContext context = SimClient.context(location);
    CompletableFuture<RegionSnapshot> done =
        cluster.store(0).snapshot(context, ReadGuard.LEADER).toCompletableFuture();
    cluster.runUntil(done::isDone, SECOND);
    if (!done.isCompletedExceptionally()) {
      try (RegionSnapshot snapshot = done.join()) {
        reader.accept(snapshot);
      }
    }
  }

  private static void readFor(SimCluster cluster, int seconds, int keys) {
    SplittableRandom random = new SplittableRandom(7);
    repeatFor(
        cluster,
        seconds,
        () -> {
          for (int i = 0; i < READS_PER_SECOND / 10; i++) {
            String key = key(random.nextInt(keys));
            read(cluster, key, snapshot -> snapshot.get(Cf.DEFAULT, SimClient.bytes(key)));
          }
        });
  }

  private static String key(int row) {
    return "key-%03d".formatted(row);
  }

  /** Runs the reads ten times a second. */
  private static void repeatFor(SimCluster cluster, int seconds, Runnable reads) {
    long end = cluster.clock().monotonicNanos() + seconds * SECOND;
    while (cluster.clock().monotonicNanos() < end) {
      reads.run();
      long next = cluster.clock().monotonicNanos() + SECOND / 10;
      while (cluster.clock().monotonicNanos() < next) {
        cluster.step(next);
      }
    }
  }

  @Test
  void aHotRegionSplitsInTheMiddleOfItsReads() {
    try (SimCluster cluster = cluster(READS_PER_SECOND / 2)) {
      SimClient client = new SimClient(cluster);
      for (int i = 0; i < 100; i++) {
        client.put("key-%03d".formatted(i), "value");
      }
      readFor(cluster, 8, 100);
      assertThat(cluster.store(0).regions()).as("eight seconds are not enough").hasSize(1);
      readFor(cluster, 8, 100);
      assertThat(cluster.store(0).regions().size()).isGreaterThan(1);
      Region right = ReplicationTest.locate(cluster, "key-099").getRegion();
      assertThat(right.getStartKey().toStringUtf8()).isBetween("key-030", "key-070");
      assertThat(client.get("key-000") + client.get("key-099")).isEqualTo("valuevalue");
    }
  }

  enum ReadPattern {
    SORTED_BATCH_GETS,
    SCANS_WITH_A_LIMIT,
    FULL_SCANS,
    FULL_SCANS_IN_PLACE
  }

  @ParameterizedTest
  @EnumSource
  void aHibernatedRegionSplitsNearTheMiddleOfTheRowsThatAreRead(ReadPattern pattern) {
    try (SimCluster cluster = cluster(10)) {
      SimClient client = new SimClient(cluster);
      for (int i = 0; i < ROWS; i++) {
        client.put(key(i), "value");
      }
      cluster.runNanos(30 * SECOND);
      SplittableRandom random = new SplittableRandom(7);

      repeatFor(
          cluster,
          25,
          () -> {
            for (int i = 0; i < 3 && cluster.store(0).regions().size() == 1; i++) {
              read(cluster, key(0), snapshot -> read(pattern, snapshot, random));
            }
          });

      Region right = ReplicationTest.locate(cluster, key(ROWS)).getRegion();
      assertThat(right.getStartKey().toStringUtf8()).isBetween(key(ROWS / 3), key(2 * ROWS / 3));
    }
  }

  private static void read(ReadPattern pattern, RegionSnapshot snapshot, SplittableRandom random) {
    switch (pattern) {
      case SORTED_BATCH_GETS ->
          snapshot.multiGet(
              Cf.DEFAULT,
              random
                  .ints(100, 0, ROWS)
                  .sorted()
                  .mapToObj(row -> SimClient.bytes(key(row)))
                  .toList());
      case SCANS_WITH_A_LIMIT -> scan(snapshot, random.nextInt(ROWS), 5);
      case FULL_SCANS -> scan(snapshot, 0, ROWS);
      case FULL_SCANS_IN_PLACE -> {
        try (InPlaceCursor rows =
            snapshot.inPlaceCursor(Cf.DEFAULT, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
          rows.hold();
          for (boolean valid = rows.seekToFirst(); valid; valid = rows.next()) {
            rows.value();
          }
          rows.release();
        }
      }
    }
  }

  private static void scan(RegionSnapshot snapshot, int from, int limit) {
    try (EngineIterator rows =
        snapshot.iterator(
            Cf.DEFAULT, SimClient.bytes(key(from)), Bytes.EMPTY, ReadOptions.DEFAULT)) {
      rows.seekToFirst();
      for (int i = 0; i < limit && rows.valid(); i++, rows.next()) {
        rows.key();
      }
    }
  }

  @Test
  void aSingleHotKeyOrALightLoadCausesNoSplit() {
    try (SimCluster cluster = cluster(READS_PER_SECOND / 2)) {
      new SimClient(cluster).put("key-000", "value");
      readFor(cluster, 25, 1);
      assertThat(cluster.store(0).regions()).hasSize(1);
    }
    try (SimCluster cluster = cluster(READS_PER_SECOND * 2)) {
      new SimClient(cluster).put("key-000", "value");
      readFor(cluster, 25, 100);
      assertThat(cluster.store(0).regions()).hasSize(1);
    }
  }

  @Test
  void heartbeatsReportReadAndWriteLoad() {
    try (SimCluster cluster = cluster(0)) {
      SimClient client = new SimClient(cluster);
      for (int i = 0; i < 50; i++) {
        client.put("key-%03d".formatted(i), "value");
      }
      cluster.runNanos(61 * SECOND);
      readFor(cluster, 125, 100);
      StoreStats stats = cluster.pd().storeStats(cluster.storeId(0));
      assertThat(stats).isNotNull();
      assertThat(stats.getKeysRead()).isGreaterThan(READS_PER_SECOND * 5);
      assertThat(stats.getQueryStats().getGet()).isEqualTo(stats.getKeysRead());
      assertThat(stats.getSlowScore()).isEqualTo(1);
      PeerStat hot = stats.getPeerStats(0);
      RegionHeartbeatRequest region = ReplicationTest.locate(cluster, "key-000");
      assertThat(hot.getRegionId()).isEqualTo(region.getRegion().getId());
      assertThat(hot.getReadKeys()).isEqualTo(stats.getKeysRead());
      assertThat(region.getQueryStats().getGet()).isGreaterThan(READS_PER_SECOND * 30);
      client.put("key-000", "other");
      cluster.runNanos(61 * SECOND);
      RegionHeartbeatRequest later = ReplicationTest.locate(cluster, "key-000");
      assertThat(later.getQueryStats().getPut()).isEqualTo(1);
      assertThat(later.getKeysWritten()).isEqualTo(1);
    }
  }
}
