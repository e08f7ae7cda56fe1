package io.rutile.store;

import static io.rutile.store.ReplicationTest.awaitEqualReplicas;
import static io.rutile.store.ReplicationTest.isolate;
import static io.rutile.store.ReplicationTest.locate;
import static io.rutile.store.ReplicationTest.replicate;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.Merge;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.TransferLeader;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MergeTest {
  private static final long SECOND = SimClient.SECOND;
  @TempDir Path directory;

  private SimCluster cluster(long seed, RaftstoreConfig config) {
    return new SimCluster(seed, 3, config, directory);
  }

  /** Returns a configuration in which lagging followers soon need a snapshot. */
  static RaftstoreConfig shortLog() {
    return RaftstoreConfig.defaults()
        .with("raftstore.raft-log-gc-threshold", 5)
        .with("raftstore.raft-log-gc-count-limit", 20);
  }

  /** Sets up two regions that meet at "m", each with three replicas and one key. */
  static SimClient splitInTwo(SimCluster cluster) {
    SimClient client = new SimClient(cluster);
    client.put("a", "1");
    client.put("z", "2");
    replicate(cluster, "a");
    split(cluster, "a", "m");
    cluster.runNanos(10 * SECOND);
    return client;
  }

  static void split(SimCluster cluster, String key, String splitKey) {
    RegionHeartbeatRequest region = locate(cluster, key);
    CompletableFuture<List<Region>> done =
        cluster
            .store(cluster.indexOf(region.getLeader().getStoreId()))
            .splitRegion(
                region.getRegion().getId(),
                region.getRegion().getRegionEpoch(),
                List.of(SimClient.bytes(splitKey)))
            .toCompletableFuture();
    cluster.runUntil(done::isDone, 10 * SECOND);
    assertThat(done).isCompleted();
    boolean splitReported =
        cluster.runUntil(
            () ->
                regionId(cluster, key) != 0
                    && regionId(cluster, splitKey) != 0
                    && regionId(cluster, key) != regionId(cluster, splitKey),
            20 * SECOND);
    assertThat(splitReported).isTrue();
  }

  private static long regionId(SimCluster cluster, String key) {
    RegionHeartbeatRequest found = cluster.pd().locate(SimClient.bytes(key));
    return found == null ? 0 : found.getRegion().getId();
  }

  static void sendMergeOperator(SimCluster cluster, String source, String target) {
    RegionHeartbeatRequest sourceRegion = cluster.pd().locate(SimClient.bytes(source));
    RegionHeartbeatRequest targetRegion = cluster.pd().locate(SimClient.bytes(target));
    if (sourceRegion != null
        && targetRegion != null
        && sourceRegion.getRegion().getId() != targetRegion.getRegion().getId()
        && cluster.isUp(cluster.indexOf(sourceRegion.getLeader().getStoreId()))) {
      cluster
          .pd()
          .sendOperator(
              sourceRegion.getRegion().getId(),
              RegionHeartbeatResponse.newBuilder()
                  .setMerge(Merge.newBuilder().setTarget(targetRegion.getRegion())));
    }
  }

  /** Repeats a merge operator, as PD does, until the merge is done. */
  static void merge(SimCluster cluster, String source, String target) {
    long sourceId = regionId(cluster, source);
    long targetId = regionId(cluster, target);
    for (int i = 0; i < 60; i++) {
      sendMergeOperator(cluster, source, target);
      if (cluster.runUntil(() -> regionId(cluster, source) == targetId, 2 * SECOND)) {
        return;
      }
    }
    throw new AssertionError("region " + sourceId + " was not merged into " + targetId);
  }

  @Test
  void aFlightRecordingHasRegionEvents() throws Exception {
    Path file = directory.resolve("store.jfr");
    try (Recording recording = new Recording();
        SimCluster cluster = cluster(17, RaftstoreConfig.defaults())) {
      recording.start();
      splitInTwo(cluster);
      merge(cluster, "a", "z");
      recording.dump(file);
    }
    assertThat(
            RecordingFile.readAllEvents(file).stream().map(event -> event.getEventType().getName()))
        .contains(
            "rutile.RaftCommit",
            "rutile.LogSync",
            "rutile.Apply",
            "rutile.Snapshot",
            "rutile.Split",
            "rutile.Merge");
  }

  private static RegionLocalState regionState(SimCluster cluster, int store, long regionId) {
    try {
      byte[] stored = cluster.engine(store).get(Cf.RAFT, LocalKeys.regionState(regionId));
      return stored == null
          ? RegionLocalState.getDefaultInstance()
          : RegionLocalState.parseFrom(stored);
    } catch (com.google.protobuf.InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private static void awaitDestroyed(SimCluster cluster, long regionId) {
    for (int store = 0; store < cluster.size(); store++) {
      awaitDestroyed(cluster, store, regionId);
    }
  }

  private static void awaitDestroyed(SimCluster cluster, int store, long regionId) {
    boolean sourceId =
        cluster.runUntil(
            () ->
                cluster.store(store).region(regionId).isEmpty()
                    && regionState(cluster, store, regionId).getState() == PeerState.Tombstone,
            120 * SECOND);
    assertThat(sourceId).as("region %d on store %d", regionId, store).isTrue();
    assertThat(cluster.engine(store).get(Cf.RAFT, LocalKeys.applyState(regionId))).isNull();
  }

  private static int leaderOf(SimCluster cluster, String key) {
    return cluster.indexOf(locate(cluster, key).getLeader().getStoreId());
  }

  /** Returns a store that leads neither of the two regions. */
  private static int followerOnlyStore(SimCluster cluster) {
    for (int store = 0; store < cluster.size(); store++) {
      if (store != leaderOf(cluster, "a") && store != leaderOf(cluster, "z")) {
        return store;
      }
    }
    throw new AssertionError("every store leads a region");
  }

  @ParameterizedTest
  @ValueSource(strings = {"az", "za"})
  void aMergedRegionServesAndSurvivesRestarts(String direction) {
    try (SimCluster cluster = cluster(61, RaftstoreConfig.defaults())) {
      SimClient client = splitInTwo(cluster);
      String source = direction.substring(0, 1);
      long sourceId = regionId(cluster, source);
      long version =
          Math.max(
              locate(cluster, "a").getRegion().getRegionEpoch().getVersion(),
              locate(cluster, "z").getRegion().getRegionEpoch().getVersion());
      merge(cluster, source, direction.substring(1));
      client.put("b", "3");
      client.put("y", "4");
      awaitDestroyed(cluster, sourceId);
      Region merged = locate(cluster, "b").getRegion();
      assertThat(merged.getStartKey()).isEmpty();
      assertThat(merged.getEndKey()).isEmpty();
      assertThat(merged.getRegionEpoch().getVersion()).isGreaterThan(version + 1);
      for (int store = 0; store < 3; store++) {
        cluster.crash(store);
        cluster.start(store);
      }
      assertThat(client.get("a") + client.get("b") + client.get("y") + client.get("z"))
          .isEqualTo("1342");
      awaitDestroyed(cluster, sourceId);
      awaitEqualReplicas(cluster);
    }
  }

  @Test
  void leadersOnDifferentStoresMerge() {
    try (SimCluster cluster = cluster(62, RaftstoreConfig.defaults())) {
      SimClient client = splitInTwo(cluster);
      Peer other =
          locate(cluster, "a").getRegion().getPeersList().stream()
              .filter(peer -> peer.getId() != locate(cluster, "a").getLeader().getId())
              .findFirst()
              .orElseThrow();
      cluster
          .pd()
          .sendOperator(
              regionId(cluster, "a"),
              RegionHeartbeatResponse.newBuilder()
                  .setTransferLeader(TransferLeader.newBuilder().setPeer(other)));
      assertThat(
              cluster.runUntil(
                  () -> locate(cluster, "a").getLeader().getId() == other.getId(), 5 * SECOND))
          .isTrue();
      merge(cluster, "a", "z");
      assertThat(client.get("a") + client.get("z")).isEqualTo("12");
    }
  }

  /**
   * The next leader has PrepareMerge in its log, but did not propose it. Once PrepareMerge is
   * applied, the target may accept writes at any time, so the source must not serve local reads.
   */
  @Test
  void aMergingSourcesNewLeaderServesNoLocalReads() {
    try (SimCluster cluster = cluster(67, RaftstoreConfig.defaults())) {
      splitInTwo(cluster);
      long source = regionId(cluster, "a");
      int oldLeader = leaderOf(cluster, "a");
      for (int store = 0; store < cluster.size(); store++) {
        if (store != oldLeader) {
          cluster.network().cut(cluster.storeId(store), cluster.storeId(oldLeader));
        }
      }
      sendMergeOperator(cluster, "a", "z");
      cluster.runNanos(SECOND / 10);
      cluster.crash(oldLeader);
      boolean ledWhileMerging = false;
      long end = cluster.clock().monotonicNanos() + 60 * SECOND;
      while (cluster.clock().monotonicNanos() < end) {
        cluster.step();
        for (int store = 0; store < cluster.size(); store++) {
          if (store != oldLeader
              && regionState(cluster, store, source).getState() == PeerState.Merging) {
            assertThat(cluster.hasLease(store, source)).isFalse();
            ledWhileMerging |=
                cluster.store(store).region(source).filter(RegionStatus::isLeader).isPresent();
          }
        }
      }
      assertThat(ledWhileMerging).as("the next leader found PrepareMerge in its log").isTrue();
    }
  }

  @Test
  void peerThatMissedTheMergeCatchesUpFromTheLog() {
    try (SimCluster cluster = cluster(63, RaftstoreConfig.defaults())) {
      SimClient client = splitInTwo(cluster);
      long sourceId = regionId(cluster, "a");
      int lagging = followerOnlyStore(cluster);
      isolate(cluster, lagging);
      client.put("b", "3");
      client.put("c", "4");
      merge(cluster, "a", "z");
      client.put("d", "5");
      assertThat(regionState(cluster, lagging, sourceId).getState()).isEqualTo(PeerState.Normal);
      cluster.network().heal();
      awaitDestroyed(cluster, sourceId);
      awaitEqualReplicas(cluster);
      assertThat(client.get("b") + client.get("c") + client.get("d")).isEqualTo("345");
    }
  }

  @Test
  void aPeerThatMissedTheMergeIsReplacedByASnapshot() {
    try (SimCluster cluster = cluster(64, shortLog())) {
      SimClient client = splitInTwo(cluster);
      long sourceId = regionId(cluster, "a");
      int lagging = followerOnlyStore(cluster);
      isolate(cluster, lagging);
      client.put("b", "3");
      merge(cluster, "a", "z");
      for (int i = 0; i < 100; i++) {
        client.put("key-" + i, "v");
      }
      cluster.runNanos(30 * SECOND);
      assertThat(regionState(cluster, lagging, sourceId).getState()).isEqualTo(PeerState.Normal);
      cluster.network().heal();
      awaitDestroyed(cluster, sourceId);
      awaitEqualReplicas(cluster);
      assertThat(regionState(cluster, lagging, sourceId).getMergeState().getTarget().getId())
          .isEqualTo(regionId(cluster, "z"));
      cluster.crash(lagging);
      cluster.start(lagging);
      awaitEqualReplicas(cluster);
    }
  }

  /** If the merge proceeded, the lagging peer would reject it while the other peers applied it. */
  @Test
  void aRegionIsNotMergedWhileOnePeerIsBehindTheSnapshotOfAnother() {
    try (SimCluster cluster = new SimCluster(69, 5, shortLog(), directory)) {
      SimClient client = splitInTwo(cluster);
      int leader = leaderOf(cluster, "a");
      int restored = (leader + 1) % 5;
      int lagging = (leader + 2) % 5;
      isolate(cluster, restored);
      for (int i = 0; i < 100; i++) {
        client.put("key-" + i, "v");
      }
      cluster.runNanos(30 * SECOND);
      isolate(cluster, lagging);
      client.put("b", "3");
      client.put("c", "4");
      cluster.network().heal();
      isolate(cluster, lagging);
      assertThat(
              cluster.runUntil(
                  () -> ReplicationTest.dump(cluster, restored).containsKey("zc"), 60 * SECOND))
          .isTrue();
      for (int i = 0; i < 5; i++) {
        sendMergeOperator(cluster, "a", "z");
        cluster.runNanos(2 * SECOND);
      }
      assertThat(regionState(cluster, leader, regionId(cluster, "a")).getState())
          .isEqualTo(PeerState.Normal);
      cluster.network().heal();
      merge(cluster, "a", "z");
      assertThat(client.get("b") + client.get("c") + client.get("z")).isEqualTo("342");
      awaitEqualReplicas(cluster);
    }
  }

  /** The snapshot replaces two peers at once, and one of them must check with PD first. */
  @Test
  void peersThatMissedTwoMergesAreReplacedByOneSnapshot() {
    try (SimCluster cluster = cluster(68, shortLog())) {
      SimClient client = splitInTwo(cluster);
      split(cluster, "a", "g");
      cluster.runNanos(10 * SECOND);
      long first = regionId(cluster, "a");
      long second = regionId(cluster, "z");
      int lagging = followerOnlyStore(cluster);
      isolate(cluster, lagging);
      client.put("b", "3");
      merge(cluster, "a", "h");
      merge(cluster, "z", "h");
      for (int i = 0; i < 100; i++) {
        client.put("key-" + i, "v");
      }
      cluster.runNanos(30 * SECOND);
      deleteTombstones(cluster, lagging, second);
      cluster.network().heal();
      awaitDestroyed(cluster, lagging, first);
      awaitDestroyed(cluster, lagging, second);
      awaitEqualReplicas(cluster);
    }
  }

  /** Deletes a region's tombstone on all stores except {@code lagging}. */
  private static void deleteTombstones(SimCluster cluster, int lagging, long regionId) {
    for (int store = 0; store < cluster.size(); store++) {
      if (store != lagging) {
        KvEngine engine = cluster.engine(store);
        try (WriteBatch batch = engine.newWriteBatch()) {
          batch.delete(Cf.RAFT, LocalKeys.regionState(regionId));
          engine.write(batch, true);
        }
      }
    }
  }

  /**
   * The peers that applied the merge are gone, so none can notify the lagging peer.
   *
   * @param split whether the source's keys belong to two regions by then
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPeerThatMissedTheMergeAsksPdIfNoTombstoneIsLeft(boolean split) {
    try (SimCluster cluster = cluster(66, shortLog())) {
      SimClient client = splitInTwo(cluster);
      long sourceId = regionId(cluster, "a");
      int lagging = followerOnlyStore(cluster);
      isolate(cluster, lagging);
      client.put("b", "3");
      merge(cluster, "a", "z");
      if (split) {
        split(cluster, "a", "g");
      }
      for (int i = 0; i < 100; i++) {
        client.put("key-" + i, "v");
      }
      cluster.runNanos(30 * SECOND);
      deleteTombstones(cluster, lagging, sourceId);
      assertThat(regionState(cluster, lagging, sourceId).getState()).isEqualTo(PeerState.Normal);
      cluster.network().heal();
      boolean tombstoned =
          cluster.runUntil(
              () -> regionState(cluster, lagging, sourceId).getState() == PeerState.Tombstone,
              120 * SECOND);
      assertThat(tombstoned).isTrue();
      awaitEqualReplicas(cluster);
    }
  }

  /**
   * The target has no peer on the lagging store either, and the stale peer's keys now belong to two
   * regions.
   */
  @Test
  void aPeerThatWasRemovedBeforeTheMergeIsDestroyed() {
    try (SimCluster cluster = cluster(67, RaftstoreConfig.defaults())) {
      SimClient client = splitInTwo(cluster);
      long sourceId = regionId(cluster, "a");
      int lagging = followerOnlyStore(cluster);
      remove(cluster, "z", lagging);
      assertThat(
              cluster.runUntil(
                  () -> cluster.store(lagging).region(regionId(cluster, "z")).isEmpty(),
                  120 * SECOND))
          .isTrue();
      isolate(cluster, lagging);
      remove(cluster, "a", lagging);
      split(cluster, "a", "g");
      assertThat(regionId(cluster, "g")).isEqualTo(sourceId);
      merge(cluster, "g", "z");
      assertThat(regionState(cluster, lagging, sourceId).getState()).isEqualTo(PeerState.Normal);

      cluster.network().heal();
      assertThat(
              cluster.runUntil(
                  () -> regionState(cluster, lagging, sourceId).getState() == PeerState.Tombstone,
                  1800 * SECOND))
          .isTrue();
      assertThat(client.get("a") + client.get("z")).isEqualTo("12");
    }
  }

  private static void remove(SimCluster cluster, String key, int store) {
    Region region = locate(cluster, key).getRegion();
    for (Peer peer : region.getPeersList()) {
      if (peer.getStoreId() == cluster.storeId(store)) {
        ReplicationTest.changePeer(cluster, region.getId(), ConfChangeType.RemoveNode, peer);
      }
    }
    assertThat(
            cluster.runUntil(
                () -> locate(cluster, key).getRegion().getPeersCount() == 2, 120 * SECOND))
        .isTrue();
  }

  @Test
  void aMergeWhoseTargetChangedIsRolledBack() {
    try (SimCluster cluster = cluster(65, RaftstoreConfig.defaults())) {
      SimClient client = splitInTwo(cluster);
      long source = regionId(cluster, "a");
      sendMergeOperator(cluster, "a", "z");
      RegionHeartbeatRequest target = locate(cluster, "z");
      CompletableFuture<List<Region>> split =
          cluster
              .store(leaderOf(cluster, "z"))
              .splitRegion(
                  target.getRegion().getId(),
                  target.getRegion().getRegionEpoch(),
                  List.of(SimClient.bytes("p")))
              .toCompletableFuture();
      boolean merging =
          cluster.runUntil(
              () ->
                  regionState(cluster, leaderOf(cluster, "a"), source).getState()
                      == PeerState.Merging,
              5 * SECOND);
      assertThat(merging).isTrue();
      assertThat(cluster.runUntil(split::isDone, 10 * SECOND)).isTrue();
      for (int store = 0; store < 3; store++) {
        int storeIndex = store;
        assertThat(
                cluster.runUntil(
                    () -> regionState(cluster, storeIndex, source).getState() == PeerState.Normal,
                    30 * SECOND))
            .as("rolled back on store %d", store)
            .isTrue();
      }
      client.put("b", "3");
      assertThat(client.get("a") + client.get("b") + client.get("z")).isEqualTo("132");
      assertThat(regionId(cluster, "a")).isEqualTo(source);
      merge(cluster, "a", "n");
      assertThat(client.get("a") + client.get("b") + client.get("z")).isEqualTo("132");
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {71, 72, 73, 74, 75, 76, 77, 78})
  void mergesAndSplitsLoseNoWritesUnderCrashesAndPartitions(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    try (SimCluster cluster = cluster(seed, shortLog())) {
      SimClient client = splitInTwo(cluster);
      Map<String, String> acknowledged = new TreeMap<>();
      int merges = 0;
      // Faults can prevent every merge in the first 12 rounds, so continue until one succeeds.
      for (int round = 0; round < 12 || (merges == 0 && round < 24); round++) {
        injectFault(cluster, random);
        if (regionId(cluster, "a") == regionId(cluster, "z")) {
          merges++;
          trySplit(cluster, random.nextBoolean() ? "m" : "g");
        }
        for (int i = 0; i < 6; i++) {
          sendMergeOperator(
              cluster, random.nextBoolean() ? "a" : "z", random.nextBoolean() ? "a" : "z");
          String key = (char) ('a' + random.nextInt(26)) + "-" + round + "-" + i;
          CompletableFuture<?> done = client.tryPut(key, key);
          cluster.runUntil(done::isDone, SECOND);
          if (done.isDone() && !done.isCompletedExceptionally()) {
            acknowledged.put(key, key);
          }
          cluster.runNanos(random.nextLong(SECOND));
          if (random.nextInt(8) == 0) {
            int victim = random.nextInt(3);
            if (cluster.isUp(victim)) {
              cluster.crash(victim);
              cluster.start(victim);
            }
          }
        }
        cluster.network().heal();
        for (int store = 0; store < 3; store++) {
          if (!cluster.isUp(store)) {
            cluster.start(store);
          }
        }
      }
      cluster.runNanos(60 * SECOND);
      for (String key : acknowledged.keySet()) {
        assertThat(client.get(key)).as("seed %d key %s", seed, key).isEqualTo(key);
      }
      assertThat(acknowledged.size()).as("seed %d", seed).isGreaterThan(8);
      assertThat(merges).as("seed %d", seed).isPositive();
      awaitEqualReplicas(cluster);
      assertRegionsCoverKeySpace(cluster, seed);
    }
  }

  private static void injectFault(SimCluster cluster, SplittableRandom random) {
    int victim = random.nextInt(3);
    cluster.network().setDropAndDuplicateRates(0.03, 0.03);
    switch (random.nextInt(4)) {
      case 0 -> cluster.crash(victim);
      case 1 -> isolate(cluster, victim);
      case 2 -> cluster.network().cut(cluster.storeId(victim), cluster.storeId((victim + 1) % 3));
      default -> {}
    }
  }

  private static void trySplit(SimCluster cluster, String splitKey) {
    RegionHeartbeatRequest region = locate(cluster, "a");
    int store = cluster.indexOf(region.getLeader().getStoreId());
    if (cluster.isUp(store)) {
      cluster
          .store(store)
          .splitRegion(
              region.getRegion().getId(),
              region.getRegion().getRegionEpoch(),
              List.of(SimClient.bytes(splitKey)));
      cluster.runNanos(2 * SECOND);
    }
  }

  /** Asserts that the regions on every store cover the key space without gaps. */
  private static void assertRegionsCoverKeySpace(SimCluster cluster, long seed) {
    for (int store = 0; store < cluster.size(); store++) {
      List<String> bounds = new ArrayList<>();
      String end = "";
      for (RegionStatus status : cluster.store(store).regions()) {
        assertThat(status.region().getStartKey().toStringUtf8())
            .as("seed %d store %d", seed, store)
            .isEqualTo(end);
        end = status.region().getEndKey().toStringUtf8();
        bounds.add(end);
      }
      assertThat(bounds.getLast()).as("seed %d store %d", seed, store).isEmpty();
    }
  }
}
