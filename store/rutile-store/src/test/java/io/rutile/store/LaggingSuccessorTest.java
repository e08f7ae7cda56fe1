package io.rutile.store;

import static io.rutile.store.SimClient.SECOND;
import static io.rutile.store.SimClient.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.proto.metapb.Region;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests leader transfers while the third store is only a few entries behind but needs a snapshot.
 */
class LaggingSuccessorTest {
  private SimCluster cluster;
  private SimClient client;

  @BeforeEach
  void start(@TempDir Path directory) {
    cluster = new SimCluster(FirstSeed.get(), 3, MergeTest.shortLog(), directory);
    client = new SimClient(cluster);
    client.put("a", "v");
    ReplicationTest.replicate(cluster, "a");
    cluster.runNanos(60 * SECOND);
    assertThat(leader()).isZero();
  }

  @AfterEach
  void stop() {
    cluster.latency(0).heal();
    cluster.close();
  }

  @Test
  void theLaggingPeersVoteLetsAStalledLeaderTransfer() {
    cluster.stop(2);
    truncateLog();
    cluster.latency(0).stall("snap");
    cluster.start(2);
    cluster.runNanos(5 * SECOND);
    cluster.latency(0).freeze();
    Region region = ReplicationTest.locate(cluster, "a").getRegion();
    // Any proposal will do: it leaves a Raft log write hanging on the frozen disk.
    var _ =
        cluster.store(0).splitRegion(region.getId(), region.getRegionEpoch(), List.of(bytes("m")));

    assertThat(cluster.runUntil(() -> leader() == 1, 10 * SECOND)).isTrue();
    client.put("a", "new");
    assertThat(client.get("a")).isEqualTo("new");
  }

  @Test
  void aTransferToTheLaggingPeerDoesNotBlockWrites() {
    cluster.network().cutRaft(cluster.storeId(0), cluster.storeId(2));
    truncateLog();
    assertTransferDoesNotBlockWrites();
  }

  @Test
  void aNewLeadersTransferToTheLaggingPeerDoesNotBlockWrites() {
    cluster.network().cutRaft(cluster.storeId(0), cluster.storeId(2));
    truncateLog();
    // The store learns of the new leader, but its rejections of that leader's appends are lost.
    cluster.network().cutRaft(cluster.storeId(2), cluster.storeId(1));
    transferTo(1);
    assertThat(cluster.runUntil(() -> leader() == 1, 10 * SECOND)).isTrue();
    cluster.runNanos(SECOND / 10);
    assertTransferDoesNotBlockWrites();
  }

  private void assertTransferDoesNotBlockWrites() {
    cluster.network().heal();
    cluster.network().delaySnapshots(60 * SECOND);
    transferTo(2);
    cluster.runNanos(SECOND / 2);

    long startNanos = cluster.clock().monotonicNanos();
    client.put("a", "new");
    assertThat(cluster.clock().monotonicNanos() - startNanos).isLessThan(SECOND);
  }

  private void transferTo(int store) {
    long regionId = ReplicationTest.locate(cluster, "a").getRegion().getId();
    ReplicationTest.transferLeader(
        cluster, regionId, cluster.store(store).region(regionId).orElseThrow().peer());
  }

  private void truncateLog() {
    for (int i = 0; i < 60; i++) {
      client.put("b" + i, "v");
    }
    cluster.runNanos(30 * SECOND);
  }

  private int leader() {
    return cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
  }
}
