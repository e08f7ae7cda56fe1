package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.region.observe.TxnHooks;
import io.rutile.store.heal.HashComparison;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimPd;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Consistency checks never report equal replicas as different, and find an injected difference. */
class ConsistencyTest {
  private static final long SECOND = SimClient.SECOND;
  @TempDir Path directory;

  private SimCluster cluster(long seed, Duration interval) {
    RaftstoreConfig config =
        RaftstoreConfig.defaults()
            .with("raftstore.consistency-check-interval", interval)
            .with("raftstore.scrub-recheck-delay", Duration.ofMinutes(1));
    return new SimCluster(seed, 3, config, directory);
  }

  /** Changes a value on one store, bypassing Raft. */
  private static void corrupt(SimCluster cluster, int index, String key, String value) {
    try (WriteBatch batch = cluster.engine(index).newWriteBatch()) {
      batch.put(Cf.DEFAULT, SimClient.bytes("z" + key), SimClient.bytes(value));
      cluster.engine(index).write(batch, true);
    }
  }

  private static CompletableFuture<HashComparison> check(SimCluster cluster, String key) {
    RegionHeartbeatRequest location = cluster.pd().locate(SimClient.bytes(key));
    assertThat(location).isNotNull();
    return cluster
        .store(cluster.indexOf(location.getLeader().getStoreId()))
        .checkConsistency(location.getRegion().getId())
        .toCompletableFuture();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void theReplicaThatDiffersFromTheMajorityIsReportedEvenIfItLeads(int corruptStore) {
    try (SimCluster cluster = replicatedCluster(71)) {
      corrupt(cluster, corruptStore, "a", "wrong");

      CompletableFuture<HashComparison> check = check(cluster, "a");
      cluster.runNanos(20 * SECOND);
      assertThat(check).isCompleted();
      assertThat(check.join().matches().get(cluster.storeId(1)))
          .isCompletedWithValue(corruptStore == 2);
      assertThat(check.join().matches().get(cluster.storeId(2))).isCompletedWithValue(false);
      assertThat(reportingStores(cluster)).as("one check is no proof").isEmpty();
      cluster.runNanos(50 * SECOND);

      assertThat(reportingStores(cluster)).containsExactly(corruptStore);
      assertThat(new SimClient(cluster).get("a")).isEqualTo("1");
    }
  }

  @Test
  void tikvsRawMethodIsRefusedOnceGcHasRun() {
    SimCluster.UpperLayer collected =
        new SimCluster.UpperLayer() {
          @Override
          public TxnHooks hooks() {
            return new NoOpTxnHooks() {
              @Override
              public OptionalLong gcSafePoint() {
                return OptionalLong.of(1 << 18);
              }
            };
          }
        };
    RaftstoreConfig config =
        RaftstoreConfig.defaults().with("coprocessor.consistency-check-method", "raw");
    try (SimCluster cluster =
        new SimCluster(5, 3, 0, config, directory, (_, _) -> collected, SimPd::new)) {
      new SimClient(cluster).put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      cluster.behaveAsTikv(2);
      CompletableFuture<HashComparison> check = check(cluster, "a");
      cluster.runNanos(SECOND);
      assertThat(check.exceptionNow()).hasMessageContaining("GC has passed");
    }
  }

  @Test
  void quarantineSurvivesSplitAndRestartButNotPeerRemoval() throws IOException {
    try (SimCluster cluster = replicatedCluster(77)) {
      corrupt(cluster, 2, "a", "wrong");
      var _ = check(cluster, "a");
      assertThat(cluster.runUntil(() -> !reportingStores(cluster).isEmpty(), 90 * SECOND)).isTrue();
      split(cluster, "m");
      cluster.runNanos(5 * SECOND);

      cluster.stop(2);
      cluster.start(2);
      assertThat(cluster.store(2).quarantine().regionIds()).hasSize(2);

      Path quarantineFile = directory.resolve("snap-2").resolve("quarantine");
      String stale = Files.readString(quarantineFile);
      cluster.runNanos(5 * SECOND);
      for (RegionStatus replica : cluster.store(2).regions()) {
        ReplicationTest.changePeer(
            cluster, replica.region().getId(), ConfChangeType.RemoveNode, replica.peer());
        cluster.runNanos(2 * SECOND);
      }
      ReplicationTest.replicate(cluster, "a");
      assertThat(quarantineFile).doesNotExist();

      cluster.stop(2);
      Files.writeString(quarantineFile, stale + "garbled\n");
      cluster.start(2);
      assertThat(cluster.store(2).quarantine().causes()).isEmpty();
    }
  }

  @Test
  void transientDifferenceIsNotReportedToPd() {
    try (SimCluster cluster = replicatedCluster(74)) {
      corrupt(cluster, 2, "a", "2");
      var _ = check(cluster, "a");
      cluster.runNanos(5 * SECOND);
      assertThat(cluster.store(2).quarantine().mismatches()).isOne();

      corrupt(cluster, 0, "a", "2");
      corrupt(cluster, 1, "a", "2");
      cluster.runNanos(200 * SECOND);

      assertThat(reportingStores(cluster)).isEmpty();
    }
  }

  @Test
  void missedRangeDestructionIsNotReportedBeforeTheNextGcRound() {
    try (SimCluster cluster = new SimCluster(76, 3, RaftstoreConfig.defaults(), directory)) {
      cluster.allowDifferentReplicas();
      new SimClient(cluster).put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      corrupt(cluster, 2, "dropped", "row");
      var _ = check(cluster, "a");
      cluster.runNanos(660 * SECOND);
      var _ = check(cluster, "a");
      cluster.runNanos(5 * SECOND);
      assertThat(cluster.store(2).quarantine().mismatches()).isEqualTo(2);
      assertThat(reportingStores(cluster)).isEmpty();
    }
  }

  @Test
  void withoutAMajorityNoReplicaIsReported() {
    try (SimCluster cluster = replicatedCluster(75)) {
      corrupt(cluster, 1, "a", "2");
      corrupt(cluster, 2, "a", "3");
      var _ = check(cluster, "a");

      cluster.runNanos(200 * SECOND);

      assertThat(cluster.store(0).quarantine().mismatches()).isEqualTo(2);
      assertThat(reportingStores(cluster)).isEmpty();
    }
  }

  private SimCluster replicatedCluster(long seed) {
    SimCluster cluster = cluster(seed, Duration.ZERO);
    cluster.allowDifferentReplicas();
    new SimClient(cluster).put("a", "1");
    ReplicationTest.replicate(cluster, "a");
    return cluster;
  }

  private static List<Integer> reportingStores(SimCluster cluster) {
    return IntStream.range(0, cluster.size())
        .filter(i -> cluster.pd().storeStats(cluster.storeId(i)).getDamagedRegionsIdCount() > 0)
        .boxed()
        .toList();
  }

  @Test
  void checksRunPeriodicallyWhenAnIntervalIsSet() {
    try (SimCluster cluster = cluster(72, Duration.ofSeconds(5))) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      split(cluster, "m");
      cluster.runNanos(30 * SECOND);
      corrupt(cluster, 1, "n", "wrong");
      assertThatThrownBy(() -> cluster.runNanos(60 * SECOND))
          .isInstanceOf(CorruptionException.class)
          .hasMessageContaining("consistency check failed, replicas differ");
    }
  }

