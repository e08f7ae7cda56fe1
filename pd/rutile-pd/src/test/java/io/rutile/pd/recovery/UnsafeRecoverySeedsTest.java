package io.rutile.pd.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Recovers random clusters that have lost random stores. Afterwards, every key must be in exactly
 * one region, every region must be able to elect a leader, and no log entry of the most up-to-date
 * survivor may be lost.
 */
class UnsafeRecoverySeedsTest {
  private static final int SEEDS = 300;
  private static final int STORES = 7;

  @Test
  void everyClusterRecovers() {
    for (int seed = 0; seed < SEEDS; seed++) {
      recover(seed);
    }
  }

  private static void recover(long seed) {
    Random random = new Random(seed);
    SimRecoveryCluster cluster = new SimRecoveryCluster();
    Set<Long> failedStores = new HashSet<>();
    for (long id = 1; id <= STORES; id++) {
      boolean failed = id > 1 && random.nextInt(10) < 4;
      cluster.addStore(id, failed, false);
      if (failed) {
        failedStores.add(id);
      }
    }
    if (failedStores.isEmpty()) {
      return;
    }
    Map<Long, Long> maxLastIndexes = new TreeMap<>();
    placeRegions(cluster, random, maxLastIndexes);
    cluster.recovery.begin(failedStores, 600, false);
    assertThat(cluster.run())
        .as("seed %d: %s", seed, cluster.recovery.show())
        .isEqualTo(RecoveryStage.FINISHED);
    check(seed, cluster, failedStores);
    maxLastIndexes.forEach((id, index) -> {
      long lastIndex =
          cluster.stores.values().stream()
              .filter(peers -> peers.containsKey(id))
              .mapToLong(peers -> peers.get(id).lastIndex)
              .max()
              .orElse(0);
      assertThat(lastIndex).as("seed %d region %d", seed, id).isGreaterThanOrEqualTo(index);
    });
  }

  private static void placeRegions(
      SimRecoveryCluster cluster, Random random, Map<Long, Long> maxLastIndexes) {
    String start = "";
    for (char c = 'b'; c <= 'k'; c++) {
      String end = c == 'k' ? "" : String.valueOf(c);
      List<Long> ids = new ArrayList<>();
      while (ids.size() < 3) {
        long store = 1L + random.nextInt(STORES);
        if (!ids.contains(store)) {
          ids.add(store);
        }
      }
      long[] voters = ids.stream().mapToLong(Long::longValue).toArray();
      Region region = SimRecoveryCluster.voters(c, start, end, 1 + random.nextInt(5), voters);
      for (Peer peer : region.getPeersList()) {
        if (cluster.stores.containsKey(peer.getStoreId())) {
          SimRecoveryCluster.SimPeer placed = cluster.place(peer.getStoreId(), region);
          placed.lastIndex = 100L + random.nextInt(50);
          maxLastIndexes.merge(region.getId(), placed.lastIndex, Math::max);
        }
      }
      start = end;
    }
  }

  private static void check(long seed, SimRecoveryCluster cluster, Set<Long> failedStores) {
    Map<byte[], Region> regionsByStartKey = new TreeMap<>(Bytes.ORDER);
    cluster
        .stores
        .values()
        .forEach(peers ->
            peers
                .values()
                .forEach(peer -> {
                  assertThat(peer.forceLeader).as("seed %d", seed).isFalse();
                  regionsByStartKey.put(peer.region.getStartKey().toByteArray(), peer.region);
                }));
    byte[] end = Bytes.EMPTY;
    for (Region region : regionsByStartKey.values()) {
      assertThat(region.getStartKey().toByteArray()).as("seed %d", seed).isEqualTo(end);
      end = region.getEndKey().toByteArray();
      long voters =
          region.getPeersList().stream().filter(peer -> peer.getRole() == PeerRole.Voter).count();
      long liveVoters =
          region.getPeersList().stream()
              .filter(peer ->
                  peer.getRole() == PeerRole.Voter && !failedStores.contains(peer.getStoreId()))
              .count();
      assertThat(liveVoters * 2).as("seed %d region %s", seed, region).isGreaterThan(voters);
    }
    assertThat(end).as("seed %d", seed).isEmpty();
  }
}
