package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.testing.FirstSeed;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A corrupt WAL takes the engine back to an earlier state, while the Raft log stays as it is. */
class EngineLossTest {
  private static final long MINUTE = 60 * SimClient.SECOND;
  private static final byte[] FIRST = {};
  private static final byte[] LAST = {(byte) 0xFF};

  private record Row(Cf cf, byte[] key, byte[] value) {}

  @TempDir Path directory;
  private SimCluster cluster;
  private SimClient client;

  @BeforeEach
  void start() {
    start(1);
  }

  private void start(int stores) {
    RaftstoreConfig config = RaftstoreConfig.defaults().with("raftstore.raft-log-gc-threshold", 5);
    cluster = new SimCluster(FirstSeed.get(), stores, config, directory.resolve("of-" + stores));
    client = new SimClient(cluster);
    client.put("a", "old");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void writesThatTheLogStillHoldsAreReplayed() {
    List<Row> old = rows();
    MergeTest.split(cluster, "a", "m");
    client.put("a", "new");
    cluster.stop(0);
    restore(old);
    cluster.start(0);
    assertThat(client.get("a")).isEqualTo("new");
  }

  @Test
  void aLogTruncatedBeyondTheEngineIsKept() {
    List<Row> old = rows();
    truncateLog();
    refusedUntilRestored(old, "the engine expects entry 6");
  }

  @Test
  void theLogOfARegionThatTheEngineLostIsKept() {
    List<Row> old = rows();
    MergeTest.split(cluster, "a", "m");
    truncateLog();
    refusedUntilRestored(old, "the engine does not have the region");
  }

  @Test
  void anEngineThatLostEverythingDoesNotBecomeANewStore() {
    client.put("a", "new");
    refusedUntilRestored(List.of(), "the engine has no store ID");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theLogOfAPeerThatReplacedATombstoneIsKept(boolean buriedByAnOlderRelease)
      throws InvalidProtocolBufferException {
    cluster.close();
    start(3);
    ReplicationTest.replicate(cluster, "a");
    Region region = ReplicationTest.where(cluster, "a").getRegion();
    Peer other =
        region.getPeersList().stream()
            .filter(peer -> peer.getStoreId() != cluster.storeId(0))
            .findFirst()
            .orElseThrow();
    ReplicationTest.transferLeader(cluster, region.getId(), other);
    assertThat(
            cluster.runUntil(
                () -> ReplicationTest.where(cluster, "a").getLeader().equals(other), MINUTE))
        .isTrue();
    client.put("a", "led"); // a leader changes membership only after a commit in its term
    MergeTest.remove(cluster, "a", 0);
    assertThat(cluster.runUntil(() -> cluster.log(0).lastIndex(region.getId()) == 0, MINUTE))
        .isTrue();
    if (buriedByAnOlderRelease) {
      cluster.stop(0);
      byte[] key = LocalKeys.regionState(region.getId());
      RegionLocalState tombstone = RegionLocalState.parseFrom(cluster.engine(0).get(Cf.RAFT, key));
      try (WriteBatch batch = cluster.engine(0).newWriteBatch()) {
        batch.put(Cf.RAFT, key, tombstone.toBuilder().clearTabletIndex().build().toByteArray());
        cluster.engine(0).write(batch, true);
      }
      cluster.start(0);
    }
    List<Row> old = rows();

    ReplicationTest.replicate(cluster, "a");
    client.put("a", "new");
    ReplicationTest.awaitEqualReplicas(cluster);
    refusedUntilRestored(old, "only the tombstone of an earlier peer");
  }

  private void truncateLog() {
    long id = ReplicationTest.where(cluster, "a").getRegion().getId();
    for (int i = 0; i < 10; i++) {
      client.put("a", "logged");
    }
    assertThat(cluster.runUntil(() -> cluster.log(0).firstIndex(id) > 6, 10 * SimClient.SECOND))
        .isTrue();
    client.put("a", "new");
  }

  private void refusedUntilRestored(List<Row> old, String evidence) {
    cluster.stop(0);
    List<Row> whole = rows();
    restore(old);
    assertThatThrownBy(() -> cluster.start(0))
        .isInstanceOf(CorruptionException.class)
        .hasMessageContainingAll(evidence, "WAL");
    restore(whole);
    cluster.start(0);
    assertThat(client.get("a")).isEqualTo("new");
  }

  private List<Row> rows() {
    List<Row> rows = new ArrayList<>();
    try (EngineSnapshot snapshot = cluster.engine(0).snapshot()) {
      for (Cf cf : Cf.values()) {
        try (EngineIterator it = snapshot.iterator(cf, FIRST, LAST, ReadOptions.DEFAULT)) {
          for (it.seekToFirst(); it.valid(); it.next()) {
            rows.add(new Row(cf, it.key(), it.value()));
          }
        }
      }
    }
    return rows;
  }

  private void restore(List<Row> rows) {
    KvEngine engine = cluster.engine(0);
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (Cf cf : Cf.values()) {
        batch.deleteRange(cf, FIRST, LAST);
      }
      rows.forEach(row -> batch.put(row.cf(), row.key(), row.value()));
      engine.write(batch, true);
    }
  }
}
