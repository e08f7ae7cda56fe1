package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.region.Applied;
import io.rutile.region.RegionErrorException;
import io.rutile.store.disk.DiskActivity.Io;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimLatency;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Replication state in memory and on disk is bounded. */
class ReplicationLimitsTest {
  private static final long SECOND = SimClient.SECOND;
  private static final int MAX_ENTRY_SIZE = 10_000;

  @TempDir Path directory;

  private static RaftstoreConfig config(long maxEntrySize, Duration snapshotGcTimeout) {
    return RaftstoreConfig.defaults()
        .with("raftstore.raft-entry-max-size", maxEntrySize)
        .with("raftstore.snap-gc-timeout", snapshotGcTimeout);
  }

  @Test
  void anIsolatedLeaderRejectsWritesBeforeTheyExhaustMemory() {
    RaftstoreConfig config = config(MAX_ENTRY_SIZE, Duration.ofHours(4));
    try (SimCluster cluster = new SimCluster(81, 3, config, directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      int leader = cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
      for (int i = 0; i < cluster.size(); i++) {
        if (i != leader) {
          cluster.network().cutBoth(cluster.storeId(leader), cluster.storeId(i));
        }
      }
      List<CompletableFuture<Applied>> writes = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        writes.add(client.tryPut("key-" + i, "x".repeat(MAX_ENTRY_SIZE * 9 / 10)));
      }
      assertThat(cluster.runUntil(() -> writes.getLast().isDone(), SECOND)).isTrue();
      assertThat(writes.getLast().exceptionNow())
          .isInstanceOfSatisfying(
              RegionErrorException.class, e -> assertThat(e.error().hasServerIsBusy()).isTrue());
      cluster.network().heal();
      client.put("b", "2");
      assertThat(client.get("b")).isEqualTo("2");
    }
  }

