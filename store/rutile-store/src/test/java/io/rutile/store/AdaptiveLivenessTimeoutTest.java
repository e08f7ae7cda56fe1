package io.rutile.store;

import static io.rutile.store.ReplicationTest.isolate;
import static io.rutile.store.ReplicationTest.locate;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.metapb.Peer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A store that has recently stalled gets more time before its leaders fail over. */
class AdaptiveLivenessTimeoutTest extends LivenessScenario {
  @Test
  void aStoreThatKeepsStallingLosesItsLeadersOnlyOnce() {
    start(3, DEFAULTS);
    stall(0, 2 * SECOND);
    assertThat(leader()).isNotZero();
    CompletableFuture<Void> first =
        cluster.store(1).transferAllLeaders(Duration.ofSeconds(4)).toCompletableFuture();
    CompletableFuture<Void> second =
        cluster.store(2).transferAllLeaders(Duration.ofSeconds(4)).toCompletableFuture();
    await(() -> first.isDone() && second.isDone() && leader() == 0, 5 * SECOND);
    long term = term();
    for (int i = 0; i < 60; i++) {
      stall(0, 2 * SECOND);
    }
    assertStableLeader(term);
  }

  @Test
  void recentShortStallsDelayTheNextFailover() {
    start(3, DEFAULTS);
    stall(0, 800 * MILLI);
    stall(0, 1_400 * MILLI);
    assertThat(leader()).isZero();
    cluster.crash(0);
    assertThat(nanosToNextLeader()).isBetween(2_500 * MILLI, 4 * SECOND);
  }

  @ParameterizedTest
  @EnumSource(names = {"CRASH", "INBOUND_CUT", "OUTBOUND_CUT"})
  void stallsOfOtherStoresDoNotDelayAFailover(Fault fault) {
    start(3, DEFAULTS);
    stall(1, 4 * SECOND);
    isolate(cluster, 2);
    cluster.runNanos(4 * SECOND);
    cluster.network().heal();
    cluster.runNanos(20 * SECOND);
    assertThat(leader()).isZero();
    injectFault(fault);
    assertThat(nanosToNextLeader()).isLessThan(FAILOVER_NANOS);
  }

  @ParameterizedTest
  @EnumSource(names = {"CRASH", "UNFIT"})
  void aStoreThatHasStalledAbortsATransferToAFailedStoreWithoutDelay(Fault fault) {
    start(3, DEFAULTS);
    stall(0, 800 * MILLI);
    stall(0, 1_400 * MILLI);
    stall(0, 2_500 * MILLI);
    Peer successor = locate(cluster, "a").getRegion().getPeersList().getLast();
    int target = cluster.indexOf(successor.getStoreId());
    ReplicationTest.transferLeader(cluster, region(), successor);
    await(() -> !cluster.hasLease(0, region()), SECOND);
    if (fault == Fault.CRASH) {
      cluster.crash(target);
    } else {
      cluster.latency(target).stall("store-loop");
      cluster.store(target).liveness().setUnfit(true);
    }
    long startNanos = cluster.clock().monotonicNanos();
    client.put("b", "2");
    assertThat(cluster.clock().monotonicNanos() - startNanos).isLessThan(2 * SECOND);
    assertThat(leader()).isZero();
    cluster.latency(target).resume("store-loop");
  }

  @Test
  void stallDoesNotWakeRegionsWithAPeerOnADownStore() {
    startAndHibernate();
    cluster.crash(2);
    cluster.runNanos(FAILOVER_NANOS);
    long sent = cluster.network().sentCount();
    pauseFirstStores(2, 3 * SECOND);
    cluster.runNanos(SECOND);
    assertThat(cluster.store(0).liveness().view().downStores()).containsExactly(cluster.storeId(2));
    assertThat(cluster.network().sentCount()).isEqualTo(sent);
  }

  @Test
  void failoverIsFastAgainTwoMinutesAfterAStall() {
    start(3, DEFAULTS);
    stall(0, 800 * MILLI);
    cluster.runNanos(2 * 60 * SECOND);
    cluster.crash(0);
    assertThat(nanosToNextLeader()).isLessThan(FAILOVER_NANOS);
  }

  @Test
  void aMaxTimeoutOfZeroKeepsFailoverFast() {
    start(3, DEFAULTS.with("raftstore.store-liveness-max-timeout", "0s"));
    stall(0, 800 * MILLI);
    cluster.crash(0);
    assertThat(nanosToNextLeader()).isLessThan(FAILOVER_NANOS);
  }

  @Test
  void aLongOutageDoesNotExtendTheTimeout() {
    start(3, DEFAULTS);
    stall(2, 20 * SECOND);
    isolate(cluster, 2);
    cluster.runNanos(FAILOVER_NANOS);
    assertThat(cluster.store(2).liveness().view().downStores()).hasSize(2);
  }

  @Test
  void aRestartEndsTheWaitForAStoreThatHadStalled() {
    start(3, DEFAULTS);
    stall(0, 800 * MILLI);
    stall(0, 1_400 * MILLI);
    restart(0, DEFAULTS);
    assertThat(nanosToNextLeader()).isLessThan(FAILOVER_NANOS);
  }
}
