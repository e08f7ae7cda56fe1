package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.SstWriter;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.region.Applied;
import io.rutile.region.RegionErrorException;
import io.rutile.region.observe.ImportedFiles;
import io.rutile.store.disk.DiskActivity.Io;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimPd;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** SST ingestion on all replicas of a region. */
class IngestTest {
  private static final long SECOND = SimClient.SECOND;

  @TempDir Path directory;

  /**
   * One store's uploaded SSTs, which survive restarts. Each SST holds one key, whose value equals
   * the key.
   */
  private final class FakeImportedFiles implements ImportedFiles, SimCluster.UpperLayer {
    private final Map<ByteString, String> keys = new HashMap<>();
    private final List<ByteString> released = new ArrayList<>();
    private int nextFileId;

    @Override
    public ImportedFiles imports() {
      return this;
    }

    @Override
    public boolean ingest(KvEngine engine, List<SSTMeta> files) {
      if (!files.stream().allMatch(file -> keys.containsKey(file.getUuid()))) {
        return false;
      }
      for (SSTMeta file : files) {
        Path sst =
            directory.resolve("import-" + System.identityHashCode(this) + "-" + nextFileId++);
        try (SstWriter writer = engine.newSstWriter(Cf.DEFAULT, sst)) {
          String key = keys.get(file.getUuid());
          writer.put(SimClient.bytes("z" + key), SimClient.bytes(key));
          writer.finish();
        }
        engine.ingest(Cf.DEFAULT, KeyRange.ALL, List.of(sst), true);
      }
      return true;
    }

    @Override
    public void release(List<SSTMeta> files) {
      files.forEach(file -> released.add(file.getUuid()));
    }
  }

  private final Map<Integer, FakeImportedFiles> files = new HashMap<>();

  private SimCluster cluster(long seed) {
    return cluster(seed, 3);
  }

  private SimCluster cluster(long seed, int stores) {
    return new SimCluster(
        seed,
        stores,
        0,
        RaftstoreConfig.defaults(),
        directory,
        (int index, Clock clock) -> files.computeIfAbsent(index, i -> new FakeImportedFiles()),
        SimPd::new);
  }

  private static SSTMeta sstMeta(SimCluster cluster, String key) {
    RegionHeartbeatRequest location = ReplicationTest.locate(cluster, key);
    return SSTMeta.newBuilder()
        .setUuid(ByteString.copyFromUtf8((key + "----------------").substring(0, 16)))
        .setCfName("default")
        .setRegionId(location.getRegion().getId())
        .setRegionEpoch(location.getRegion().getRegionEpoch())
        .setRange(
            Range.newBuilder()
                .setStart(ByteString.copyFromUtf8(key))
                .setEnd(ByteString.copyFromUtf8(key)))
        .build();
  }

  private void upload(SSTMeta file, String key, int... stores) {
    for (int store : stores) {
      files.get(store).keys.put(file.getUuid(), key);
    }
  }

  private static CompletableFuture<Applied> ingest(SimCluster cluster, SSTMeta file) {
    RegionHeartbeatRequest location =
        ReplicationTest.locate(cluster, file.getRange().getStart().toStringUtf8());
    CompletableFuture<Applied> done =
        cluster
            .store(cluster.indexOf(location.getLeader().getStoreId()))
            .ingest(SimClient.context(location), List.of(file))
            .toCompletableFuture();
    cluster.runUntil(done::isDone, 30 * SECOND);
    return done;
  }

