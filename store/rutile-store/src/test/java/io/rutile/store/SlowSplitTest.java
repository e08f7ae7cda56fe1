package io.rutile.store;

import static io.rutile.store.MergeTest.merge;
import static io.rutile.store.MergeTest.split;
import static io.rutile.store.ReplicationTest.locate;
import static io.rutile.store.SimClient.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.store.disk.DiskActivity.Io;
import io.rutile.store.region.RegionSpread;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimLatency;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Regions keep changing while one follower's slow disk delays a split or a merge. */
class SlowSplitTest {
  private static final int SLOW = 2;

  @TempDir Path directory;
  private SimCluster cluster;
  private SimClient client;

  private void start(RaftstoreConfig config) {
    cluster = new SimCluster(7, 3, config, directory);
    client = new SimClient(cluster);
    List.of("a", "h", "p", "z").forEach(key -> client.put(key, "first"));
    ReplicationTest.replicate(cluster, "a");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void aSecondSplitKeepsItsWrites() {
    start(RaftstoreConfig.defaults());
    cluster.latency(SLOW).set(Io.DATA_SYNC, SimLatency.HUNG);
    split(cluster, "a", "m");
    client.put("a", "old");
    split(cluster, "a", "f");
    client.put("a", "new");
    cluster.runNanos(5 * SECOND);
    heal();

    assertThat(readFromSlowStore("a")).isEqualTo("new");
  }

  @Test
  void removingTheNewPeerKeepsTheDataOfASecondSplit() {
    start(RaftstoreConfig.defaults());
    cluster.latency(SLOW).set(Io.DATA_SYNC, SimLatency.HUNG);
    split(cluster, "a", "m");
    client.put("a", "new");
    split(cluster, "a", "f");
    cluster.runNanos(5 * SECOND);
    ReplicationTest.changePeer(cluster, regionId("h"), ConfChangeType.RemoveNode, slowPeer("h"));
    cluster.runNanos(SECOND);
    heal();

    assertThat(readFromSlowStore("a")).isEqualTo("new");
  }

  @Test
  void aMergeSourceWaitsForATargetThatASplitIsCreating() {
    mergeIntoTheNewRegion(Io.DATA_SYNC);
  }

  @Test
  void aMergeSourceWaitsForATargetWhoseSplitIsNotYetApplied() {
    mergeIntoTheNewRegion(Io.DATA);
  }

  private void mergeIntoTheNewRegion(Io stalled) {
    start(RaftstoreConfig.defaults());
    split(cluster, "a", "f");
    cluster.runNanos(5 * SECOND);
    cluster.latency(SLOW).set(stalled, SimLatency.HUNG);
    split(cluster, "h", "m");
    client.put("h", "old");
    merge(cluster, "a", "h");
    cluster.runNanos(30 * SECOND); // the source learns that it was merged
    split(cluster, "a", "c");
    cluster.runNanos(5 * SECOND);
    heal();
    client.put("h", "new");

    assertThat(readFromSlowStore("h")).isEqualTo("new");
  }

  @Test
  void destroyingAMergedParentKeepsTheDataOfItsSplitRegion() {
    start(MergeTest.shortLog());
    split(cluster, "a", "m");
    cluster.runNanos(5 * SECOND);
    cluster.latency(SLOW).set(Io.DATA, SimLatency.HUNG);
    long parent = regionId("h");
    split(cluster, "a", "f");
    cluster.runNanos(2 * SECOND);
    client.put("h", "new");
    merge(cluster, "h", "z");
    // The target's log is compacted past the slow store, which then needs a snapshot.
    cluster.runNanos(SECOND);
    ReplicationTest.isolate(cluster, SLOW);
    for (int i = 0; i < 60; i++) {
      client.put("z", "v" + i);
    }
    cluster.runNanos(15 * SECOND);
    cluster.network().heal();
    cluster.runUntil(() -> !cluster.hasPeer(SLOW, parent), 60 * SECOND);
    heal();

    assertThat(readFromSlowStore("a")).isEqualTo("first");
  }

  @Test
  void aTargetWhoseSourceIsGoneRequestsASnapshot() {
    start(RaftstoreConfig.defaults().with("raftstore.apply-pool-size", 7));
    split(cluster, "a", "f");
    cluster.runNanos(5 * SECOND);
    long source = regionId("a");
    String parentsWorker = "apply-" + RegionSpread.indexOf(regionId("h"), 7);
    cluster.latency(SLOW).stall(parentsWorker);
    split(cluster, "h", "m");
    client.put("h", "old");
    merge(cluster, "a", "h");
    split(cluster, "a", "c");
    assertThat(cluster.runUntil(() -> !cluster.hasPeer(SLOW, source), 60 * SECOND)).isTrue();
    cluster.runNanos(SECOND);
    cluster.latency(SLOW).resume(parentsWorker);
    heal();
    client.put("h", "new");

    assertThat(readFromSlowStore("h")).isEqualTo("new");
  }

  @Test
  void aSourceIsDestroyedWithATargetThatIsRemovedDuringTheMerge() {
    start(RaftstoreConfig.defaults());
    split(cluster, "a", "m");
    cluster.runNanos(5 * SECOND);
    long source = regionId("a");
    SimLatency slow = cluster.latency(SLOW);
    slow.stall("apply");
    merge(cluster, "a", "z");
    cluster.runNanos(3 * SECOND);
    slow.resume("apply");
    cluster.step(); // the target asks its source to catch up
    slow.stall("apply");
    cluster.runNanos(SECOND);
    ReplicationTest.changePeer(cluster, regionId("z"), ConfChangeType.RemoveNode, slowPeer("z"));
    assertThat(cluster.runUntil(() -> !cluster.hasPeer(SLOW, regionId("z")), 60 * SECOND)).isTrue();
    slow.resume("apply");
    heal();

    assertThat(cluster.hasPeer(SLOW, source)).isFalse();
  }

  @Test
  void mergeCompletesAlthoughTheSourceIsStuckOnTheTargetLeadersStore() {
    start(RaftstoreConfig.defaults().with("raftstore.apply-pool-size", 11));
    split(cluster, "a", "m");
    cluster.runNanos(5 * SECOND);
    assertThat(readFromSlowStore("z")).isEqualTo("first");
    assertThat(RegionSpread.indexOf(regionId("a"), 11))
        .as("apply worker")
        .isNotEqualTo(RegionSpread.indexOf(regionId("z"), 11));
    cluster.latency(SLOW).stall("apply-" + RegionSpread.indexOf(regionId("a"), 11));

    merge(cluster, "a", "z");

    assertThat(client.get("a")).isEqualTo("first");
  }

  @Test
  void mergedSourceStaysFrozenAfterARepeatedCatchUpRequest() {
    start(RaftstoreConfig.defaults().with("raftstore.store-pool-size", 9));
    split(cluster, "a", "f");
    split(cluster, "h", "m");
    split(cluster, "p", "t");
    cluster.runNanos(5 * SECOND);
    SimLatency slow = cluster.latency(SLOW);
    String sourceLoop = "store-loop-" + RegionSpread.indexOf(regionId("a"), 9);
    String targetLoop = "store-loop-" + RegionSpread.indexOf(regionId("h"), 9);
    long target = regionId("h");
    slow.stall(targetLoop);
    merge(cluster, "a", "h");
    cluster.runNanos(SECOND);
    slow.stall(sourceLoop);
    slow.resume(targetLoop);
    merge(cluster, "h", "p");
    merge(cluster, "p", "z");
    client.put("a", "old");
    split(cluster, "a", "f");
    split(cluster, "h", "p");
    client.put("a", "new");
    // The first target's peer is stopped so that a snapshot can replace it. The second target
    // rejects that snapshot, and the first target's peer is then recreated.
    assertThat(cluster.runUntil(() -> !cluster.hasPeer(SLOW, target), 60 * SECOND)).isTrue();
    assertThat(cluster.runUntil(() -> cluster.hasPeer(SLOW, target), 60 * SECOND)).isTrue();
    ReplicationTest.isolate(cluster, SLOW);
    cluster.runNanos(3 * SECOND);
    slow.stall(targetLoop);
    slow.resume(sourceLoop);
    cluster.network().heal();
    cluster.runNanos(30 * SECOND);
    slow.resume(targetLoop);
    heal();

    assertThat(readFromSlowStore("a")).isEqualTo("new");
  }

  @Test
  void aSourceDoesNotWaitForATargetThatTheSameSnapshotReplaces() {
    start(MergeTest.shortLog().with("raftstore.store-pool-size", 1));
    split(cluster, "a", "f");
    split(cluster, "h", "m");
    cluster.runNanos(5 * SECOND);
    cluster.latency(SLOW).stall("apply");
    merge(cluster, "h", "a");
    cluster.runNanos(3 * SECOND);
    cluster.crash(SLOW); // the store loses the merge's commit index
    merge(cluster, "a", "z");
    for (int i = 0; i < 60; i++) {
      client.put("h", "v" + i);
    }
    cluster.runNanos(15 * SECOND);
    cluster.start(SLOW);
    heal();

    assertThat(readFromSlowStore("h")).isEqualTo("v59");
  }

  @Test
  void mergedSourceDoesNotHideTheEnclosingRegion() {
    start(
        RaftstoreConfig.defaults()
            .with("raftstore.store-pool-size", 9)
            .with("raftstore.apply-pool-size", 11));
    split(cluster, "a", "f");
    split(cluster, "h", "m");
    cluster.runNanos(5 * SECOND);
    SimLatency slow = cluster.latency(SLOW);
    long target = regionId("a");
    String targetLoop = "store-loop-" + RegionSpread.indexOf(target, 9);
    String sourceLoop = "store-loop-" + RegionSpread.indexOf(regionId("h"), 9);
    slow.stall("apply");
    merge(cluster, "h", "a");
    cluster.runNanos(SECOND);
    merge(cluster, "p", "a");
    split(cluster, "a", "t");
    cluster.runNanos(5 * SECOND);
    // The target's loop sees a message for the replacement peer before it sees the merges.
    slow.stall(targetLoop);
    Peer removed = slowPeer("z");
    ReplicationTest.changePeer(cluster, target, ConfChangeType.RemoveNode, removed);
    cluster.runNanos(SECOND);
    Peer successor = removed.toBuilder().setId(cluster.pd().allocId()).build();
    ReplicationTest.changePeer(cluster, target, ConfChangeType.AddLearnerNode, successor);
    cluster.runNanos(5 * SECOND);
    slow.resume("apply");
    cluster.runNanos(SECOND);
    slow.stall(sourceLoop);
    slow.resume(targetLoop);
    cluster.runNanos(5 * SECOND);
    String parentsWorker = "apply-" + RegionSpread.indexOf(regionId("p"), 11);
    slow.stall(parentsWorker);
    client.put("p", "old");
    split(cluster, "a", "n");
    split(cluster, "p", "q");
    client.put("p", "new");
    cluster.runNanos(10 * SECOND);
    slow.resume(parentsWorker);
    slow.resume(sourceLoop);
    heal();

    assertThat(readFromSlowStore("p")).isEqualTo("new");
  }

  @Test
  void unsafeRecoveryDoesNotDestroyASourceThatIsBeingMerged() {
    start(RaftstoreConfig.defaults());
    split(cluster, "a", "m");
    cluster.runNanos(5 * SECOND);
    long source = regionId("a");
    SimLatency slow = cluster.latency(SLOW);
    slow.stall("apply");
    merge(cluster, "a", "z");
    cluster.runNanos(3 * SECOND);
    slow.resume("apply");
    cluster.step(); // the target asks its source to catch up
    slow.stall("apply");
    cluster.runNanos(SECOND);
    UnsafeRecoveryTest.runPlan(cluster, SLOW, RecoveryPlan.newBuilder().addTombstones(source));
    slow.resume("apply");
    heal();

    assertThat(readFromSlowStore("a")).isEqualTo("first");
  }

  @Test
  void sourceDestroyedWithPendingApplyResultsReleasesItsRange() {
    start(
        RaftstoreConfig.defaults()
            .with("raftstore.store-pool-size", 9)
            .with("raftstore.apply-pool-size", 11));
    split(cluster, "a", "m");
    cluster.runNanos(5 * SECOND);
    SimLatency slow = cluster.latency(SLOW);
    String sourceWorker = "apply-" + RegionSpread.indexOf(regionId("a"), 11);
    String sourceLoop = "store-loop-" + RegionSpread.indexOf(regionId("a"), 9);
    long version = locate(cluster, "a").getRegion().getRegionEpoch().getVersion();
    slow.stall(sourceWorker);
    // The target splits during the first merge, which is rolled back.
    cluster.latency(0).stall(sourceWorker);
    MergeTest.sendMergeOperator(cluster, "a", "z");
    cluster.runNanos(SECOND);
    split(cluster, "p", "t");
    cluster.latency(0).resume(sourceWorker);
    cluster.runNanos(10 * SECOND);
    assertThat(locate(cluster, "a").getRegion().getRegionEpoch().getVersion())
        .isEqualTo(version + 2);
    ReplicationTest.isolate(cluster, SLOW);
    merge(cluster, "a", "p");
    String targetWorker = "apply-" + RegionSpread.indexOf(regionId("p"), 11);
    slow.stall(targetWorker);
    cluster.runNanos(SECOND);
    cluster.network().heal();
    cluster.runNanos(60 * SECOND); // the source learns that it was merged
    slow.stall(sourceLoop);
    Peer removed = slowPeer("a");
    ReplicationTest.changePeer(cluster, regionId("a"), ConfChangeType.RemoveNode, removed);
    cluster.runNanos(SECOND);
    slow.resume(targetWorker);
    cluster.runNanos(SECOND);
    slow.resume(sourceWorker);
    cluster.runNanos(SECOND);
    slow.resume(sourceLoop);
    cluster.runNanos(5 * SECOND);
    Peer successor = removed.toBuilder().setId(cluster.pd().allocId()).build();
    ReplicationTest.changePeer(cluster, regionId("a"), ConfChangeType.AddNode, successor);
    heal();

    assertThat(readFromSlowStore("a")).isEqualTo("first");
  }

  private void heal() {
    cluster.latency(SLOW).heal();
    cluster.runNanos(120 * SECOND);
  }

  private long regionId(String key) {
    return locate(cluster, key).getRegion().getId();
  }

  private Peer slowPeer(String key) {
    return locate(cluster, key).getRegion().getPeersList().stream()
        .filter(peer -> peer.getStoreId() == cluster.storeId(SLOW))
        .findAny()
        .orElseThrow();
  }

  private String readFromSlowStore(String key) {
    Peer peer = slowPeer(key);
    for (int i = 0; i < 60 && locate(cluster, key).getLeader().getId() != peer.getId(); i++) {
      ReplicationTest.transferLeader(cluster, regionId(key), peer);
      cluster.runNanos(2 * SECOND);
    }
    assertThat(locate(cluster, key).getLeader().getId()).isEqualTo(peer.getId());
    return client.get(key);
  }
}
