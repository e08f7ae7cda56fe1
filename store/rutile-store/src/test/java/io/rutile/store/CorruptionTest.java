package io.rutile.store;

import static io.rutile.store.SimClient.SECOND;
import static io.rutile.store.SimClient.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.testing.FirstSeed;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.region.RegionErrorException;
import io.rutile.store.heal.Quarantine;
import io.rutile.store.heal.ScrubStatus;
import io.rutile.store.heal.Scrubber;
import io.rutile.store.region.RegionImage;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a store handles corrupt data. The test acts as PD. */
class CorruptionTest {
  /** A key in each of three regions. The corrupt file spans the first two. */
  private static final List<String> KEYS = List.of("a", "h", "t");

  private static final int BAD = 0;

  @TempDir Path directory;
  private RaftstoreConfig config = RaftstoreConfig.defaults();
  private SimCluster cluster;
  private SimClient client;

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void theAffectedReplicasStopLeadingAreReportedAndAreRebuiltOnTheSameStore() {
    start(3, true);
    corruptFile("za");

    assertThat(read("a"))
        .isInstanceOfSatisfying(
            RegionErrorException.class, e -> assertThat(e.error().hasNotLeader()).isTrue());
    assertThat(cluster.runUntil(() -> !leads("a") && !leads("h"), SECOND)).isTrue();
    assertThat(client.get("a")).isEqualTo("a");
    assertThat(leads("t")).isTrue();
    cluster.runNanos(2 * SECOND);
    assertThat(reported()).containsExactlyInAnyOrder(region("a").getId(), region("h").getId());

    ReplicationTest.transferLeader(cluster, region("h").getId(), badPeer("h"));
    for (int i = 0; i < 300; i++) {
      cluster.runNanos(SECOND / 100);
      assertThat(leads("h")).isFalse();
    }

    removeBadPeer("a");
    addLearner("a", BAD);
    cluster.runNanos(30 * SECOND);
    assertThat(stored(BAD, "h")).as("the file stays for the other replica").isTrue();
    assertThat(cluster.store(BAD).region(region("a").getId())).as("no snapshot yet").isEmpty();

    removeBadPeer("h");
    KEYS.forEach(key -> ReplicationTest.replicate(cluster, key));
    assertThat(KEYS).allMatch(key -> stored(BAD, key));
    assertThat(reported()).isEmpty();
    assertThat(cluster.store(BAD).quarantine().causes()).isEmpty();
  }

  @Test
  void corruptReplicaThatMissedAMergeIsRemovedWithTheTargetReplica() {
    config = MergeTest.shortLog();
    start(3, true);
    corruptFile("za");
    read("a");
    assertThat(cluster.runUntil(() -> !leads("a") && !leads("h"), SECOND)).isTrue();
    cluster.runNanos(2 * SECOND);
    removeBadPeer("a");
    long target = region("t").getId();
    Peer successor = region("t").getPeersList().getLast();
    ReplicationTest.transferLeader(cluster, target, successor);
    assertThat(cluster.runUntil(() -> !leads("t"), 5 * SECOND)).isTrue();

    ReplicationTest.isolate(cluster, BAD);
    MergeTest.merge(cluster, "h", "t");
    for (int i = 0; i < 100; i++) {
      client.put("u" + i, "v");
    }
    cluster.runNanos(30 * SECOND);
    cluster.network().heal();
    assertThat(cluster.runUntil(() -> reported().contains(target), 300 * SECOND)).isTrue();

    removeBadPeer("t");
    KEYS.forEach(key -> ReplicationTest.replicate(cluster, key));
    assertThat(KEYS).allMatch(key -> stored(BAD, key));
    assertThat(cluster.store(BAD).quarantine().causes()).isEmpty();
  }

  @Test
  void readableQuarantinedReplicaSendsTheSnapshotWhenTheLeaderCannot() {
    lagBehindTwoCorruptStores("zh");

    assertThat(cluster.runUntil(() -> stored(2, "b99"), 60 * SECOND)).isTrue();
    assertThat(client.get("a")).isEqualTo("a");
  }

  @Test
  void aReplicaWithAnotherBadBlockInTheRegionDoesNotTakeOver() {
    lagBehindTwoCorruptStores("zb5");

    assertThat(cluster.runUntil(() -> !leads("a"), 60 * SECOND)).isFalse();
    assertThat(client.get("b5")).isEqualTo("v");
  }

  @Test
  void aReplicaThatFailedItsProbeIsProbedAgain() {
    lagBehindTwoCorruptStores("zh");
    cluster.data(1).corruptBlob(bytes("zb5"));
    assertThat(cluster.runUntil(() -> !leads("a"), 30 * SECOND)).isFalse();

    client.put("b5", "readable");
    cluster.runNanos(5 * SECOND);
    // Without the sync, a scan would still read the corrupt old value, which the staged write only
    // shadows.
    cluster.engine(1).sync();
    assertThat(cluster.runUntil(() -> stored(2, "b99"), 180 * SECOND)).isTrue();
  }

