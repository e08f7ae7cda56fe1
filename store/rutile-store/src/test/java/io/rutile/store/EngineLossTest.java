package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.error.CorruptionException;
import io.rutile.base.testing.FirstSeed;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A corrupt WAL rolls the engine back to an earlier state, while the Raft log stays intact. */
class EngineLossTest {
  private static final byte[] FIRST = {};
  private static final byte[] LAST = {(byte) 0xFF};

  private record Row(Cf cf, byte[] key, byte[] value) {}

  @TempDir Path directory;
  private SimCluster cluster;
  private SimClient client;

  @BeforeEach
  void start() {
    RaftstoreConfig config = RaftstoreConfig.defaults().with("raftstore.raft-log-gc-threshold", 5);
    cluster = new SimCluster(FirstSeed.get(), 1, config, directory);
    client = new SimClient(cluster);
    client.put("a", "old");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void writesThatTheLogStillHoldsAreReplayed() {
    List<Row> oldRows = rows();
    MergeTest.split(cluster, "a", "m");
    client.put("a", "new");
    cluster.stop(0);
    restore(oldRows);
    cluster.start(0);
    assertThat(client.get("a")).isEqualTo("new");
  }

  @Test
  void startupFailsAndKeepsALogTruncatedBeyondTheEngine() {
    List<Row> oldRows = rows();
    truncateLog();
    assertStartupFailsUntilRestored(oldRows, "the engine expects entry 6");
  }

  @Test
  void startupFailsAndKeepsTheLogOfARegionThatTheEngineLost() {
    List<Row> oldRows = rows();
    MergeTest.split(cluster, "a", "m");
    truncateLog();
    assertStartupFailsUntilRestored(oldRows, "the engine does not have the region");
  }

  @Test
  void anEngineThatLostEverythingDoesNotBecomeANewStore() {
    client.put("a", "new");
    assertStartupFailsUntilRestored(List.of(), "the engine has no store ID");
  }

  private void truncateLog() {
    long id = ReplicationTest.locate(cluster, "a").getRegion().getId();
    for (int i = 0; i < 10; i++) {
      client.put("a", "logged");
    }
    assertThat(cluster.runUntil(() -> cluster.log(0).firstIndex(id) > 6, 10 * SimClient.SECOND))
        .isTrue();
    client.put("a", "new");
  }

  private void assertStartupFailsUntilRestored(List<Row> oldRows, String expectedMessage) {
    cluster.stop(0);
    List<Row> currentRows = rows();
    restore(oldRows);
    assertThatThrownBy(() -> cluster.start(0))
        .isInstanceOf(CorruptionException.class)
        .hasMessageContainingAll(expectedMessage, "WAL");
    restore(currentRows);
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
