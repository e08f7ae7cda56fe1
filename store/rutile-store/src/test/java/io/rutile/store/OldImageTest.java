package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.testing.FirstSeed;
import io.rutile.store.peer.OutdatedDataException;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower's disks are restored from an old image, which the startup checks do not catch. */
class OldImageTest {
  @Test
  void theFollowerStopsWhenItsLeaderRevealsLostEntries(@TempDir Path directory) {
    try (SimCluster cluster =
        new SimCluster(FirstSeed.get(), 3, RaftstoreConfig.defaults(), directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "old");
      ReplicationTest.replicate(cluster, "a");
      int leader = cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
      int follower = (leader + 1) % 3;
      SimCluster.Image image = cluster.image(follower);
      client.put("a", "new");
      cluster.runNanos(SimClient.SECOND);
      cluster.crash(follower);
      cluster.replaceDisks(follower, image);
      cluster.start(follower);

      assertThatThrownBy(() -> cluster.runNanos(10 * SimClient.SECOND))
          .matches(OutdatedDataException::isCauseOf)
          .hasMessageContainingAll("old copy", "empty data directory");
      cluster.crash(follower);
      assertThat(client.get("a")).isEqualTo("new");
    }
  }
}