  /**
   * Corrupts the first region on the leader and a file on one follower, while the only healthy
   * store lags and needs a snapshot of that region.
   */
  private void lagBehindTwoCorruptStores(String followersBadKey) {
    config = MergeTest.shortLog();
    start(3, true);
    cluster.stop(2);
    for (int i = 0; i < 100; i++) {
      client.put("b" + i, "v");
    }
    cluster.runNanos(30 * SECOND);
    corruptFile(1, followersBadKey);
    cluster.store(1).scrubber().request();
    assertThat(cluster.runUntil(() -> !cluster.store(1).quarantine().isEmpty(), 5 * SECOND))
        .isTrue();
    corruptFile("za");
    cluster.start(2);
  }

  @Test
  void corruptSoleReplicaIsKeptAndServesReadableKeys() {
    start(1, false);
    corruptFile("za");

    assertThat(read("a")).isInstanceOf(EngineException.class).hasMessageContaining(".sst");

    cluster.runNanos(60 * SECOND);
    assertThat(reported()).hasSize(2);
    assertThat(client.get("h")).isEqualTo("h");
    client.put("i", "new");
    assertThat(client.get("i")).isEqualTo("new");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void dataThatIsReadableAgainIsNoLongerReported(boolean blob) {
    startAndReport(blob);

    cluster.data(BAD).recoverFiles();

    assertThat(cluster.runUntil(() -> reported().isEmpty(), 30 * SECOND)).isTrue();
    assertThat(KEYS).allMatch(key -> stored(BAD, key));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void quarantineIsRestoredBeforeTheFirstHeartbeatAfterARestart(boolean blob) {
    startAndReport(blob);
    List<Long> before = reported();

    for (int restarts = 0; restarts < 2; restarts++) {
      cluster.crash(BAD);
      cluster.start(BAD);
      assertThat(cluster.store(BAD).quarantine().regionIds()).isEqualTo(before);
      cluster.runNanos(5 * SECOND);
    }

    cluster.data(BAD).recoverFiles();
    restart();
    assertThat(cluster.store(BAD).quarantine().causes()).isEmpty();
    Path list = directory.resolve("snap-" + BAD).resolve("quarantine");
    assertThat(cluster.runUntil(() -> Files.notExists(list), SECOND)).isTrue();
  }

  @Test
  void corruptMetadataTriggersARebuildOnlyAfterAllReplicasAreRemoved() {
    start(3, true);
    KeyRange local = new KeyRange(new byte[] {1}, new byte[] {2});
    cluster.data(BAD).corruptFile(Cf.RAFT, local, new KeyRange(new byte[] {1}, new byte[] {1, 0}));
    Quarantine quarantine = cluster.store(BAD).quarantine();
    cluster.store(BAD).scrubber().request();
    cluster.runNanos(5 * SECOND);

    assertThat(quarantine.corruptMetadata()).isPresent();
    assertThat(reported()).hasSameSizeAs(KEYS);
    for (String key : KEYS) {
      assertThat(quarantine.reopenNeeded().toCompletableFuture()).isNotDone();
      removeBadPeer(key);
    }
    assertThat(quarantine.reopenNeeded().toCompletableFuture()).isDone();
  }

  @Test
  void corruptMetadataDoesNotTriggerARebuildDuringUnsafeRecovery() {
    start(3, true);
    cluster.pd().keepRemnants(true);
    KeyRange local = new KeyRange(new byte[] {1}, new byte[] {2});
    cluster.data(BAD).corruptFile(Cf.RAFT, local, new KeyRange(new byte[] {1}, new byte[] {1, 0}));
    cluster.store(BAD).scrubber().request();
    cluster.runNanos(5 * SECOND);

    var report =
        UnsafeRecoveryTest.step(
            cluster, BAD, RecoveryPlan.newBuilder().addAllTombstones(reported()));
    cluster.runNanos(30 * SECOND);

    assertThat(report.getPeerReportsList()).isEmpty();
    assertThat(cluster.store(BAD).quarantine().reopenNeeded().toCompletableFuture()).isNotDone();
  }

  @Test
  void aSurvivorReportsUnreadableRecordsAndKeepsRunning() {
    start(3, true);
    cluster.pd().keepRemnants(true);

    cluster.engine(BAD).sync();
    KeyRange local = new KeyRange(new byte[] {1}, new byte[] {2});
    cluster.data(BAD).corruptFile(Cf.RAFT, local, local);

    assertThat(
            UnsafeRecoveryTest.step(cluster, BAD, RecoveryPlan.newBuilder())
                .getRanges()
                .getRecordsCorrupt())
        .isTrue();

    removeBadPeer("a");
    addLearner("a", BAD);
    cluster.runNanos(10 * SECOND);
    assertThat(cluster.hasPeer(BAD, region("a").getId())).isFalse();
    assertThat(stored(BAD, "h")).isTrue();
  }

  @Test
  void theRowsOfAStoppedPeerStayOutvotedAcrossRestarts() {
    start(1, false);
    cluster.pd().keepRemnants(true);
    cluster.store(BAD).quarantine().onOutvoted(new RegionImage(region("h"), badPeer("h")), 9);
    UnsafeRecoveryTest.step(
        cluster, BAD, RecoveryPlan.newBuilder().addTombstones(region("h").getId()));

    for (int restarts = 0; restarts < 2; restarts++) {
      cluster.runNanos(SECOND);
      restart();
    }

    KeyRange rows = new KeyRange(bytes("g"), bytes("p"));
    assertThat(cluster.store(BAD).quarantine().ranges()).containsExactly(rows);
    assertThat(cluster.store(BAD).quarantine().isIntact(cluster.engine(BAD), rows)).isFalse();
  }

  @Test
  void aRecoveryLearnsWhichQuarantinedRowsAreUnreadable() {
    startAndReport(false);
    RecoveryPlan.Builder plan = RecoveryPlan.newBuilder();
    plan.addChecksBuilder().setEndKey(region("a").getEndKey());
    plan.addChecksBuilder().setStartKey(region("h").getStartKey());

    var ranges = UnsafeRecoveryTest.step(cluster, BAD, plan).getRanges();

    assertThat(ranges.getQuarantinedList()).hasSize(1);
    assertThat(ranges.getIntactList()).containsExactly(plan.getChecks(0));
    assertThat(ranges.getCorruptList()).containsExactly(plan.getChecks(1));
  }

  @Test
  void aCorruptReplicaThatMissedASplitKeepsItsRowsWhenItIsRemoved() {
    config = MergeTest.shortLog();
    startAndReport(false);
    cluster.pd().keepRemnants(true);
    ReplicationTest.isolate(cluster, BAD);
    MergeTest.split(cluster, "a", "b");
    for (int i = 0; i < 100; i++) {
      client.put("c" + i, "v");
    }
    cluster.runNanos(30 * SECOND);
    cluster.network().heal();
    cluster.runNanos(30 * SECOND);

    removeBadPeer("c");

    assertThat(cluster.hasPeer(BAD, region("c").getId())).isFalse();
    assertThat(stored(BAD, "a")).isTrue();
  }

  @Test
  void corruptMetadataDoesNotEvictReplicasWhileRebuildIsDisabled() {
    config = config.with("raftstore.rebuild-corrupt-store", false);
    start(3, true);
    KeyRange local = new KeyRange(new byte[] {1}, new byte[] {2});
    cluster.data(BAD).corruptFile(Cf.RAFT, local, new KeyRange(new byte[] {1}, new byte[] {1, 0}));
    Quarantine quarantine = cluster.store(BAD).quarantine();
    cluster.store(BAD).scrubber().request();
    cluster.runNanos(5 * SECOND);

    assertThat(quarantine.causes()).singleElement().asString().contains("rebuild-corrupt-store");
    assertThat(reported()).isEmpty();

    cluster.store(BAD).configure(config.with("raftstore.rebuild-corrupt-store", true));
    assertThat(cluster.runUntil(() -> reported().size() == KEYS.size(), 30 * SECOND)).isTrue();
    assertThat(quarantine.causes()).hasSize(1);
  }

  @Test
  void aSnapshotThatCannotBeBuiltDoesNotStopTheStore() {
    start(2, false);
    corruptFile("za");

    addLearner("a", 1);
    cluster.runNanos(20 * SECOND);

    assertThat(reported()).contains(region("a").getId());
    assertThat(client.get("t")).isEqualTo("t");
  }

  @Test
  void corruptBlobQuarantinesOnlyItsOwnReplica() {
    start(3, true);
    cluster.data(BAD).corruptBlob(bytes("zh"));

    assertThat(read("h")).isInstanceOf(RegionErrorException.class);

    assertThat(cluster.runUntil(() -> !leads("h"), SECOND)).isTrue();
    cluster.runNanos(2 * SECOND);
    assertThat(reported()).containsExactly(region("h").getId());
    removeBadPeer("h");
    ReplicationTest.replicate(cluster, "h");
    assertThat(KEYS).allMatch(key -> stored(BAD, key));
    assertThat(reported()).isEmpty();
  }

  @Test
  void aRequestedScrubFindsACorruptFileAndACorruptBlobOnAFollower() {
    start(3, true);
    corruptFile("zi");
    cluster.data(1).corruptBlob(bytes("zt"));
    Scrubber scrubber = cluster.store(BAD).scrubber();

    scrubber.request();

    assertThat(cluster.runUntil(() -> scrubber.status().percent() > 0, SECOND)).isTrue();
    cluster.runNanos(5 * SECOND);
    assertThat(scrubber.status().running()).isFalse();
    assertThat(scrubber.status().files()).isOne();
    assertThat(scrubber.status().finishedMillis()).isPositive();
    assertThat(reported()).hasSize(2);
    assertThat(cluster.store(1).quarantine().regionIds()).containsExactly(region("t").getId());
  }

  @Test
  void scrubsRunPeriodicallyAndResumeAfterARestart() {
    config = config.with("raftstore.scrub-interval", Duration.ofMinutes(5));
    start(1, false);
    assertThat(cluster.runUntil(() -> scrub().regions() == 2, 300 * SECOND)).isTrue();

    restart();
    assertThat(scrub().running()).isTrue();
    assertThat(cluster.runUntil(() -> !scrub().running(), 70 * SECOND)).isTrue();
    assertThat(scrub().regions()).as("the region that was left").isOne();

    long finished = scrub().finishedMillis();
    restart();
    assertThat(scrub().finishedMillis()).isEqualTo(finished);
    assertThat(cluster.runUntil(() -> scrub().running(), 150 * SECOND)).isFalse();
    assertThat(cluster.runUntil(() -> scrub().regions() == 3, 200 * SECOND)).isTrue();
  }

  private ScrubStatus scrub() {
    return cluster.store(BAD).scrubber().status();
  }

  private void restart() {
    cluster.stop(BAD);
    cluster.start(BAD);
  }

  private void start(int stores, boolean replicated) {
    cluster = new SimCluster(FirstSeed.get(), stores, config, directory);
    client = new SimClient(cluster);
    KEYS.forEach(key -> client.put(key, key));
    Region whole = region("a");
    var _ =
        cluster
            .store(BAD)
            .splitRegion(whole.getId(), whole.getRegionEpoch(), List.of(bytes("g"), bytes("p")));
    cluster.runNanos(5 * SECOND);
    if (replicated) {
      KEYS.forEach(key -> ReplicationTest.replicate(cluster, key));
    }
    cluster.runNanos(60 * SECOND); // the regions hibernate
    assertThat(KEYS).allMatch(this::leads);
  }

  /**
   * Starts three stores, corrupts the value in the second region, and waits until the store reports
   * it.
   */
  private void startAndReport(boolean blob) {
    start(3, true);
    if (blob) {
      cluster.data(BAD).corruptBlob(bytes("zh"));
    } else {
      corruptFile("zh");
    }
    read("h");
    cluster.runNanos(5 * SECOND);
    assertThat(reported()).contains(region("h").getId());
  }

  private void corruptFile(String badKey) {
    corruptFile(BAD, badKey);
  }

  private void corruptFile(int store, String badKey) {
    cluster
        .data(store)
        .corruptFile(
            Cf.DEFAULT,
            new KeyRange(bytes("za"), bytes("zj")),
            new KeyRange(bytes(badKey), bytes(badKey + "~")));
  }

  /** Reads the key on the corrupt store, and returns the error that a client would get. */
  private Throwable read(String key) {
    Throwable failure = catchThrowable(() -> stored(BAD, key));
    return cluster.store(BAD).onReadFailure(region(key).getId(), failure);
  }

  private boolean stored(int store, String key) {
    return cluster.engine(store).get(Cf.DEFAULT, bytes("z" + key)) != null;
  }

  private Region region(String key) {
    return ReplicationTest.where(cluster, key).getRegion();
  }

  private boolean leads(String key) {
    return ReplicationTest.where(cluster, key).getLeader().getStoreId() == cluster.storeId(BAD);
  }

  private List<Long> reported() {
    return cluster.pd().storeStats(cluster.storeId(BAD)).getDamagedRegionsIdList();
  }

  private Peer badPeer(String key) {
    return cluster.store(BAD).region(region(key).getId()).orElseThrow().peer();
  }

  private void removeBadPeer(String key) {
    ReplicationTest.change(cluster, region(key).getId(), ConfChangeType.RemoveNode, badPeer(key));
    cluster.runNanos(2 * SECOND);
  }

  private void addLearner(String key, int store) {
    Peer learner =
        Peer.newBuilder()
            .setId(cluster.pd().allocId())
            .setStoreId(cluster.storeId(store))
            .setRole(PeerRole.Learner)
            .build();
    ReplicationTest.change(cluster, region(key).getId(), ConfChangeType.AddLearnerNode, learner);
  }
}