  @Test
  void onlyALeaderCanStartACheck() {
    try (SimCluster cluster = cluster(73, Duration.ZERO)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      RegionHeartbeatRequest location = ReplicationTest.locate(cluster, "a");
      int follower = (cluster.indexOf(location.getLeader().getStoreId()) + 1) % 3;
      CompletionStage<HashComparison> onFollower =
          cluster.store(follower).checkConsistency(location.getRegion().getId());
      CompletionStage<HashComparison> onUnknownRegion =
          cluster.store(follower).checkConsistency(4711);
      cluster.runNanos(SECOND);
      assertThat(onFollower).isCompletedExceptionally();
      assertThat(onUnknownRegion).isCompletedExceptionally();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void equalReplicasNeverDifferUnderWritesSplitsAndCrashes(long seed) {
    try (SimCluster cluster = cluster(seed, Duration.ofSeconds(1))) {
      SimClient client = new SimClient(cluster);
      SplittableRandom random = new SplittableRandom(seed);
      client.put("key-5", "1");
      ReplicationTest.replicate(cluster, "key-5");
      List<CompletableFuture<HashComparison>> checks = new ArrayList<>();
      cluster.network().setDropAndDuplicateRates(0.02, 0.02);
      for (int step = 0; step < 60; step++) {
        for (int i = 0; i < 8; i++) {
          var ignored = client.tryPut("key-" + random.nextInt(100), "value-" + step + "-" + i);
        }
        checks.add(check(cluster, "key-" + random.nextInt(100)));
        if (step == 20) {
          split(cluster, "key-5");
        }
        if (step == 40) {
          cluster.crash(2);
          cluster.start(2);
        }
        cluster.runNanos(random.nextLong(SECOND / 2));
      }
      cluster.network().heal();
      cluster.runNanos(30 * SECOND);
      assertThat(checks.stream().filter(c -> c.isDone() && !c.isCompletedExceptionally()).count())
          .as("checks that ran, seed %d", seed)
          .isGreaterThan(10);
    }
  }

  private static void split(SimCluster cluster, String splitKey) {
    RegionHeartbeatRequest location = ReplicationTest.locate(cluster, splitKey);
    Region region = location.getRegion();
    var ignored =
        cluster
            .store(cluster.indexOf(location.getLeader().getStoreId()))
            .splitRegion(
                region.getId(), region.getRegionEpoch(), List.of(SimClient.bytes(splitKey)));
  }
}
