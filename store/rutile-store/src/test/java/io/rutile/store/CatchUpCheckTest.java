package io.rutile.store;

import static io.rutile.store.SimClient.SECOND;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.store.CatchUpCheck.Missing;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks when a restarted store reports that it has caught up. */
class CatchUpCheckTest {
  @TempDir Path directory;
  private SimCluster cluster;
  private SimClient client;
  private int leader;
  private int follower;
  private Missing missing = Missing.NONE;

  @BeforeEach
  void start() {
    RaftstoreConfig config =
        RaftstoreConfig.defaults().with("raftstore.raft-log-gc-count-limit", 60);
    cluster = new SimCluster(91, 3, config, directory);
    client = new SimClient(cluster);
    client.put("a", "1");
    ReplicationTest.replicate(cluster, "a");
    leader = cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
    follower = (leader + 1) % 3;
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void isNotCaughtUpWhileUnreachable() {
    cluster.stop(follower);
    client.put("a", "2");
    for (int other : new int[] {leader, (leader + 2) % 3}) {
      cluster.network().cut(cluster.storeId(other), cluster.storeId(follower));
    }
    CatchUpCheck check = restart(follower);
    assertThat(catchesUp(check, 320)).isFalse();
    cluster.network().heal();
    assertCatchesUpWithLeader(check);
  }

  @Test
  void isNotCaughtUpWhileItNeedsASnapshot() {
    cluster.stop(follower);
    for (int i = 0; i < 200; i++) {
      client.put("a", "v" + i);
    }
    cluster.runNanos(30 * SECOND);
    cluster.network().corruptSnapshots(true);
    CatchUpCheck check = restart(follower);
    assertThat(catchesUp(check, 20)).isFalse();
    assertThat(region(follower).leader()).isNotNull();
    cluster.network().corruptSnapshots(false);
    assertCatchesUpWithLeader(check);
  }

  @Test
  void catchesUpPromptlyIfItsRegionHibernates() {
    assertThat(cluster.runUntil(() -> region(leader).hibernating(), 60 * SECOND)).isTrue();
    cluster.stop(follower);
    cluster.runNanos(2 * SECOND);
    assertThat(catchesUp(restart(follower), 5)).isTrue();
  }

  @Test
  void isNotCaughtUpWhileItCannotReachItsHibernatingLeader() {
    assertThat(cluster.runUntil(() -> region(leader).hibernating(), 60 * SECOND)).isTrue();
    cluster.stop(follower);
    cluster.network().cutRaft(cluster.storeId(follower), cluster.storeId(leader));
    CatchUpCheck check = restart(follower);
    assertThat(catchesUp(check, 40)).isFalse();
    cluster.network().heal();
    assertCatchesUpWithLeader(check);
  }

  @Test
  void isNotCaughtUpWhilePdIsAddingReplicas() {
    cluster.stop(follower);
    CatchUpCheck check = restart(follower);
    for (int remaining = 2; remaining > 0; remaining--) {
      missing = new Missing(remaining, 0);
      assertThat(catchesUp(check, 200)).isFalse();
    }
    missing = new Missing(0, 1);
    assertThat(catchesUp(check, 1)).as("the region's stores are down").isTrue();
    assertThat(check.poll(missing)).as("still watching the region").isTrue();
    missing = new Missing(1, 0);
    assertThat(catchesUp(check, 1)).isFalse();
    assertThat(catchesUp(check, 301)).as("PD makes no progress").isTrue();
  }

  @Test
  void corruptionPreventsCatchUpAndInvalidatesEarlierChecks() {
    CatchUpCheck before = newCheck(follower);
    assertThat(catchesUp(before, 60)).isTrue();
    var range = new KeyRange(SimClient.bytes("za"), SimClient.bytes("zb"));
    cluster.data(follower).corruptFile(Cf.DEFAULT, range, range);
    Throwable failure =
        catchThrowable(() -> cluster.engine(follower).get(Cf.DEFAULT, range.start()));
    var _ = cluster.store(follower).onReadFailure(region(follower).region().getId(), failure);
    assertThat(cluster.runUntil(before::isOutdated, 5 * SECOND)).isTrue();
    assertThat(before.isCaughtUp()).isFalse();

    cluster.stop(follower);
    CatchUpCheck during = restart(follower);
    assertThat(catchesUp(during, 320)).as("restarted, and past the stall timeout").isFalse();

    cluster.data(follower).recoverFiles();
    assertThat(cluster.runUntil(during::isOutdated, 600 * SECOND)).isTrue();
    assertThat(catchesUp(during, 5)).isFalse();
    assertThat(catchesUp(newCheck(follower), 5)).isTrue();
  }

  @Test
  void storesCanStartOneAfterAnother() {
    cluster.runNanos(SECOND);
    for (int i = 0; i < 3; i++) {
      cluster.stop(i);
    }
    CatchUpCheck first = restart(0);
    assertThat(catchesUp(first, 5)).isTrue();
    assertThat(first.poll(missing)).as("still watching the region").isTrue();
    assertThat(catchesUp(restart(1), 45)).isTrue();
    assertThat(region(1).leader()).isNotNull();
    assertThat(catchesUp(restart(2), 5)).isTrue();
    assertThat(catchesUp(first, 5)).isTrue();
    assertThat(first.poll(missing)).isFalse();
  }

  private void assertCatchesUpWithLeader(CatchUpCheck check) {
    long applied = region(leader).appliedIndex();
    assertThat(catchesUp(check, 60)).isTrue();
    assertThat(region(follower).appliedIndex()).isGreaterThanOrEqualTo(applied);
  }

  private RegionStatus region(int store) {
    return cluster.store(store).regions().getFirst();
  }

  private CatchUpCheck restart(int store) {
    cluster.start(store);
    return newCheck(store);
  }

  private CatchUpCheck newCheck(int store) {
    return new CatchUpCheck(
        cluster.store(store),
        cluster.clock(),
        id -> completedFuture(cluster.isUp(cluster.indexOf(id))));
  }

  private boolean catchesUp(CatchUpCheck check, int seconds) {
    long end = cluster.clock().monotonicNanos() + seconds * SECOND;
    while (cluster.clock().monotonicNanos() < end) {
      check.poll(missing);
      if (check.isCaughtUp()) {
        return true;
      }
      cluster.runNanos(SECOND / 4);
    }
    return false;
  }
}
