package io.rutile.verify.interop;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.client.Bytes;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.verify.check.LinearizabilityChecker.Verdict;
import io.rutile.verify.process.ClusterProcesses;
import io.rutile.verify.workload.Connections;
import io.rutile.verify.workload.RegisterWorkload;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades a loaded cluster of an earlier release one server at a time. Servers are killed rather
 * than stopped, so this build has to replay the earlier release's Raft log and WAL.
 *
 * <pre>./mvnw -Pnight verify -Dtest=RollingUpgradeTest -Drutile.previous=DIST/bin/rutile</pre>
 */
@Tag("night")
@EnabledIfSystemProperty(named = "rutile.previous", matches = ".+")
class RollingUpgradeTest {
  private static final long SEED = FirstSeed.get();
  private static final int ROWS_PER_STEP = 50;

  /** Large enough for its Raft entry to be compressed. */
  private static final Bytes VALUE = Bytes.of("row ".repeat(1000));

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private int rows;

  @Test
  void noWriteIsLostWhileOldAndNewServersWorkTogether() {
    Path previous = Path.of(System.getProperty("rutile.previous"));
    try (ClusterProcesses cluster = ClusterProcesses.startRelease(directory, previous);
        Connections connections = new Connections(cluster.pdEndpoint());
        Rutile db = Rutile.connect(cluster.pdEndpoint())) {
      cluster.await("three replicas", () -> connections.isReplicated(3));
      RegisterWorkload registers = new RegisterWorkload(connections, "registers");
      registers.start(SEED);
      writeAndCheck(db);

      cluster.upgrade();
      cluster.killPd();
      cluster.restartPd();
      // The fourth restart replays a log that has segments of both formats.
      for (int step = 0; step <= cluster.size(); step++) {
        cluster.awaitServing();
        writeAndCheck(db);
        cluster.kill(step % cluster.size());
        int answered = registers.callCount();
        cluster.restart(step % cluster.size());
        cluster.await("clients are served", () -> registers.callCount() > answered + 100);
      }
      cluster.awaitServing();
      writeAndCheck(db);

      assertThat(registers.end().verdict()).isEqualTo(Verdict.LINEARIZABLE);
    }
  }

  private void writeAndCheck(Rutile db) {
    for (int i = 0; i < ROWS_PER_STEP; i++) {
      Bytes key = Bytes.of("upgrade/" + rows++);
      db.update(txn -> txn.put(key, VALUE));
    }
    assertThat(db.snapshot().scan(Range.prefix(Bytes.of("upgrade/"))).toList())
        .hasSize(rows)
        .allMatch(row -> row.value().equals(VALUE));
  }
}
