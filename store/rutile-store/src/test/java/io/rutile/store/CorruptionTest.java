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

  private static final int CORRUPT_STORE = 0;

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

    assertThat(readFailure("a"))
        .isInstanceOfSatisfying(
            RegionErrorException.class, e -> assertThat(e.error().hasNotLeader()).isTrue());
    assertThat(cluster.runUntil(() -> !corruptStoreLeads("a") && !corruptStoreLeads("h"), SECOND))
        .isTrue();
    assertThat(client.get("a")).isEqualTo("a");
    assertThat(corruptStoreLeads("t")).isTrue();
    cluster.runNanos(2 * SECOND);
    assertThat(reportedRegions())
        .containsExactlyInAnyOrder(region("a").getId(), region("h").getId());

    ReplicationTest.transferLeader(cluster, region("h").getId(), corruptPeer("h"));
    for (int i = 0; i < 300; i++) {
      cluster.runNanos(SECOND / 100);
      assertThat(corruptStoreLeads("h")).isFalse();
    }

    removeCorruptPeer("a");
    addLearner("a", CORRUPT_STORE);
    cluster.runNanos(30 * SECOND);
    assertThat(hasKey(CORRUPT_STORE, "h")).as("the file stays for the other replica").isTrue();
    assertThat(cluster.store(CORRUPT_STORE).region(region("a").getId()))
        .as("no snapshot yet")
        .isEmpty();

    removeCorruptPeer("h");
    KEYS.forEach(key -> ReplicationTest.replicate(cluster, key));
    assertThat(KEYS).allMatch(key -> hasKey(CORRUPT_STORE, key));
    assertThat(reportedRegions()).isEmpty();
    assertThat(cluster.store(CORRUPT_STORE).quarantine().causes()).isEmpty();
  }

  @Test
  void corruptReplicaThatMissedAMergeIsRemovedWithTheTargetReplica() {
    config = MergeTest.shortLog();
    start(3, true);
    corruptFile("za");
    readFailure("a");
    assertThat(cluster.runUntil(() -> !corruptStoreLeads("a") && !corruptStoreLeads("h"), SECOND))
        .isTrue();
    cluster.runNanos(2 * SECOND);
    removeCorruptPeer("a");
    long target = region("t").getId();
    Peer successor = region("t").getPeersList().getLast();
    ReplicationTest.transferLeader(cluster, target, successor);
    assertThat(cluster.runUntil(() -> !corruptStoreLeads("t"), 5 * SECOND)).isTrue();

    ReplicationTest.isolate(cluster, CORRUPT_STORE);
    MergeTest.merge(cluster, "h", "t");
    for (int i = 0; i < 100; i++) {
      client.put("u" + i, "v");
    }
    cluster.runNanos(30 * SECOND);
    cluster.network().heal();
    assertThat(cluster.runUntil(() -> reportedRegions().contains(target), 300 * SECOND)).isTrue();

    removeCorruptPeer("t");
    KEYS.forEach(key -> ReplicationTest.replicate(cluster, key));
    assertThat(KEYS).allMatch(key -> hasKey(CORRUPT_STORE, key));
    assertThat(cluster.store(CORRUPT_STORE).quarantine().causes()).isEmpty();
  }

  @Test
  void readableQuarantinedReplicaSendsTheSnapshotWhenTheLeaderCannot() {
    startWithLaggingStoreAndTwoCorruptStores("zh");

    assertThat(cluster.runUntil(() -> hasKey(2, "b99"), 60 * SECOND)).isTrue();
    assertThat(client.get("a")).isEqualTo("a");
  }

  @Test
  void aReplicaWithAnotherBadBlockInTheRegionDoesNotTakeOver() {
    startWithLaggingStoreAndTwoCorruptStores("zb5");

    assertThat(cluster.runUntil(() -> !corruptStoreLeads("a"), 60 * SECOND)).isFalse();
    assertThat(client.get("b5")).isEqualTo("v");
  }

  @Test
  void aReplicaThatFailedItsProbeIsProbedAgain() {
    startWithLaggingStoreAndTwoCorruptStores("zh");
    cluster.data(1).corruptBlob(bytes("zb5"));
    assertThat(cluster.runUntil(() -> !corruptStoreLeads("a"), 30 * SECOND)).isFalse();

    client.put("b5", "readable");
    cluster.runNanos(5 * SECOND);
    // Without the sync, a scan would still read the corrupt old value, which the staged write only
    // shadows.
    cluster.engine(1).sync();
    assertThat(cluster.runUntil(() -> hasKey(2, "b99"), 180 * SECOND)).isTrue();
  }

  /**
   * Corrupts the first region on the leader and a file on one follower, while the only healthy
   * store lags and needs a snapshot of that region.
   */
  private void startWithLaggingStoreAndTwoCorruptStores(String followerCorruptKey) {
    config = MergeTest.shortLog();
    start(3, true);
    cluster.stop(2);
    for (int i = 0; i < 100; i++) {
      client.put("b" + i, "v");
    }
    cluster.runNanos(30 * SECOND);
    corruptFile(1, followerCorruptKey);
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

    assertThat(readFailure("a")).isInstanceOf(EngineException.class).hasMessageContaining(".sst");

    cluster.runNanos(60 * SECOND);
    assertThat(reportedRegions()).hasSize(2);
    assertThat(client.get("h")).isEqualTo("h");
    client.put("i", "new");
    assertThat(client.get("i")).isEqualTo("new");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void dataThatIsReadableAgainIsNoLongerReported(boolean blob) {
    startAndReport(blob);

    cluster.data(CORRUPT_STORE).recoverFiles();

    assertThat(cluster.runUntil(() -> reportedRegions().isEmpty(), 30 * SECOND)).isTrue();
    assertThat(KEYS).allMatch(key -> hasKey(CORRUPT_STORE, key));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void quarantineIsRestoredBeforeTheFirstHeartbeatAfterARestart(boolean blob) {
    startAndReport(blob);
    List<Long> before = reportedRegions();

    for (int restarts = 0; restarts < 2; restarts++) {
      cluster.crash(CORRUPT_STORE);
      cluster.start(CORRUPT_STORE);
      assertThat(cluster.store(CORRUPT_STORE).quarantine().regionIds()).isEqualTo(before);
      cluster.runNanos(5 * SECOND);
    }

    cluster.data(CORRUPT_STORE).recoverFiles();
    restart();
    assertThat(cluster.store(CORRUPT_STORE).quarantine().causes()).isEmpty();
    Path quarantineFile = directory.resolve("snap-" + CORRUPT_STORE).resolve("quarantine");
    assertThat(cluster.runUntil(() -> Files.notExists(quarantineFile), SECOND)).isTrue();
  }

  @Test
  void corruptMetadataTriggersARebuildOnlyAfterAllReplicasAreRemoved() {
    start(3, true);
    KeyRange local = new KeyRange(new byte[] {1}, new byte[] {2});
    cluster
        .data(CORRUPT_STORE)
        .corruptFile(Cf.RAFT, local, new KeyRange(new byte[] {1}, new byte[] {1, 0}));
    Quarantine quarantine = cluster.store(CORRUPT_STORE).quarantine();
    cluster.store(CORRUPT_STORE).scrubber().request();
    cluster.runNanos(5 * SECOND);

    assertThat(quarantine.corruptMetadata()).isPresent();
    assertThat(reportedRegions()).hasSameSizeAs(KEYS);
    for (String key : KEYS) {
      assertThat(quarantine.reopenNeeded().toCompletableFuture()).isNotDone();
      removeCorruptPeer(key);
    }
    assertThat(quarantine.reopenNeeded().toCompletableFuture()).isDone();
  }

  @Test
  void corruptMetadataDoesNotTriggerARebuildDuringUnsafeRecovery() {
    start(3, true);
    cluster.pd().keepRemnants(true);
    KeyRange local = new KeyRange(new byte[] {1}, new byte[] {2});
    cluster
        .data(CORRUPT_STORE)
        .corruptFile(Cf.RAFT, local, new KeyRange(new byte[] {1}, new byte[] {1, 0}));
    cluster.store(CORRUPT_STORE).scrubber().request();
    cluster.runNanos(5 * SECOND);

    var report =
        UnsafeRecoveryTest.runPlan(
            cluster, CORRUPT_STORE, RecoveryPlan.newBuilder().addAllTombstones(reportedRegions()));
    cluster.runNanos(30 * SECOND);

    assertThat(report.getPeerReportsList()).isEmpty();
    assertThat(cluster.store(CORRUPT_STORE).quarantine().reopenNeeded().toCompletableFuture())
        .isNotDone();
  }

  @Test
  void aSurvivorReportsUnreadableRecordsAndKeepsRunning() {
    start(3, true);
    cluster.pd().keepRemnants(true);

    cluster.engine(CORRUPT_STORE).sync();
    KeyRange local = new KeyRange(new byte[] {1}, new byte[] {2});
    cluster.data(CORRUPT_STORE).corruptFile(Cf.RAFT, local, local);

    assertThat(
            UnsafeRecoveryTest.runPlan(cluster, CORRUPT_STORE, RecoveryPlan.newBuilder())
                .getRanges()
                .getRecordsCorrupt())
        .isTrue();

    removeCorruptPeer("a");
    addLearner("a", CORRUPT_STORE);
    cluster.runNanos(10 * SECOND);
    assertThat(cluster.hasPeer(CORRUPT_STORE, region("a").getId())).isFalse();
    assertThat(hasKey(CORRUPT_STORE, "h")).isTrue();
  }

  @Test
  void inconsistentRangeOfARemovedPeerStaysQuarantinedAcrossRestarts() {
    start(1, false);
    cluster.pd().keepRemnants(true);
    cluster
        .store(CORRUPT_STORE)
        .quarantine()
        .onDiverged(new RegionImage(region("h"), corruptPeer("h")), 9);
    UnsafeRecoveryTest.runPlan(
        cluster, CORRUPT_STORE, RecoveryPlan.newBuilder().addTombstones(region("h").getId()));

    for (int restarts = 0; restarts < 2; restarts++) {
      cluster.runNanos(SECOND);
      restart();
    }

    KeyRange rows = new KeyRange(bytes("g"), bytes("p"));
    assertThat(cluster.store(CORRUPT_STORE).quarantine().ranges()).containsExactly(rows);
    assertThat(
            cluster.store(CORRUPT_STORE).quarantine().isIntact(cluster.engine(CORRUPT_STORE), rows))
        .isFalse();
  }

  @Test
  void recoveryReportListsUnreadableQuarantinedRanges() {
    startAndReport(false);
    RecoveryPlan.Builder plan = RecoveryPlan.newBuilder();
    plan.addChecksBuilder().setEndKey(region("a").getEndKey());
    plan.addChecksBuilder().setStartKey(region("h").getStartKey());

    var ranges = UnsafeRecoveryTest.runPlan(cluster, CORRUPT_STORE, plan).getRanges();

    assertThat(ranges.getQuarantinedList()).hasSize(1);
    assertThat(ranges.getIntactList()).containsExactly(plan.getChecks(0));
    assertThat(ranges.getCorruptList()).containsExactly(plan.getChecks(1));
  }

  @Test
  void aCorruptReplicaThatMissedASplitKeepsItsRowsWhenItIsRemoved() {
    config = MergeTest.shortLog();
    startAndReport(false);
    cluster.pd().keepRemnants(true);
    ReplicationTest.isolate(cluster, CORRUPT_STORE);
    MergeTest.split(cluster, "a", "b");
    for (int i = 0; i < 100; i++) {
      client.put("c" + i, "v");
    }
    cluster.runNanos(30 * SECOND);
    cluster.network().heal();
    cluster.runNanos(30 * SECOND);

    removeCorruptPeer("c");

    assertThat(cluster.hasPeer(CORRUPT_STORE, region("c").getId())).isFalse();
    assertThat(hasKey(CORRUPT_STORE, "a")).isTrue();
  }

  @Test
  void corruptMetadataDoesNotEvictReplicasWhileRebuildIsDisabled() {
    config = config.with("raftstore.rebuild-corrupt-store", false);
    start(3, true);
    KeyRange local = new KeyRange(new byte[] {1}, new byte[] {2});
    cluster
        .data(CORRUPT_STORE)
        .corruptFile(Cf.RAFT, local, new KeyRange(new byte[] {1}, new byte[] {1, 0}));
    Quarantine quarantine = cluster.store(CORRUPT_STORE).quarantine();
    cluster.store(CORRUPT_STORE).scrubber().request();
    cluster.runNanos(5 * SECOND);

    assertThat(quarantine.causes()).singleElement().asString().contains("rebuild-corrupt-store");
    assertThat(reportedRegions()).isEmpty();

    cluster.store(CORRUPT_STORE).configure(config.with("raftstore.rebuild-corrupt-store", true));
    assertThat(cluster.runUntil(() -> reportedRegions().size() == KEYS.size(), 30 * SECOND))
        .isTrue();
    assertThat(quarantine.causes()).hasSize(1);
  }

  @Test
  void aSnapshotThatCannotBeBuiltDoesNotStopTheStore() {
    start(2, false);
    corruptFile("za");

    addLearner("a", 1);
    cluster.runNanos(20 * SECOND);

    assertThat(reportedRegions()).contains(region("a").getId());
    assertThat(client.get("t")).isEqualTo("t");
  }

  @Test
  void corruptBlobQuarantinesOnlyItsOwnReplica() {
    start(3, true);
    cluster.data(CORRUPT_STORE).corruptBlob(bytes("zh"));

    assertThat(readFailure("h")).isInstanceOf(RegionErrorException.class);

    assertThat(cluster.runUntil(() -> !corruptStoreLeads("h"), SECOND)).isTrue();
    cluster.runNanos(2 * SECOND);
    assertThat(reportedRegions()).containsExactly(region("h").getId());
    removeCorruptPeer("h");
    ReplicationTest.replicate(cluster, "h");
    assertThat(KEYS).allMatch(key -> hasKey(CORRUPT_STORE, key));
    assertThat(reportedRegions()).isEmpty();
  }

  @Test
  void aRequestedScrubFindsACorruptFileAndACorruptBlobOnAFollower() {
    start(3, true);
    corruptFile("zi");
    cluster.data(1).corruptBlob(bytes("zt"));
    Scrubber scrubber = cluster.store(CORRUPT_STORE).scrubber();

    scrubber.request();

    assertThat(cluster.runUntil(() -> scrubber.status().percent() > 0, SECOND)).isTrue();
    cluster.runNanos(5 * SECOND);
    assertThat(scrubber.status().running()).isFalse();
    assertThat(scrubber.status().files()).isOne();
    assertThat(scrubber.status().finishedMillis()).isPositive();
    assertThat(reportedRegions()).hasSize(2);
    assertThat(cluster.store(1).quarantine().regionIds()).containsExactly(region("t").getId());
  }

  @Test
  void scrubsRunPeriodicallyAndResumeAfterARestart() {
    config = config.with("raftstore.scrub-interval", Duration.ofMinutes(5));
    start(1, false);
    assertThat(cluster.runUntil(() -> scrubStatus().regions() == 2, 300 * SECOND)).isTrue();

    restart();
    assertThat(scrubStatus().running()).isTrue();
    assertThat(cluster.runUntil(() -> !scrubStatus().running(), 70 * SECOND)).isTrue();
    assertThat(scrubStatus().regions()).as("the region that was left").isOne();

    long finished = scrubStatus().finishedMillis();
    restart();
    assertThat(scrubStatus().finishedMillis()).isEqualTo(finished);
    assertThat(cluster.runUntil(() -> scrubStatus().running(), 150 * SECOND)).isFalse();
    assertThat(cluster.runUntil(() -> scrubStatus().regions() == 3, 200 * SECOND)).isTrue();
  }

  private ScrubStatus scrubStatus() {
    return cluster.store(CORRUPT_STORE).scrubber().status();
  }

  private void restart() {
    cluster.stop(CORRUPT_STORE);
    cluster.start(CORRUPT_STORE);
  }

  private void start(int stores, boolean replicated) {
    cluster = new SimCluster(FirstSeed.get(), stores, config, directory);
    client = new SimClient(cluster);
    KEYS.forEach(key -> client.put(key, key));
    Region whole = region("a");
    var _ =
        cluster
            .store(CORRUPT_STORE)
            .splitRegion(whole.getId(), whole.getRegionEpoch(), List.of(bytes("g"), bytes("p")));
    cluster.runNanos(5 * SECOND);
    if (replicated) {
      KEYS.forEach(key -> ReplicationTest.replicate(cluster, key));
    }
    cluster.runNanos(60 * SECOND); // the regions hibernate
    assertThat(KEYS).allMatch(this::corruptStoreLeads);
  }

  /**
   * Starts three stores, corrupts the value in the second region, and waits until the store reports
   * it.
   */
  private void startAndReport(boolean blob) {
    start(3, true);
    if (blob) {
      cluster.data(CORRUPT_STORE).corruptBlob(bytes("zh"));
    } else {
      corruptFile("zh");
    }
    readFailure("h");
    cluster.runNanos(5 * SECOND);
    assertThat(reportedRegions()).contains(region("h").getId());
  }

  private void corruptFile(String corruptKey) {
    corruptFile(CORRUPT_STORE, corruptKey);
  }

  private void corruptFile(int store, String corruptKey) {
    cluster
        .data(store)
        .corruptFile(
            Cf.DEFAULT,
            new KeyRange(bytes("za"), bytes("zj")),
            new KeyRange(bytes(corruptKey), bytes(corruptKey + "~")));
  }

  /** Reads the key on the corrupt store, and returns the error that a client would get. */
  private Throwable readFailure(String key) {
    Throwable failure = catchThrowable(() -> hasKey(CORRUPT_STORE, key));
    return cluster.store(CORRUPT_STORE).onReadFailure(region(key).getId(), failure);
  }

  private boolean hasKey(int store, String key) {
    return cluster.engine(store).get(Cf.DEFAULT, bytes("z" + key)) != null;
  }

  private Region region(String key) {
    return ReplicationTest.locate(cluster, key).getRegion();
  }

  private boolean corruptStoreLeads(String key) {
    return ReplicationTest.locate(cluster, key).getLeader().getStoreId()
        == cluster.storeId(CORRUPT_STORE);
  }

  private List<Long> reportedRegions() {
    return cluster.pd().storeStats(cluster.storeId(CORRUPT_STORE)).getDamagedRegionsIdList();
  }

  private Peer corruptPeer(String key) {
    return cluster.store(CORRUPT_STORE).region(region(key).getId()).orElseThrow().peer();
  }

  private void removeCorruptPeer(String key) {
    ReplicationTest.changePeer(
        cluster, region(key).getId(), ConfChangeType.RemoveNode, corruptPeer(key));
    cluster.runNanos(2 * SECOND);
  }

  private void addLearner(String key, int store) {
    Peer learner =
        Peer.newBuilder()
            .setId(cluster.pd().allocId())
            .setStoreId(cluster.storeId(store))
            .setRole(PeerRole.Learner)
            .build();
    ReplicationTest.changePeer(
        cluster, region(key).getId(), ConfChangeType.AddLearnerNode, learner);
  }
}
