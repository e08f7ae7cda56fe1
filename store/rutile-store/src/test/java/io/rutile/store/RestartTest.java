package io.rutile.store;

import static io.rutile.store.ReplicationTest.isolate;
import static io.rutile.store.ReplicationTest.locate;
import static io.rutile.store.ReplicationTest.transferLeader;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** After a clean stop, a peer withholds its vote only for as long as a lease may rely on it. */
class RestartTest extends LivenessScenario {
  private static final String TIMEOUT = "raftstore.store-liveness-timeout";
  private static final long FULL_EMBARGO = 10 * SECOND;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clusterServesSoonAfterACleanStopOfAllStores(boolean drained) {
    startAndHibernate();
    for (int round = 0; round < 2; round++) {
      all(store -> {
        if (drained) {
          var left =
              cluster.store(store).transferAllLeaders(Duration.ofSeconds(4)).toCompletableFuture();
          cluster.runUntil(left::isDone, 3 * SECOND);
        }
        cluster.stop(store);
      });
      assertThat(nanosToLeaderAfterStart()).isLessThan(3 * SECOND);
      assertThat(client.get("a")).isEqualTo("1");
      cluster.runNanos(15 * SECOND);
    }
  }

  @Test
  void cleanStopDoesNotCoverALaterCrash() {
    startAndHibernate();
    all(cluster::stop);
    nanosToLeaderAfterStart();
    all(cluster::crash);
    assertThat(nanosToLeaderAfterStart()).isGreaterThanOrEqualTo(FULL_EMBARGO);
  }

  @Test
  void cleanStopDoesNotShortenTheEmbargoOfAnEarlierCrash() {
    startAndHibernate();
    all(cluster::crash);
    all(cluster::start);
    cluster.runNanos(SECOND);
    all(cluster::stop);
    assertThat(nanosToLeaderAfterStart()).isGreaterThanOrEqualTo(FULL_EMBARGO);
  }

  @Test
  void startOfAnOlderReleaseVoidsTheRecord() {
    startAndHibernate();
    all(cluster::stop);
    all(store -> SnapshotFiles.deleteAll(directory.resolve("snap-" + store)));
    assertThat(nanosToLeaderAfterStart()).isGreaterThanOrEqualTo(FULL_EMBARGO);
  }

  @Test
  void corruptRecordIsIgnored() throws IOException {
    startAndHibernate();
    all(cluster::stop);
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        byte[] bytes = Files.readAllBytes(file);
        bytes[Long.BYTES - 1] ^= 1;
        Files.write(file, bytes);
      }
    }
    assertThat(nanosToLeaderAfterStart()).isGreaterThanOrEqualTo(FULL_EMBARGO);
  }

  @Test
  void restartedFollowerDoesNotCampaign() {
    startAndHibernate();
    long term = term();
    cluster.stop(2);
    cluster.start(2);
    assertStableLeader(term);
  }

  @Test
  void restartedFollowerWaitsForALeaderThatIsSlowToReachIt() {
    startAndHibernate();
    cluster.stop(2);
    cluster.latency(0).stall("store-loop"); // like a sweep over many hibernated leaders
    cluster.start(2);
    long sent = cluster.network().sentCount();
    cluster.runNanos(5 * SECOND);
    long sentWhileWaiting = cluster.network().sentCount() - sent;
    cluster.latency(0).resume("store-loop");
    assertThat(sentWhileWaiting).isZero();
  }

  @Test
  void followersElectALeaderSoonIfTheLastOneDoesNotRestart() {
    startAndHibernate();
    all(cluster::stop);
    forEachOtherStore(cluster::start);
    await(() -> leaderCount(1) + leaderCount(2) > 0, 3 * SECOND);
  }

  @Test
  void leaderFailsOverSoonAfterAFollowerRestartedCleanly() {
    startAndHibernate();
    cluster.stop(2);
    cluster.start(2);
    cluster.runNanos(3 * SECOND);
    cluster.crash(0);
    // The restarted voter may skip its turn to campaign.
    assertThat(nanosToNextLeader()).isLessThan(FAILOVER_NANOS + 500 * MILLI);
  }

  /** The leader's lease rests on Raft's timers ("0s"), or on a promise longer than the default. */
  @ParameterizedTest
  @ValueSource(strings = {"0s", "6s"})
  void restartedVoterIgnoresCandidatesWhileTheOldLeaseHolds(String leaderTimeout) {
    start(3, DEFAULTS);
    restart(0, DEFAULTS.with(TIMEOUT, leaderTimeout));
    cluster.runNanos(30 * SECOND);
    transferLeader(cluster, region(), peerOn(0));
    await(() -> leader() == 0, 5 * SECOND);
    client.put("b", "2");
    long term = term();
    isolate(cluster, 0);
    forEachOtherStore(cluster::stop);
    forEachOtherStore(cluster::start);
    assertThat(cluster.hasLease(0, region())).isTrue();
    while (sumOfTerms(2) == term) {
      requestVote(1, 2, term + 1);
      cluster.runNanos(100 * MILLI);
    }
    assertThat(cluster.hasLease(0, region())).isFalse();
  }

  private void requestVote(int from, int to, long term) {
    cluster
        .store(to)
        .onRaftMessage(
            RaftMessage.newBuilder()
                .setRegionId(region())
                .setRegionEpoch(locate(cluster, "a").getRegion().getRegionEpoch())
                .setFromPeer(peerOn(from))
                .setToPeer(peerOn(to))
                .setMessage(
                    Message.newBuilder()
                        .setMsgType(MessageType.MsgRequestVote)
                        .setFrom(peerOn(from).getId())
                        .setTo(peerOn(to).getId())
                        .setTerm(term))
                .build());
  }

  private Peer peerOn(int store) {
    return locate(cluster, "a").getRegion().getPeersList().stream()
        .filter(peer -> peer.getStoreId() == cluster.storeId(store))
        .findFirst()
        .orElseThrow();
  }

  private long nanosToLeaderAfterStart() {
    long began = cluster.clock().monotonicNanos();
    all(cluster::start);
    await(() -> leaderCount(0) + leaderCount(1) + leaderCount(2) > 0, 30 * SECOND);
    return cluster.clock().monotonicNanos() - began;
  }

  private void all(IntConsumer action) {
    IntStream.range(0, cluster.size()).forEach(action);
  }
}
