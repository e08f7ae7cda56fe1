package io.rutile.store;

import static io.rutile.store.ReplicationTest.locate;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.region.Applied;
import io.rutile.store.disk.DiskActivity.Io;
import io.rutile.store.disk.StoreHealth;
import io.rutile.store.disk.StoreHealth.Condition;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimLatency;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Stores whose disks are slow or hung, that cannot reach PD, or that have just restarted. */
class StoreHealthTest {
  private static final long SECOND = SimClient.SECOND;
  private static final long MILLI = SECOND / 1_000;
  private static final String KEY = "a";

  @TempDir Path directory;
  private SimCluster cluster;
  private SimClient client;
  private long regionId;
  private int leader;

  private void start(int stores) {
    start(stores, RaftstoreConfig.defaults());
  }

  private void start(int stores, RaftstoreConfig config) {
    cluster = new SimCluster(41, stores, config, directory);
    client = new SimClient(cluster);
    client.put(KEY, "0");
    ReplicationTest.replicate(cluster, KEY);
    client.put(KEY, "0");
    cluster.runNanos(3 * SECOND);
    regionId = locate(cluster, KEY).getRegion().getId();
    leader = currentLeader();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private RegionStatus status(int store) {
    return cluster.store(store).region(regionId).orElseThrow();
  }

  /**
   * Returns the index of the leader's store, even if PD does not know it yet, or -1 if there is no
   * leader.
   */
  private int currentLeader() {
    return IntStream.range(0, cluster.size())
        .filter(store -> cluster.isUp(store) && status(store).isLeader())
        .findFirst()
        .orElse(-1);
  }

  private boolean leaderHasChanged() {
    return currentLeader() != leader && currentLeader() >= 0;
  }

  private int follower(int offset) {
    return (leader + offset) % cluster.size();
  }

  private StoreStats stats(int store) {
    return cluster.pd().storeStats(cluster.storeId(store));
  }

  private void transferLeaderTo(int store) {
    ReplicationTest.transferLeader(cluster, regionId, status(store).peer());
  }

  private long nanosToPut(String value) {
    long startNanos = cluster.clock().monotonicNanos();
    client.put(KEY, value);
    return cluster.clock().monotonicNanos() - startNanos;
  }

  private void writeFor(long nanos) {
    long end = cluster.clock().monotonicNanos() + nanos;
    while (cluster.clock().monotonicNanos() < end) {
      client.put(KEY, "busy");
      cluster.runNanos(100 * MILLI);
    }
  }

  @Test
  void slowLeaderLogDoesNotDelayWritesOrTransferLeadership() {
    start(3);
    long term = status(leader).term();
    cluster.latency(leader).set(Io.LOG, 400 * MILLI);
    for (int i = 0; i < 400; i++) { // across several log truncations
      assertThat(nanosToPut("v" + i)).isLessThan(20 * MILLI);
      cluster.runNanos(25 * MILLI);
    }
    assertThat(status(leader).term()).isEqualTo(term);
  }

  @Test
  void aLimitOfZeroMakesTheLeaderWaitForItsLog() {
    start(3, RaftstoreConfig.defaults().with("raftstore.max-apply-unpersisted-log-limit", 0));
    cluster.latency(leader).set(Io.LOG, 400 * MILLI);
    assertThat(nanosToPut("1")).isGreaterThanOrEqualTo(400 * MILLI);
  }

  private static RaftstoreConfig withTinyBacklog() {
    return RaftstoreConfig.defaults().with("raftstore.append-backlog-bytes", 4_096);
  }

  @Test
  void entriesThatWaitForTheLeadersLogAreBoundedByBytes() {
    start(3, withTinyBacklog().with("raftstore.disk-stall-timeout", "0s"));
    cluster.latency(leader).set(Io.LOG, SimLatency.HUNG);
    client.put(KEY, "x".repeat(5_000));
    CompletableFuture<Applied> blockedWrite = client.tryPut(KEY, "held");
    assertThat(cluster.runUntil(blockedWrite::isDone, SECOND)).isFalse();
    cluster.latency(leader).heal();
    assertThat(cluster.runUntil(blockedWrite::isDone, SECOND)).isTrue();
  }

  @Test
  void aStalledFollowerDropsEntriesAndGetsThemLater() {
    assertFollowerDropsEntriesAndCatchesUp(withTinyBacklog());
  }

  @Test
  void aSlowFollowerDropsEntriesEvenWithoutStallDetection() {
    assertFollowerDropsEntriesAndCatchesUp(
        withTinyBacklog().with("raftstore.disk-stall-timeout", "0s"));
  }

  private void assertFollowerDropsEntriesAndCatchesUp(RaftstoreConfig config) {
    start(3, config);
    int stalled = follower(1);
    cluster.latency(stalled).set(Io.LOG, SimLatency.HUNG);
    client.put(KEY, "x".repeat(5_000));
    cluster.runNanos(2 * SECOND);
    long buffered = status(leader).appliedIndex();
    writeFor(SECOND);

    cluster.network().cut(cluster.storeId(leader), cluster.storeId(stalled));
    cluster.latency(stalled).heal();
    cluster.runNanos(100 * MILLI);
    assertThat(cluster.log(stalled).lastIndex(regionId)).isEqualTo(buffered);
    cluster.network().heal();
    assertThat(cluster.runUntil(() -> hasCaughtUp(stalled), 10 * SECOND)).isTrue();
  }

  private boolean hasCaughtUp(int store) {
    return status(store).appliedIndex() == status(leader).appliedIndex();
  }

  @Test
  void leaderKeepsServingWhileFetchingOldEntries() {
    start(
        3,
        RaftstoreConfig.defaults()
            .with("raftstore.entry-cache-bytes", 4_096)
            .with("raftstore.disk-stall-timeout", "0s"));
    int restarted = follower(1);
    cluster.stop(restarted);
    long missing = status(leader).appliedIndex() + 1;
    for (int i = 0; i < 20; i++) {
      client.put(KEY, "x".repeat(1_000));
    }
    cluster.latency(leader).set(Io.LOG, 8 * SECOND);
    cluster.start(restarted);
    cluster.runNanos(5 * SECOND);
    assertThat(cluster.log(restarted).lastIndex(regionId))
        .as("still being read")
        .isLessThan(missing);
    assertThat(client.get(KEY)).hasSize(1_000);

    cluster.latency(leader).heal();
    assertThat(cluster.runUntil(() -> hasCaughtUp(restarted), 5 * SECOND)).isTrue();
  }

  @Test
  void aSplitWaitsForTheLeadersLog() {
    start(3);
    cluster.latency(leader).set(Io.LOG, 400 * MILLI);
    CompletableFuture<?> split = split();
    assertThat(cluster.runUntil(split::isDone, 300 * MILLI)).isFalse();
    assertThat(cluster.runUntil(split::isDone, SECOND)).isTrue();
    assertThat(split).isCompleted();
  }

  private CompletableFuture<?> split() {
    return cluster
        .store(leader)
        .splitRegion(
            regionId, status(leader).region().getRegionEpoch(), List.of(SimClient.bytes("m")))
        .toCompletableFuture();
  }

  private void stopWithDataAheadOfLog() {
    cluster.latency(leader).set(Io.LOG, SimLatency.HUNG);
    client.put(KEY, "ahead");
    assertThat(status(leader).appliedIndex())
        .isGreaterThan(cluster.log(leader).lastIndex(regionId));
    cluster.engine(leader).sync();
    cluster.crash(leader);
  }

  @Test
  void aStoreRestartsWithItsDataAheadOfItsLog() {
    start(3);
    stopWithDataAheadOfLog();
    cluster.start(leader);
    cluster.crash(leader);
    cluster.start(leader);
    assertThat(client.get(KEY)).isEqualTo("ahead");
    cluster.stop(follower(1));
    client.put(KEY, "needs the restarted store");
  }

  @Test
  void aLogThatAlsoLostSyncedEntriesIsStillCorrupt() {
    start(3);
    stopWithDataAheadOfLog();
    RaftLogBatch truncation = cluster.log(leader).newBatch();
    truncation.reset(regionId, cluster.log(leader).lastIndex(regionId));
    cluster.log(leader).write(truncation, true);
    assertThatThrownBy(() -> cluster.start(leader)).isInstanceOf(CorruptionException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"LOG", "DATA", "both"})
  void hungDiskTransfersLeadershipAndPendingWritesComplete(String disk) {
    start(3);
    if (disk.equals("both")) {
      cluster.latency(leader).freeze();
    } else {
      cluster.latency(leader).set(Io.valueOf(disk), SimLatency.HUNG);
    }
    CompletableFuture<Applied> inFlight = client.tryPut(KEY, "caught");

    assertThat(cluster.runUntil(() -> leaderHasChanged() && inFlight.isDone(), 1_500 * MILLI))
        .isTrue();
    assertThat(inFlight).isCompleted();
    assertThat(client.get(KEY)).isEqualTo("caught");
    cluster.runNanos(SECOND);
    assertThat(stats(leader).getIsBusy()).isTrue();
    assertThat(stats(leader).getSlowScore()).isEqualTo(80);
    cluster.runNanos(30 * SECOND);
    assertThat(stats(leader).getSlowScore())
        .as("the score stays below the eviction threshold")
        .isEqualTo(80);

    cluster.latency(leader).heal();
    assertThat(cluster.runUntil(() -> !stats(leader).getIsBusy(), 5 * SECOND)).isTrue();
  }

  @Test
  void stalledStoreDoesNotAcknowledgeOverwrittenProposal() {
    start(3, RaftstoreConfig.defaults().with("raftstore.store-liveness-timeout", "0s"));
    cluster.latency(leader).set(Io.DATA, SimLatency.HUNG);
    CompletableFuture<Applied> committed = client.tryPut(KEY, "committed");
    cluster.runNanos(100 * MILLI);
    cluster.network().cutBoth(cluster.storeId(leader), cluster.storeId(follower(1)));
    cluster.network().cutBoth(cluster.storeId(leader), cluster.storeId(follower(2)));
    CompletableFuture<Applied> replaced = client.tryPut(KEY, "replaced");
    assertThat(cluster.runUntil(this::leaderHasChanged, 60 * SECOND)).isTrue();
    assertThat(committed).as("before it knows the new leader").isNotDone();

    cluster.network().heal();
    cluster.runNanos(10 * SECOND);
    assertThat(committed).isCompleted();
    assertThat(replaced.state()).isNotEqualTo(Future.State.SUCCESS);
    assertThat(client.get(KEY)).isEqualTo("committed");
  }

  @Test
  void leaderStepsDownWhenStoreLoopsBlockOnDisk() {
    start(3, RaftstoreConfig.defaults().with("raftstore.store-io-pool-size", 0));
    cluster.latency(leader).freeze();
    client.tryPut(KEY, "caught");
    assertThat(
            cluster.runUntil(
                () -> status(follower(1)).isLeader() || status(follower(2)).isLeader(), 2 * SECOND))
        .isTrue();
  }

  @Test
  void aPendingSplitDoesNotKeepTheLeaderOnAHungDisk() {
    start(3);
    cluster.latency(leader).freeze();
    split();
    assertThat(cluster.runUntil(this::leaderHasChanged, 1_500 * MILLI)).isTrue();
  }

  @Test
  void theProbeFindsAHungDataDiskOnAnIdleStore() {
    start(3);
    assertThat(cluster.runUntil(() -> status(leader).hibernating(), 60 * SECOND)).isTrue();
    cluster.latency(leader).set(Io.DATA_SYNC, SimLatency.HUNG);
    assertThat(cluster.runUntil(this::leaderHasChanged, 16 * SECOND)).isTrue();
  }

  @Test
  void syncsDelayedByCompactionDoNotTransferLeadership() {
    start(3);
    cluster.latency(leader).set(Io.DATA_SYNC, 3 * SECOND);
    assertLeaderUnchanged(() -> writeFor(30 * SECOND));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void theLeaderStaysWhenNoMajorityHasAWorkingLog(int stores) {
    start(stores);
    cluster.latency(leader).set(Io.LOG, SimLatency.HUNG);
    cluster.latency(follower(1)).set(Io.LOG, SimLatency.HUNG);
    assertLeaderUnchangedDuringHang();
  }

  @ParameterizedTest
  @EnumSource(Io.class)
  void theLeaderStaysWhenAllDisksHang(Io io) {
    start(3);
    for (int store = 0; store < cluster.size(); store++) {
      cluster.latency(store).set(io, SimLatency.HUNG);
    }
    assertLeaderUnchangedDuringHang();
  }

  private void assertLeaderUnchangedDuringHang() {
    assertLeaderUnchanged(() -> {
      CompletableFuture<Applied> inFlight = client.tryPut(KEY, "caught");
      cluster.runNanos(20 * SECOND);
      IntStream.range(0, cluster.size()).forEach(store -> cluster.latency(store).heal());
      cluster.runNanos(5 * SECOND);
      assertThat(inFlight).isCompleted();
    });
  }

  private void assertLeaderUnchanged(Runnable scenario) {
    long term = status(leader).term();
    scenario.run();
    assertThat(currentLeader()).isEqualTo(leader);
    assertThat(status(leader).term()).isEqualTo(term);
  }

  @Test
  void zeroStallTimeoutDisablesLeaderTransfer() {
    start(3, RaftstoreConfig.defaults().with("raftstore.disk-stall-timeout", "0s"));
    cluster.latency(leader).freeze();
    assertLeaderUnchangedDuringHang();
  }

  @Test
  void aFollowerWhoseDiskHangsUnnoticedIsNotMadeLeader() {
    start(3);
    cluster.latency(follower(1)).set(Io.LOG, SimLatency.HUNG);
    assertLeaderUnchanged(() -> {
      transferLeaderTo(follower(1));
      cluster.runNanos(100 * MILLI);
      assertThat(nanosToPut("1")).isLessThan(20 * MILLI);
    });
  }

  @Test
  void storeCutOffFromPdEvictsLeadersAndRejectsTransfers() {
    start(3);
    cluster.cutFromPd(leader);
    assertThat(cluster.runUntil(this::leaderHasChanged, 6 * SECOND)).isTrue();

    int disconnected = leader;
    leader = currentLeader();
    assertLeaderUnchanged(() -> {
      transferLeaderTo(disconnected);
      cluster.runNanos(SECOND);
    });

    cluster.reconnectToPd(disconnected);
    cluster.runNanos(5 * SECOND);
    transferLeaderTo(disconnected);
    assertThat(cluster.runUntil(() -> currentLeader() == disconnected, SECOND)).isTrue();
  }

  @Test
  void pdOutageDoesNotTransferLeadership() {
    start(3);
    assertLeaderUnchanged(() -> {
      IntStream.range(0, cluster.size()).forEach(cluster::cutFromPd);
      writeFor(20 * SECOND);
      for (int offset : new int[] {1, 2, 0}) {
        cluster.reconnectToPd(follower(offset));
        writeFor(2 * SECOND);
      }
    });
  }

  @Test
  void hungDiskTransfersLeadershipDuringPdOutage() {
    start(3);
    IntStream.range(0, cluster.size()).forEach(cluster::cutFromPd);
    cluster.runNanos(10 * SECOND);
    cluster.latency(leader).freeze();
    client.tryPut(KEY, "caught");
    assertThat(cluster.runUntil(this::leaderHasChanged, 1_500 * MILLI)).isTrue();
  }

  @Test
  void aRestartedStoreIsBusyAndTakesNoLeadersUntilItIsWarm() {
    start(3);
    int restarted = follower(1);
    cluster.stop(restarted);
    writeFor(2 * SECOND);
    cluster.start(restarted);
    assertLeaderUnchanged(() -> {
      writeFor(8 * SECOND);
      transferLeaderTo(restarted);
      writeFor(SECOND);
    });
    assertThat(stats(restarted).getIsBusy()).isTrue();

    writeFor(3 * SECOND);
    assertThat(stats(restarted).getIsBusy()).isFalse();
    transferLeaderTo(restarted);
    assertThat(cluster.runUntil(() -> currentLeader() == restarted, SECOND)).isTrue();
  }

  @Test
  void aRestartedStoreWarmsUpOnlyOnceItIsReachable() {
    start(3);
    int restarted = follower(1);
    cluster.stop(restarted);
    cluster.start(restarted);
    StoreHealth health = cluster.store(restarted).health();
    health.setReachable(false);
    cluster.runNanos(15 * SECOND);
    assertThat(health.condition()).isEqualTo(Condition.RECOVERING);

    health.setReachable(true);
    writeFor(8 * SECOND);
    assertThat(health.condition()).isEqualTo(Condition.RECOVERING);
    writeFor(3 * SECOND);
    assertThat(health.condition()).isEqualTo(Condition.HEALTHY);
  }

  @Test
  void aRestartedStoreIsBusyUntilItHasCaughtUp() {
    start(3, RaftstoreConfig.defaults().with("raftstore.disk-stall-timeout", "0s"));
    int restarted = follower(1);
    cluster.stop(restarted);
    for (int i = 0; i < 300; i++) {
      client.put(KEY, "v" + i);
    }
    cluster.start(restarted);
    cluster.latency(restarted).set(Io.DATA, SimLatency.HUNG);
    writeFor(15 * SECOND);
    assertThat(stats(restarted).getIsBusy()).isTrue();

    cluster.latency(restarted).heal();
    assertThat(cluster.runUntil(() -> !stats(restarted).getIsBusy(), 2 * SECOND)).isTrue();
    assertThat(status(restarted).appliedIndex()).isGreaterThan(300);
  }

  @Test
  void aStoppingStorePrefersAWarmSuccessor() {
    start(3);
    cluster.stop(follower(1));
    cluster.start(follower(1));
    writeFor(3 * SECOND);
    cluster.store(leader).transferAllLeaders(Duration.ofSeconds(4));
    assertThat(cluster.runUntil(this::leaderHasChanged, SECOND)).isTrue();
    assertThat(currentLeader()).isEqualTo(follower(2));
  }
}
