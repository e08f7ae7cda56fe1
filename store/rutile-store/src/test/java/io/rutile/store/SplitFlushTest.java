package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.KvEngine;
import io.rutile.store.disk.DiskActivity.Io;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimPd;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which stores flush ahead of a split by size. */
class SplitFlushTest {
  private static final RaftstoreConfig CONFIG =
      RaftstoreConfig.defaults()
          .with(
              Map.of(
                  "coprocessor.region-split-size", "32KB",
                  "coprocessor.region-max-size", "48KB",
                  "raftstore.region-split-check-diff", "1KB"));

  @TempDir Path directory;

  private final List<Integer> flushes = new ArrayList<>();

  @Test
  void everyReplicaFlushesWhileTheWalIsBypassed() {
    assertThat(flushesBeforeSplit(0, 1, 2)).containsExactlyInAnyOrder(0, 1, 2);
  }

  @Test
  void aFollowerWithAWalDoesNotFlush() {
    assertThat(flushesBeforeSplit(0, 2)).containsExactlyInAnyOrder(0, 2);
  }

  @Test
  void nothingIsFlushedWhileTheWalIsOn() {
    assertThat(flushesBeforeSplit()).isEmpty();
  }

  /** The indexes of the stores that have flushed by the time the leader, store 0, has split. */
  private List<Integer> flushesBeforeSplit(int... bypassing) {
    try (SimCluster cluster =
        new SimCluster(
            91, 3, 0, CONFIG, directory, (index, _) -> countingFlushes(index), SimPd::new)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      var where = ReplicationTest.where(cluster, "a");
      assertThat(where.getLeader().getStoreId()).isEqualTo(cluster.storeId(0));
      for (int index : bypassing) {
        cluster.data(index).setBypassingWal(true);
      }
      cluster.latency(0).set(Io.DATA_SYNC, SimClient.SECOND / 10);
      flushes.clear();

      for (int i = 10; i < 70; i++) {
        client.put("k" + i, "x".repeat(1000));
      }

      long region = where.getRegion().getId();
      assertThat(
              cluster.runUntil(
                  () -> ReplicationTest.where(cluster, "a").getRegion().getId() != region,
                  60 * SimClient.SECOND))
          .isTrue();
      return List.copyOf(flushes);
    }
  }

  private SimCluster.Upper countingFlushes(int index) {
    return new SimCluster.Upper() {
      @Override
      public KvEngine around(KvEngine engine) {
        return new ForwardingEngine(engine) {
          @Override
          public void flush() {
            flushes.add(index);
            super.flush();
          }
        };
      }
    };
  }
}
