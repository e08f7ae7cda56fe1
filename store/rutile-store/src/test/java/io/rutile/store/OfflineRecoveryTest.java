package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.proto.metapb.Region;
import io.rutile.store.repair.OfflineRepair;
import io.rutile.store.repair.OfflineRepairException;
import io.rutile.store.repair.StoreRecords;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests offline recovery: a majority is permanently lost, and the survivor is repaired while
 * stopped.
 */
class OfflineRecoveryTest {
  private static final long SECOND = SimClient.SECOND;
  @TempDir Path directory;

  private SimCluster cluster(long seed) {
    return new SimCluster(seed, 3, RaftstoreConfig.defaults(), directory);
  }

  private static StoreRecords records(SimCluster cluster, int index) {
    return new StoreRecords(cluster.engine(index), cluster.log(index));
  }

  @ParameterizedTest
  @ValueSource(longs = {91, 92, 93})
  void theSurvivorServesAllItsDataAlone(long seed) {
    try (SimCluster cluster = cluster(seed)) {
      SimClient client = new SimClient(cluster);
      for (int i = 0; i < 20; i++) {
        client.put("key-" + i, "value-" + i);
      }
      ReplicationTest.replicate(cluster, "key-0");
      ReplicationTest.awaitEqualReplicas(cluster);
      cluster.stop(0);
      cluster.crash(1);
      cluster.crash(2);

      StoreRecords records = records(cluster, 0);
      assertThat(records.badRegions()).isEmpty();
      Set<Long> lost = Set.of(cluster.storeId(1), cluster.storeId(2));
      assertThat(new OfflineRepair(records).removeFailedStores(lost, null, false))
          .singleElement()
          .satisfies(change -> {
            assertThat(change.before()).hasSize(3);
            assertThat(change.after())
                .singleElement()
                .matches(peer -> peer.getStoreId() == cluster.storeId(0));
          });
      cluster.start(0);

      for (int i = 0; i < 20; i++) {
        assertThat(client.get("key-" + i)).isEqualTo("value-" + i);
      }
      client.put("key-0", "new");
      assertThat(client.get("key-0")).isEqualTo("new");
      assertThat(
              cluster.runUntil(
                  () -> ReplicationTest.locate(cluster, "key-0").getRegion().getPeersCount() == 1,
                  120 * SECOND))
          .as("PD sees the new membership")
          .isTrue();
    }
  }

  @Test
  void aTombstonedRegionLeavesNothingBehind() {
    try (SimCluster cluster = cluster(94)) {
      SimClient client = new SimClient(cluster);
      client.put("key", "value");
      ReplicationTest.replicate(cluster, "key");
      ReplicationTest.awaitEqualReplicas(cluster);
      Region region = ReplicationTest.locate(cluster, "key").getRegion();
      cluster.crash(2);
      OfflineRepair surgery = new OfflineRepair(records(cluster, 2));
      assertThatThrownBy(() -> surgery.tombstone(List.of(region)))
          .isInstanceOf(OfflineRepairException.class)
          .hasMessageContaining("still has a peer on this store");

      surgery.tombstoneByForce(Set.of(region.getId()));
      assertThat(records(cluster, 2).badRegions()).isEmpty();
      cluster.start(2);
      assertThat(cluster.store(2).regions()).isEmpty();
      cluster.runNanos(SECOND);
      assertThat(client.get("key")).isEqualTo("value");
    }
  }

  @Test
  void aLostRegionIsRecreatedEmpty() {
    try (SimCluster cluster = cluster(95)) {
      SimClient client = new SimClient(cluster);
      client.put("key", "value");
      Region lost = ReplicationTest.locate(cluster, "key").getRegion();
      int originalStore = cluster.indexOf(lost.getPeers(0).getStoreId());
      int other = originalStore == 0 ? 1 : 0;
      cluster.crash(originalStore);
      cluster.crash(other);
      Region recreated =
          lost.toBuilder()
              .setId(cluster.pd().allocId())
              .clearPeers()
              .addPeers(
                  lost.getPeers(0).toBuilder()
                      .setId(cluster.pd().allocId())
                      .setStoreId(cluster.storeId(other)))
              .setRegionEpoch(
                  lost.getRegionEpoch().toBuilder()
                      .setVersion(lost.getRegionEpoch().getVersion() + 1))
              .build();
      new OfflineRepair(records(cluster, other)).recreate(recreated);
      cluster.start(other);
      assertThat(
              cluster.runUntil(
                  () ->
                      ReplicationTest.locate(cluster, "key").getRegion().getId()
                          == recreated.getId(),
                  120 * SECOND))
          .isTrue();
      client.put("other", "new");
      assertThat(client.get("other")).isEqualTo("new");
      assertThat(client.get("key")).isEmpty();
    }
  }
}
