package io.rutile.store;

import static io.rutile.store.ReplicationTest.isolate;
import static io.rutile.store.ReplicationTest.locate;
import static io.rutile.store.ReplicationTest.replicate;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A leader serves local reads only while no other peer can be elected. */
class LeaderLeaseTest {
  private static final long SECOND = SimClient.SECOND;
  private static final long MILLI = SECOND / 1000;

  @TempDir Path directory;

  @Test
  void theLeaseEndsBeforeFollowersMayVote() {
    assertThat(RaftstoreConfig.defaults().election().leaseNanos())
        .isEqualTo(Duration.ofMillis(8_100).toNanos());
    RaftstoreConfig shorter =
        RaftstoreConfig.defaults().with("raftstore.raft-store-max-leader-lease", "4s");
    assertThat(shorter.election().leaseNanos()).isEqualTo(4 * SECOND);
  }

  /**
   * The voters are paused while a tick becomes due and a message from the leader arrives. That tick
   * is almost a full period late and counts immediately, but the other nine ticks must still take
   * their full time.
   */
  @Test
  void votersWithholdVotesForNinePeriodsEvenAfterALateTick() {
    RaftstoreConfig raftTimersOnly =
        RaftstoreConfig.defaults().with("raftstore.store-liveness-timeout", "0s");
    try (SimCluster cluster = new SimCluster(41, 3, raftTimersOnly, directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      replicate(cluster, "a");
      long region = locate(cluster, "a").getRegion().getId();
      int oldLeader = cluster.indexOf(locate(cluster, "a").getLeader().getStoreId());
      long start = (cluster.clock().monotonicNanos() / SECOND + 1) * SECOND;
      runTo(cluster, start + 990 * MILLI);
      setPaused(cluster, oldLeader, true);
      runTo(cluster, start + 1_900 * MILLI);
      CompletableFuture<?> write = client.tryPut("b", "2");
      runTo(cluster, start + 1_950 * MILLI);
      setPaused(cluster, oldLeader, false);
      runTo(cluster, start + 1_980 * MILLI);
      assertThat(write).isCompleted();
      assertThat(cluster.hasLease(oldLeader, region)).isTrue();

      isolate(cluster, oldLeader);
      for (int store = 0; store < 3; store++) {
        if (store != oldLeader) {
          cluster.store(store).onStoreUnreachable(cluster.storeId(oldLeader));
        }
      }
      boolean elected =
          cluster.runUntil(
              () -> locate(cluster, "a").getLeader().getStoreId() != cluster.storeId(oldLeader),
              30 * SECOND);
      assertThat(elected).isTrue();
      assertThat(cluster.hasLease(oldLeader, region)).isFalse();
      assertThat(cluster.clock().monotonicNanos())
          .isBetween(start + 10_950 * MILLI, start + 12 * SECOND);
    }
  }

  private static void setPaused(SimCluster cluster, int leader, boolean paused) {
    for (int store = 0; store < cluster.size(); store++) {
      if (store != leader && paused) {
        cluster.pause(store);
      } else if (store != leader) {
        cluster.resume(store);
      }
    }
  }

  private static void runTo(SimCluster cluster, long nanos) {
    while (cluster.clock().monotonicNanos() < nanos) {
      cluster.step(nanos);
    }
  }
}
