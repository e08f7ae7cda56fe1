package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.base.testing.Nightly;
import io.rutile.verify.workload.Connections;
import io.rutile.verify.workload.FaultRun;
import io.rutile.verify.workload.Keys;
import io.rutile.verify.workload.TimestampWatch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three PD members and three stores as processes of their own under load, while the PD member that
 * leads is killed every ten seconds: transactions go on, no sum is ever wrong, timestamps only
 * grow. Then {@code pd-ctl} is shown on the same cluster, under the same names as PD's own.
 */
class PdFaultTest {
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long TIMESTAMP_PAUSE_NANOS = 1_000_000;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final List<Long> outageMillis = new ArrayList<>();
  private long lastKillNanos;

  @Test
  @Tag("night")
  void leadersOfPdAreKilledUnderLoad() throws InterruptedException {
    long seed = FirstSeed.get();
    System.out.println("seed " + seed);
    try (ClusterProcesses cluster = ClusterProcesses.start(directory, 3, 3);
        Connections connections = new Connections(cluster.pdEndpoints())) {
      cluster.await("three replicas", () -> connections.replicated(3));
      for (byte[] key : Keys.SPLITS) {
        cluster.await("a split", () -> connections.split(key));
      }
      TimestampWatch watch = new TimestampWatch(connections.pd(), TIMESTAMP_PAUSE_NANOS);
      watch.start();
      FaultRun run = new FaultRun(cluster, connections, seed);
      FaultRun.Result result =
          run.play(
              "kill-pd-leader",
              each -> killLeader(each, watch),
              Integer.getInteger("rutile.faults", Nightly.rounds(4, 12)));
      List<String> disorder = watch.end();
      System.out.println(result.line());
      List<Long> sorted = outageMillis.stream().sorted().toList();
      System.out.printf(
          "RESULT pd-kills faults=%d timestamps=%d disorder=%d outage-ms median=%d max=%d all=%s%n",
          outageMillis.size(),
          watch.answered(),
          disorder.size(),
          sorted.get(sorted.size() / 2),
          sorted.getLast(),
          outageMillis);
      assertThat(result.anomalies()).as("seed %d", seed).isEmpty();
      assertThat(disorder).as("seed %d", seed).isEmpty();
      PdCtlRun.show(directory, cluster.pdEndpoints(), connections);
    }
  }

  private void killLeader(FaultRun run, TimestampWatch watch) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(lastKillNanos + PERIOD_NANOS - System.nanoTime());
    int leader = run.cluster().pdLeader();
    watch.takeLongestGapMillis();
    long killed = System.nanoTime();
    lastKillNanos = killed;
    run.cluster().killPd(leader);
    run.measureResume(killed);
    long answered = watch.answered();
    run.cluster().await("timestamps", () -> watch.answered() > answered + 100);
    outageMillis.add(watch.takeLongestGapMillis());
    run.cluster().restartPd(leader);
    run.cluster().awaitPd(leader);
  }
}
