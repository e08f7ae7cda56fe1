package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.heartbeat.RegionSizes;
import io.rutile.base.heartbeat.StoreConstraints;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.store.disk.DiskSpace;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SingleStoreTest {
  @TempDir Path directory;

  private SimCluster cluster(long seed) {
    return new SimCluster(seed, 1, RaftstoreConfig.defaults(), directory);
  }

  @Test
  void aNewStoreBootstrapsTheClusterAndServes() {
    try (SimCluster cluster = cluster(1)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      assertThat(client.get("a")).isEqualTo("1");
      assertThat(client.get("b")).isEmpty();
    }
  }

  @Test
  void leaseReadCompletesSynchronously() {
    try (SimCluster cluster = cluster(2)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      RegionHeartbeatRequest location = cluster.pd().locate(SimClient.bytes("a"));
      CompletableFuture<RegionSnapshot> read =
          cluster
              .store(0)
              .snapshot(SimClient.context(location), ReadGuard.LEADER)
              .toCompletableFuture();
      assertThat(read).isCompleted();
      read.join().close();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {11, 12, 13, 14, 15, 16})
  void nothingAcknowledgedIsLostInACrash(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    try (SimCluster cluster = cluster(seed)) {
      SimClient client = new SimClient(cluster);
      client.put("first", "0");
      List<String> acknowledged = new ArrayList<>();
      for (int round = 0; round < 8; round++) {
        List<CompletableFuture<?>> writes = new ArrayList<>();
        List<String> keys = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
          String key = "key-" + round + "-" + i;
          keys.add(key);
          writes.add(client.tryPut(key, key));
          if (random.nextInt(4) == 0) {
            cluster.step();
          }
        }
        int steps = random.nextInt(4);
        for (int i = 0; i < steps; i++) {
          cluster.step();
        }
        for (int i = 0; i < keys.size(); i++) {
          if (writes.get(i).isDone() && !writes.get(i).isCompletedExceptionally()) {
            acknowledged.add(keys.get(i));
          }
        }
        cluster.crash(0);
        cluster.start(0);
        for (String key : acknowledged) {
          assertThat(client.get(key)).as("seed %d key %s", seed, key).isEqualTo(key);
        }
      }
      assertThat(acknowledged).isNotEmpty();
    }
  }

  @Test
  void theStoreRestartsAfterLogCompaction() {
    try (SimCluster cluster = cluster(3)) {
      SimClient client = new SimClient(cluster);
      for (int i = 0; i < 200; i++) {
        client.put("key-" + i, "value-" + i);
      }
      cluster.runNanos(30 * SimClient.SECOND);
      cluster.crash(0);
      cluster.start(0);
      for (int i = 0; i < 200; i++) {
        assertThat(client.get("key-" + i)).isEqualTo("value-" + i);
      }
    }
  }

  @Test
  void splitRegionsServeAndSurviveARestart() {
    try (SimCluster cluster = cluster(4)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      client.put("z", "2");
      RegionHeartbeatRequest location = cluster.pd().locate(SimClient.bytes("a"));
      var split =
          cluster
              .store(0)
              .splitRegion(
                  location.getRegion().getId(),
                  location.getRegion().getRegionEpoch(),
                  List.of(SimClient.bytes("m")))
              .toCompletableFuture();
      cluster.runUntil(split::isDone, 10 * SimClient.SECOND);
      assertThat(split.join()).hasSize(2);
      assertThatThrownBy(() -> staleRead(cluster, location))
          .satisfies(
              e -> assertThat(((RegionErrorException) e).error().hasEpochNotMatch()).isTrue());
      cluster.runNanos(5 * SimClient.SECOND);
      client.put("b", "3");
      client.put("y", "4");
      cluster.crash(0);
      cluster.start(0);
      cluster.runNanos(5 * SimClient.SECOND);
      assertThat(cluster.store(0).regions()).hasSize(2);
      assertThat(client.get("a") + client.get("b") + client.get("y") + client.get("z"))
          .isEqualTo("1342");
    }
  }

  @Test
  void aSplitKeepsTheVersionsOfARowTogether() {
    try (SimCluster cluster = cluster(5)) {
      new SimClient(cluster).put("a", "1");
      byte[] row = KeyCodec.encode(SimClient.bytes("m"));
      RegionHeartbeatRequest location = cluster.pd().locate(row);
      var split =
          cluster
              .store(0)
              .splitRegion(
                  location.getRegion().getId(),
                  location.getRegion().getRegionEpoch(),
                  List.of(
                      KeyCodec.appendTimestamp(row, 7),
                      SimClient.bytes("a"),
                      KeyCodec.appendTimestamp(row, 9)))
              .toCompletableFuture();
      cluster.runUntil(split::isDone, 10 * SimClient.SECOND);
      assertThat(split.join())
          .extracting(region -> region.getStartKey().toByteArray())
          .containsExactly(new byte[0], SimClient.bytes("a"), row);
    }
  }

  @Test
  void aRegionThatShrinksWithoutAWriteIsReportedSmaller() {
    try (SimCluster cluster = cluster(6)) {
      SimClient client = new SimClient(cluster);
      for (int i = 0; i < 50; i++) {
        client.put("key-" + i, "x".repeat(10_000));
      }
      assertThat(cluster.runUntil(() -> reportedSize(cluster) > 400_000, 600 * SimClient.SECOND))
          .isTrue();
      cluster.runNanos(60 * SimClient.SECOND); // the region hibernates
      try (WriteBatch batch = cluster.engine(0).newWriteBatch()) {
        batch.deleteRange(Cf.DEFAULT, SimClient.bytes("z"), SimClient.bytes("{"));
        cluster.engine(0).write(batch, true);
      }
      assertThat(cluster.runUntil(() -> reportedSize(cluster) < 1_000, 1_200 * SimClient.SECOND))
          .isTrue();
      assertThat(reportedSize(cluster)).as("0 would mean unknown").isPositive();
    }
  }

  @Test
  void firstHeartbeatIntervalStartsWithTheLeadership() {
    try (SimCluster cluster = cluster(7)) {
      long startSeconds = cluster.clock().wallMillis() / 1000;
      assertThat(cluster.runUntil(() -> !cluster.pd().reports().isEmpty(), 60 * SimClient.SECOND))
          .isTrue();
      assertThat(cluster.pd().reports().getFirst().getInterval().getStartTimestamp())
          .isGreaterThanOrEqualTo(startSeconds);
    }
  }

  @Test
  void almostFullStoreReportsItsConstraintsImmediately() {
    try (SimCluster cluster = cluster(8)) {
      new SimClient(cluster).put("a", "1");
      cluster.runNanos(SimClient.SECOND);
      cluster.disk(0).setUsage(DiskSpace.Usage.ALMOST_FULL);
      cluster.runNanos(2 * SimClient.SECOND);
      Map<String, Long> values = new HashMap<>();
      cluster
          .pd()
          .storeStats(cluster.storeId(0))
          .getOpLatenciesList()
          .forEach(pair -> values.put(pair.getKey(), pair.getValue()));
      assertThat(StoreConstraints.of(values))
          .isEqualTo(
              new StoreConstraints(true, true, false, RegionSizes.TIKV_DEFAULTS, 100L << 20));
    }
  }

  private static long reportedSize(SimCluster cluster) {
    return cluster.pd().locate(SimClient.bytes("key-1")).getApproximateSize();
  }

  private static void staleRead(SimCluster cluster, RegionHeartbeatRequest location) {
    var read =
        cluster
            .store(0)
            .snapshot(SimClient.context(location), ReadGuard.LEADER)
            .toCompletableFuture();
    cluster.runUntil(read::isDone, SimClient.SECOND);
    try {
      read.join().close();
    } catch (CompletionException e) {
      throw (RuntimeException) e.getCause();
    }
  }

  @Test
  void requestForTheWrongRegionStoreOrPeerFailsWithARegionError() {
    try (SimCluster cluster = cluster(5)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      RegionHeartbeatRequest location = cluster.pd().locate(SimClient.bytes("a"));
      assertThat(regionError(cluster, location, c -> c.setRegionId(99)).hasRegionNotFound())
          .isTrue();
      assertThat(
              regionError(cluster, location, c -> c.setPeer(c.getPeer().toBuilder().setStoreId(99)))
                  .hasStoreNotMatch())
          .isTrue();
      assertThat(
              regionError(cluster, location, c -> c.setPeer(c.getPeer().toBuilder().setId(99)))
                  .hasMismatchPeerId())
          .isTrue();
      assertThat(regionError(cluster, location, c -> c.setTerm(1)).hasStaleCommand()).isTrue();
      assertThat(regionError(cluster, location, c -> c.clearRegionEpoch()).getMessage())
          .isEqualTo("missing epoch!");
      assertThat(
              regionError(
                      cluster,
                      location,
                      c -> c.setRegionEpoch(c.getRegionEpoch().toBuilder().setVersion(77).build()))
                  .getEpochNotMatch()
                  .getCurrentRegionsList())
          .hasSize(1);
    }
  }

  private interface ContextModifier {
    void apply(io.rutile.proto.kvrpcpb.Context.Builder context);
  }

  private static io.rutile.proto.errorpb.Error regionError(
      SimCluster cluster, RegionHeartbeatRequest location, ContextModifier modifier) {
    var proto = SimClient.context(location).proto().toBuilder();
    modifier.apply(proto);
    var write =
        cluster
            .store(0)
            .propose(
                RegionContext.of(proto.build()),
                WriteBatchData.of(
                    List.of(
                        new Modify.Put(Cf.DEFAULT, SimClient.bytes("k"), SimClient.bytes("v")))))
            .toCompletableFuture();
    cluster.runUntil(write::isDone, SimClient.SECOND);
    return ((RegionErrorException) write.exceptionNow()).error();
  }
}