  @Test
  void aBacklogLargerThanTheEntryCacheIsAppliedWindowByWindow() {
    RaftstoreConfig config = RaftstoreConfig.defaults().with("raftstore.entry-cache-bytes", 8192);
    try (SimCluster cluster = new SimCluster(85, 3, config, directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      int leader = cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
      messagesToCatchUp(cluster, client, leader);
      cluster.crash(leader);
      client.put("b", "2");
      assertThat(client.get("b")).isEqualTo("2");
    }
  }

  @ParameterizedTest
  @CsvSource({"DATA, 1", "LOG, 0", "LOG, 1"})
  void aSlowFollowersQueuesDoNotGrowWithItsRegions(Io disk, int logWriters) {
    RaftstoreConfig config =
        RaftstoreConfig.defaults()
            .with("raftstore.entry-cache-bytes", 4096)
            .with("raftstore.append-backlog-bytes", 4096)
            .with("raftstore.store-io-pool-size", logWriters);
    try (SimCluster cluster = new SimCluster(86, 3, config, directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      List<String> keys = List.of("bcdefghijklmnopqrstuvwxyz".split(""));
      keys.reversed()
          .forEach(key -> {
            MergeTest.split(cluster, "a", key);
            client.put("a", key);
          });
      int leader = cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
      int slow = (leader + 1) % cluster.size();
      for (String key : keys) {
        long region = ReplicationTest.locate(cluster, key).getRegion().getId();
        assertThat(
                cluster.runUntil(() -> cluster.store(slow).region(region).isPresent(), 10 * SECOND))
            .isTrue();
      }
      cluster.latency(slow).set(disk, SimLatency.HUNG);
      keys.forEach(key -> client.put(key, "x".repeat(1000)));
      cluster.runNanos(5 * SECOND);
      assertThat(cluster.latency(slow).queuedBytes()).isBetween(1L, 8192L);

      cluster.latency(slow).heal();
      for (String key : keys) {
        long region = ReplicationTest.locate(cluster, key).getRegion().getId();
        long applied = cluster.store(leader).region(region).orElseThrow().appliedIndex();
        assertThat(
                cluster.runUntil(
                    () ->
                        cluster.store(slow).region(region).orElseThrow().appliedIndex() >= applied,
                    60 * SECOND))
            .isTrue();
      }
    }
  }

  @Test
  void oneLoopMayUseTheWholeStoresLogBacklog() {
    RaftstoreConfig config =
        RaftstoreConfig.defaults()
            .with("raftstore.store-pool-size", 8)
            .with("raftstore.append-backlog-bytes", 640_000);
    try (SimCluster cluster = new SimCluster(86, 3, config, directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      cluster.runNanos(3 * SECOND);
      for (int store = 0; store < cluster.size(); store++) {
        cluster.latency(store).set(Io.LOG, SECOND / 20);
      }
      for (int round = 0; round < 5; round++) {
        CompletableFuture<Applied> large = client.tryPut("b", "x".repeat(100_000));
        cluster.runNanos(SECOND / 50);
        CompletableFuture<Applied> small = client.tryPut("c", "x");
        cluster.runNanos(SECOND / 4);
        assertThat(large).isCompleted();
        assertThat(small).isCompleted();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"0", "1"})
  void anIterationWithSeveralLogBatchesIsDurable(int logWriters) {
    RaftstoreConfig config =
        RaftstoreConfig.defaults()
            .with("raftstore.store-pool-size", 1)
            .with("raftstore.store-io-pool-size", logWriters);
    try (SimCluster cluster = new SimCluster(87, 1, config, directory)) {
      SimClient client = new SimClient(cluster);
      List<String> keys = List.of("d", "c", "b");
      for (String key : keys) {
        client.put("a", key);
        MergeTest.split(cluster, "a", key);
        client.put(key, "1");
      }
      String value = "x".repeat(2 << 20);
      List<CompletableFuture<Applied>> writes =
          keys.stream().map(key -> client.tryPut(key, value)).toList();
      cluster.runNanos(SECOND);
      assertThat(writes).allSatisfy(write -> assertThat(write).isCompleted());

      cluster.crash(0);
      cluster.start(0);
      assertThat(keys).allMatch(key -> value.equals(client.get(key)));
    }
  }

  /**
   * Puts the keys "a" and "n" in regions led by different stores, and returns the ID of the store
   * that leads "a".
   */
  private static long splitAcrossStores(SimCluster cluster, SimClient client) {
    client.put("a", "1");
    ReplicationTest.replicate(cluster, "a");
    MergeTest.split(cluster, "a", "m");
    cluster.runNanos(3 * SECOND);
    long first = ReplicationTest.locate(cluster, "a").getLeader().getStoreId();
    Region right = ReplicationTest.locate(cluster, "n").getRegion();
    ReplicationTest.transferLeader(
        cluster,
        right.getId(),
        right.getPeersList().stream()
            .filter(peer -> peer.getStoreId() != first)
            .findFirst()
            .orElseThrow());
    cluster.runNanos(3 * SECOND);
    client.put("a", "2");
    return first;
  }

  @Test
  void theLeadersLogBacklogDoesNotStarveTheStoresFollowers() {
    RaftstoreConfig config =
        RaftstoreConfig.defaults().with("raftstore.append-backlog-bytes", 400_000);
    try (SimCluster cluster = new SimCluster(86, 3, config, directory)) {
      SimClient client = new SimClient(cluster);
      int slow = cluster.indexOf(splitAcrossStores(cluster, client));
      int other = cluster.indexOf(ReplicationTest.locate(cluster, "n").getLeader().getStoreId());
      cluster.stop(3 - slow - other);
      cluster.latency(slow).set(Io.LOG, SECOND * 3 / 10);

      for (int round = 0; round < 5; round++) {
        CompletableFuture<Applied> bulk = client.tryPut("a", "x".repeat(300_000));
        cluster.runNanos(SECOND / 50);
        CompletableFuture<Applied> small = client.tryPut("n", "y");
        cluster.runNanos(SECOND * 7 / 10);
        assertThat(bulk).isCompleted();
        assertThat(small).isCompleted();
      }
    }
  }

  @Test
  void aFollowersLogBacklogDoesNotDelayTheStoresLeaders() {
    RaftstoreConfig config =
        RaftstoreConfig.defaults()
            .with("raftstore.entry-cache-bytes", 300_000)
            .with("raftstore.append-backlog-bytes", 400_000)
            .with("raftstore.raft-max-size-per-msg", 16_000);
    try (SimCluster cluster = new SimCluster(86, 3, config, directory)) {
      SimClient client = new SimClient(cluster);
      long slow = splitAcrossStores(cluster, client);
      cluster.latency(cluster.indexOf(slow)).set(Io.LOG, SECOND * 8 / 10);

      for (int i = 0; i < 100; i++) {
        client.put("n", "x".repeat(10_000));
        long start = cluster.clock().monotonicNanos();
        client.put("a", "y");
        assertThat(cluster.clock().monotonicNanos() - start).isLessThan(SECOND / 10);
      }
    }
  }

  @Test
  void heartbeatsQueuedForAStuckLoopAreBounded() {
    RaftstoreConfig config =
        RaftstoreConfig.defaults()
            .with("raftstore.notify-capacity", 20)
            .with("raftstore.hibernate-regions", false)
            .with("raftstore.store-io-pool-size", 0);
    try (SimCluster cluster = new SimCluster(89, 3, config, directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      long region = ReplicationTest.locate(cluster, "a").getRegion().getId();
      int leader = cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
      int stuck = (leader + 1) % cluster.size();

      cluster.latency(stuck).set(Io.LOG, SimLatency.HUNG);
      cluster.runNanos(100 * SECOND);
      client.put("a", "2");
      assertThat(cluster.latency(stuck).queuedMessages()).isBetween(20L, 26L);

      cluster.latency(stuck).heal();
      assertThat(cluster.runUntil(() -> hasApplied(cluster, stuck, leader, region), 60 * SECOND))
          .isTrue();
    }
  }

  @Test
  void fetchedEntriesQueuedForASlowLoopAreBounded() {
    RaftstoreConfig config =
        RaftstoreConfig.defaults()
            .with("raftstore.entry-cache-bytes", 4096)
            .with("raftstore.append-backlog-bytes", 4096)
            .with("raftstore.store-io-pool-size", 0);
    try (SimCluster cluster = new SimCluster(88, 3, config, directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      List<String> keys = List.of("bcdefghijklmnopqrstuvwxyz".split(""));
      for (String key : keys.reversed()) {
        MergeTest.split(cluster, "a", key);
        client.put("a", key);
      }
      int leader = cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
      int lagging = (leader + 1) % cluster.size();
      List<Long> regions =
          keys.stream().map(k -> ReplicationTest.locate(cluster, k).getRegion().getId()).toList();
      BooleanSupplier caughtUp =
          () -> regions.stream().allMatch(id -> hasApplied(cluster, lagging, leader, id));
      assertThat(cluster.runUntil(caughtUp, 60 * SECOND)).isTrue();
      cluster.crash(lagging);
      for (int round = 0; round < 2; round++) {
        keys.forEach(key -> client.put(key, "x".repeat(1000)));
      }

      SimLatency slow = cluster.latency(leader);
      slow.set(Io.LOG, SECOND / 100);
      slow.cacheLogReads();
      cluster.start(lagging);
      LongAccumulator peak = new LongAccumulator(Math::max, 0);
      BooleanSupplier done =
          () -> {
            peak.accumulate(slow.queuedBytes());
            return caughtUp.getAsBoolean();
          };
      assertThat(cluster.runUntil(done, 60 * SECOND)).isTrue();
      assertThat(peak.get()).isBetween(1000L, 8192L);
    }
  }

  private static boolean hasApplied(SimCluster cluster, int follower, int leader, long region) {
    long applied = cluster.store(leader).region(region).orElseThrow().appliedIndex();
    return cluster.store(follower).region(region).map(r -> r.appliedIndex()).orElse(0L) >= applied;
  }

  @Test
  void regionsWithAnApplyBacklogDoNotStarveOthers() {
    RaftstoreConfig config =
        RaftstoreConfig.defaults()
            .with("raftstore.entry-cache-bytes", 4 << 20)
            .with("raftstore.apply-pool-size", 1)
            .with("raftstore.cmd-batch", false);
    try (SimCluster cluster = new SimCluster(87, 1, config, directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      List<String> busy = List.of("f", "e", "d", "c", "b");
      for (String key : busy) {
        MergeTest.split(cluster, "a", key);
        client.put("a", "1");
        client.put(key, "1");
      }
      cluster.latency(0).set(Io.DATA, SECOND / 50);
      String fullBatch = "x".repeat(1 << 20);
      List<CompletableFuture<Applied>> backlog = new ArrayList<>();
      for (int round = 0; round < 6; round++) {
        busy.forEach(key -> backlog.add(client.tryPut(key, fullBatch)));
      }
      cluster.runUntil(backlog.getFirst()::isDone, SECOND);

      client.put("a", "2");
      assertThat(backlog.stream().filter(CompletableFuture::isDone).count())
          .isLessThanOrEqualTo(2L * busy.size());
      cluster.runNanos(2 * SECOND);
      assertThat(backlog).allSatisfy(write -> assertThat(write).isCompleted());
    }
  }

  @Test
  void theMessageSizeLimitChangesOnline() {
    RaftstoreConfig config = RaftstoreConfig.defaults();
    try (SimCluster cluster = new SimCluster(83, 3, config, directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      int leader = cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
      long unlimitedCount = messagesToCatchUp(cluster, client, leader);
      cluster.store(leader).configure(config.with("raftstore.raft-max-size-per-msg", 1024));
      assertThat(messagesToCatchUp(cluster, client, leader)).isGreaterThan(unlimitedCount + 40);
    }
  }

  /** Counts the messages sent while a follower catches up on 50 entries of 1 KB. */
  private static long messagesToCatchUp(SimCluster cluster, SimClient client, int leader) {
    int follower = (leader + 1) % cluster.size();
    long region = ReplicationTest.locate(cluster, "a").getRegion().getId();
    cluster.network().cutBoth(cluster.storeId(leader), cluster.storeId(follower));
    for (int i = 0; i < 50; i++) {
      client.put("a", "x".repeat(1000));
    }
    long applied = cluster.store(leader).region(region).orElseThrow().appliedIndex();
    long before = cluster.network().sentCount();
    cluster.network().heal();
    assertThat(
            cluster.runUntil(
                () ->
                    cluster.store(follower).region(region).orElseThrow().appliedIndex() >= applied,
                60 * SECOND))
        .isTrue();
    return cluster.network().sentCount() - before;
  }

  @Test
  void anUnusedSnapshotIsDeleted() {
    RaftstoreConfig config = config(8L << 20, Duration.ofMinutes(5));
    try (SimCluster cluster = new SimCluster(82, 2, config, directory)) {
      new SimClient(cluster).put("a", "1");
      ReplicationTest.changePeer(
          cluster,
          ReplicationTest.locate(cluster, "a").getRegion().getId(),
          ConfChangeType.AddLearnerNode,
          Peer.newBuilder()
              .setId(cluster.pd().allocId())
              .setStoreId(cluster.storeId(1))
              .setRole(PeerRole.Learner)
              .build());
      assertThat(cluster.runUntil(() -> snapshotFileCount() > 0, 60 * SECOND)).isTrue();
      cluster.network().cutBoth(cluster.storeId(0), cluster.storeId(1));
      cluster.runNanos(60 * SECOND);
      assertThat(snapshotFileCount()).as("the snapshot may still be needed").isPositive();
      assertThat(cluster.runUntil(() -> snapshotFileCount() == 0, 600 * SECOND)).isTrue();
    }
  }

  /** Counts the snapshot files that the first store has generated. */
  private long snapshotFileCount() {
    try (Stream<Path> files = Files.list(directory.resolve("snap-0"))) {
      return files.filter(file -> file.getFileName().toString().startsWith("gen_")).count();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