  @Test
  void everyReplicaIngestsTheFile() {
    try (SimCluster cluster = cluster(1)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "old");
      ReplicationTest.replicate(cluster, "a");
      SSTMeta a = sstMeta(cluster, "a");
      SSTMeta b = sstMeta(cluster, "b");
      upload(a, "a", 0, 1, 2);
      upload(b, "b", 0, 1, 2);
      assertThat(ingest(cluster, a)).isCompleted();
      client.put("b", "old");
      assertThat(ingest(cluster, b)).isCompleted();
      client.put("b", "new");
      assertThat(client.get("a")).isEqualTo("a");
      assertThat(client.get("b")).isEqualTo("new");
      ReplicationTest.awaitEqualReplicas(cluster);
      assertThat(ReplicationTest.dump(cluster, 0)).containsOnlyKeys("za", "zb");
      cluster.runUntil(() -> files.get(2).released.size() == 2, 30 * SECOND);
      assertThat(files.get(2).released).containsExactly(a.getUuid(), b.getUuid());
    }
  }

  @Test
  void aReplicaWithoutTheFileGetsASnapshot() {
    try (SimCluster cluster = cluster(2)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      int leader = cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
      SSTMeta file = sstMeta(cluster, "b");
      upload(file, "b", leader, (leader + 1) % 3);
      assertThat(ingest(cluster, file)).isCompleted();
      client.put("c", "2");
      assertThat(client.get("b")).isEqualTo("b");
      ReplicationTest.awaitEqualReplicas(cluster);
      assertThat(ReplicationTest.dump(cluster, (leader + 2) % 3)).containsKeys("zb", "zc");
    }
  }

  /** Simulates a leader that loses the file between checking for it and applying the command. */
  @Test
  void leaderWithoutTheFileTransfersLeadership() {
    try (SimCluster cluster = cluster(3)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      int leader = cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
      SSTMeta file = sstMeta(cluster, "b");
      upload(file, "b", (leader + 1) % 3, (leader + 2) % 3);
      assertThat(ingest(cluster, file)).isCompletedExceptionally();
      client.put("c", "2");
      assertThat(client.get("b")).isEqualTo("b");
      ReplicationTest.awaitEqualReplicas(cluster);
    }
  }

  @Test
  void leaderWithoutTheFileLosesItsLeaseBeforeItFailsCommittedWrites() {
    try (SimCluster cluster = cluster(3)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      cluster.runNanos(3 * SECOND);
      RegionHeartbeatRequest location = ReplicationTest.locate(cluster, "a");
      int leader = cluster.indexOf(location.getLeader().getStoreId());
      SSTMeta file = sstMeta(cluster, "b");
      upload(file, "b", (leader + 1) % 3, (leader + 2) % 3);
      cluster.store(leader).ingest(SimClient.context(location), List.of(file));
      CompletableFuture<Boolean> leasedAtFailure =
          client.tryPut("a", "2").handle((_, _) -> cluster.hasLease(leader, file.getRegionId()));
      cluster.runUntil(leasedAtFailure::isDone, 5 * SECOND);
      assertThat(leasedAtFailure).isCompletedWithValue(false);
      assertThat(client.get("a")).isEqualTo("2");

      ReplicationTest.awaitEqualReplicas(cluster);
      cluster.runNanos(3 * SECOND);
      ReplicationTest.transferLeader(cluster, file.getRegionId(), location.getLeader());
      cluster.runNanos(3 * SECOND);
      client.put("a", "3");
      assertThat(cluster.hasLease(leader, file.getRegionId())).as("after the snapshot").isTrue();
    }
  }

  @Test
  void aRetryDoesNotFindTheFileOfAnAppliedIngest() {
    try (SimCluster cluster = cluster(3, 1)) {
      new SimClient(cluster).put("a", "1");
      SSTMeta file = sstMeta(cluster, "b");
      upload(file, "b", 0);
      CompletionStage<Boolean> released =
          cluster
              .store(0)
              .ingest(SimClient.context(ReplicationTest.locate(cluster, "b")), List.of(file))
              .thenApply(_ -> files.get(0).released.contains(file.getUuid()));
      cluster.runNanos(SECOND);
      assertThat(released).isCompletedWithValue(true);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"split", "source", "target"})
  void leaderWithoutTheFileTransfersLeadershipDespiteAPendingRangeChange(String change) {
    try (SimCluster cluster = cluster(6)) {
      SimClient client = splitInTwo(cluster);
      RegionHeartbeatRequest location = ReplicationTest.locate(cluster, "a");
      int leader = cluster.indexOf(location.getLeader().getStoreId());
      SSTMeta file = sstMeta(cluster, "b");
      upload(file, "b", (leader + 1) % 3, (leader + 2) % 3);
      cluster.latency(leader).stall("snap-install");
      cluster.store(leader).ingest(SimClient.context(location), List.of(file));
      cluster.runNanos(SECOND / 10);
      switch (change) {
        case "source" -> MergeTest.sendMergeOperator(cluster, "a", "z");
        case "target" -> MergeTest.sendMergeOperator(cluster, "z", "a");
        default ->
            cluster
                .store(leader)
                .splitRegion(
                    file.getRegionId(), file.getRegionEpoch(), List.of(SimClient.bytes("c")));
      }
      cluster.runNanos(SECOND);
      cluster.latency(leader).resume("snap-install");
      cluster.runNanos(120 * SECOND);

      client.put("d", "2");
      assertThat(client.get("b")).isEqualTo("b");
      ReplicationTest.awaitEqualReplicas(cluster);
    }
  }

  @Test
  void twoReplicasWithoutTheFileDoNotPassLeadershipBackAndForth() {
    try (SimCluster cluster = cluster(6, 5)) {
      SimClient client = splitInTwo(cluster);
      SSTMeta file = sstMeta(cluster, "b");
      for (int store = 2; store < 5; store++) {
        upload(file, "b", store);
        // A slower log makes this store accept a leader transfer later.
        cluster.latency(store).set(Io.LOG, SECOND / 100);
      }
      assertThat(ingest(cluster, file)).isCompletedExceptionally();
      cluster.runNanos(30 * SECOND);

      client.put("d", "2");
      assertThat(client.get("b")).isEqualTo("b");
      ReplicationTest.awaitEqualReplicas(cluster);
    }
  }

  /**
   * Two stores skip the merge and the split by installing a snapshot, which leaves their merge
   * source peers behind.
   */
  @Test
  void aLeftoverMergeSourceDoesNotBlockTheElectionOfANewRegion() {
    try (SimCluster cluster = cluster(6)) {
      SimClient client = splitInTwo(cluster);
      var source = ReplicationTest.locate(cluster, "a").getRegion();
      ReplicationTest.transferLeader(cluster, source.getId(), source.getPeers(2));
      cluster.runNanos(3 * SECOND);
      for (int store = 1; store <= 2; store++) {
        String key = store == 1 ? "b" : "y";
        SSTMeta file = sstMeta(cluster, key);
        upload(file, key, 0, 3 - store);
        cluster.latency(store).stall("snap-install");
        assertThat(ingest(cluster, file)).isCompleted();
      }
      MergeTest.merge(cluster, "a", "z");
      var merged = ReplicationTest.locate(cluster, "z").getRegion();
      cluster
          .store(0)
          .splitRegion(merged.getId(), merged.getRegionEpoch(), List.of(SimClient.bytes("t")));
      cluster.runNanos(SECOND);
      cluster.latency(1).resume("snap-install");
      cluster.latency(2).resume("snap-install");
      cluster.runNanos(120 * SECOND);

      client.put("d", "2");
      assertThat(client.get("b")).isEqualTo("b");
      ReplicationTest.awaitEqualReplicas(cluster);
    }
  }

  /**
   * Two stores skip the merge by installing a snapshot. To their source peers, the target then
   * looks as if the merge had failed.
   */
  @Test
  void aCommittedMergeIsNotRolledBackAfterAMajoritySkippedIt() {
    try (SimCluster cluster = cluster(6)) {
      SimClient client = splitInTwo(cluster);
      var source = ReplicationTest.locate(cluster, "a").getRegion();
      ReplicationTest.transferLeader(cluster, source.getId(), source.getPeers(2));
      cluster.runNanos(3 * SECOND);
      SSTMeta file = sstMeta(cluster, "y");
      upload(file, "y", 0);
      cluster.latency(1).stall("snap-install");
      cluster.latency(2).stall("snap-install");
      assertThat(ingest(cluster, file)).isCompleted();
      MergeTest.merge(cluster, "a", "z");
      client.put("a", "2");
      var merged = ReplicationTest.locate(cluster, "z").getRegion();
      cluster
          .store(0)
          .splitRegion(merged.getId(), merged.getRegionEpoch(), List.of(SimClient.bytes("t")));
      cluster.runNanos(SECOND);
      cluster.latency(1).resume("snap-install");
      cluster.latency(2).resume("snap-install");
      cluster.runNanos(120 * SECOND);

      assertThat(client.get("a")).isEqualTo("2");
      ReplicationTest.awaitEqualReplicas(cluster);
    }
  }

  /**
   * The source peer on store 1 lacks an SST, and its snapshot arrives after PrepareMerge. That
   * store leads the target, so CommitMerge lacks the entries that store 2 has missed.
   */
  @Test
  void aMergeSurvivesASnapshotInsideItsLogGap() {
    try (SimCluster cluster = cluster(6, 5)) {
      SimClient client = splitInTwo(cluster);
      var target = ReplicationTest.locate(cluster, "z").getRegion();
      ReplicationTest.transferLeader(cluster, target.getId(), target.getPeers(1));
      cluster.runNanos(3 * SECOND);
      ReplicationTest.isolate(cluster, 2);
      SSTMeta file = sstMeta(cluster, "b");
      upload(file, "b", 0, 2, 3, 4);
      cluster.latency(0).stall("snap-generator");
      assertThat(ingest(cluster, file)).isCompleted();
      client.put("c", "2");
      cluster.runNanos(4 * SECOND);

      cluster.network().cut(cluster.storeId(1), cluster.storeId(0));
      cluster.latency(0).resume("snap-generator");
      cluster.runNanos(SECOND / 10);
      MergeTest.sendMergeOperator(cluster, "a", "z");
      cluster.runNanos(SECOND / 10);
      cluster.network().heal();
      ReplicationTest.isolate(cluster, 2);
      cluster.runNanos(30 * SECOND);
      assertThat(ReplicationTest.locate(cluster, "a").getRegion().getId())
          .isEqualTo(target.getId());

      cluster.network().heal();
      assertThat(client.get("b") + client.get("c")).isEqualTo("b2");
      ReplicationTest.awaitEqualReplicas(cluster);
    }
  }

  private static SimClient splitInTwo(SimCluster cluster) {
    SimClient client = new SimClient(cluster);
    client.put("a", "1");
    ReplicationTest.replicate(cluster, "a");
    MergeTest.split(cluster, "a", "m");
    cluster.runNanos(5 * SECOND);
    return client;
  }

  @Test
  void aFileWithAStaleEpochIsRejectedByAllReplicas() {
    try (SimCluster cluster = cluster(4)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      SSTMeta staleFile = sstMeta(cluster, "b");
      ReplicationTest.replicate(cluster, "a");
      upload(staleFile, "b", 0, 1, 2);
      CompletableFuture<Applied> result = ingest(cluster, staleFile);
      assertThatThrownBy(result::join)
          .isInstanceOf(CompletionException.class)
          .cause()
          .isInstanceOfSatisfying(
              RegionErrorException.class,
              e -> assertThat(e.error().getEpochNotMatch().getCurrentRegionsCount()).isPositive());
      assertThat(client.get("b")).isEmpty();
      ReplicationTest.awaitEqualReplicas(cluster);
    }
  }

  /** An ingestion either survives a power cut or is replayed. */
  @Test
  void acknowledgedIngestSurvivesAPowerCut() {
    try (SimCluster cluster = cluster(5)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      for (int round = 0; round < 20; round++) {
        String key = "k" + round;
        SSTMeta file = sstMeta(cluster, key);
        upload(file, key, 0, 1, 2);
        client.put(key, "old");
        CompletableFuture<Applied> done = ingest(cluster, file);
        int victim = round % 3;
        cluster.crash(victim);
        cluster.start(victim);
        if (done.isDone() && !done.isCompletedExceptionally()) {
          assertThat(client.get(key)).isEqualTo(key);
        }
        ReplicationTest.awaitEqualReplicas(cluster);
      }
    }
  }
}
