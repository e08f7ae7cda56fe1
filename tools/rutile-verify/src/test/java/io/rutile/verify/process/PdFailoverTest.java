package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.Clock;
import io.rutile.base.testing.FirstSeed;
import io.rutile.base.testing.Nightly;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.verify.workload.TimestampWatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeatedly kills or pauses the leader of three PD processes, or transfers its leadership, while
 * clients request timestamps. Each timestamp must exceed all that were returned before it was
 * requested.
 *
 * <p>The outages are printed but not asserted, since they depend on the machine. A fault begins
 * only when all members are up, so that each outage covers one failover.
 */
class PdFailoverTest {
  private enum Fault {
    KILL,
    STOP,
    TRANSFER
  }

  @TempDir Path directory;

  private final Loopback http = new Loopback();

  @AfterEach
  void close() {
    http.close();
  }

  @Test
  void timestampsAreMonotonicAcrossFailovers() throws Exception {
    run(3);
  }

  @Test
  @Tag("night")
  void timestampsAreMonotonicAcrossManyFailovers() throws Exception {
    run(Integer.getInteger("rutile.faults", Nightly.rounds(12, 60)));
  }

  private void run(int faults) throws Exception {
    long seed = FirstSeed.get();
    Random random = new Random(seed);
    Map<Fault, List<Long>> outages = new EnumMap<>(Fault.class);
    List<String> violations;
    try (ClusterProcesses group = ClusterProcesses.startPds(directory, 3);
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
        GrpcPdClient client =
            GrpcPdClient.connect(
                channels, group.pdEndpoints(), Clock.system(), Duration.ofSeconds(60))) {
      TimestampWatch watch = new TimestampWatch(client, 0);
      watch.start();
      for (int i = 0; i < faults; i++) {
        Fault fault = Fault.values()[i % Fault.values().length];
        awaitAllMembers(group);
        awaitTimestamps(watch, 500);
        watch.takeLongestGapMillis();
        inject(fault, group, leader(group, client), watch, random);
        outages.computeIfAbsent(fault, key -> new ArrayList<>()).add(watch.takeLongestGapMillis());
      }
      awaitTimestamps(watch, 500);
      violations = watch.end();
      System.out.printf(
          "RESULT pd-failover seed=%d faults=%d timestamps=%d outage-ms=%s violations=%d%n",
          seed, faults, watch.responseCount(), outages, violations.size());
    }
    assertThat(violations).as("seed %d", seed).isEmpty();
  }

  private void inject(
      Fault fault, ClusterProcesses group, int leader, TimestampWatch watch, Random random) {
    switch (fault) {
      case KILL -> {
        group.killPd(leader);
        awaitTimestamps(watch, 200);
        group.restartPd(leader);
      }
      case STOP -> {
        group.pd(leader).setPaused(true);
        awaitTimestamps(watch, 200);
        group.pd(leader).setPaused(false);
        awaitTimestamps(watch, 200);
      }
      case TRANSFER -> {
        int successor = (leader + 1 + random.nextInt(2)) % 3;
        String name = group.pd(successor).name;
        String path = "/pd/api/v1/leader/transfer/" + name;
        assertThat(status("POST", group.pd(leader).address(), path)).isEqualTo(200);
        Awaitility.await().until(() -> leaderPage(group, successor).contains("\"" + name + "\""));
        awaitTimestamps(watch, 200);
      }
    }
  }

  /** Waits until every member reports a leader. */
  private void awaitAllMembers(ClusterProcesses group) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(90))
        .until(() -> IntStream.range(0, 3).allMatch(i -> leaderPage(group, i).contains("name")));
  }

  private String leaderPage(ClusterProcesses group, int member) {
    try {
      HttpResponse<String> page =
          http.fetch("GET", group.pd(member).address(), "/pd/api/v1/members");
      String body = page.statusCode() == 200 ? page.body() : "";
      return body.substring(Math.max(0, body.indexOf("\"leader\"")));
    } catch (IOException e) {
      return "";
    }
  }

  private int status(String method, String endpoint, String path) {
    try {
      return http.fetch(method, endpoint, path).statusCode();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static int leader(ClusterProcesses group, GrpcPdClient client) {
    return Awaitility.await()
        .until(() -> group.pdEndpoints().indexOf(client.leaderAddress()), member -> member >= 0);
  }

  private static void awaitTimestamps(TimestampWatch watch, long count) {
    long target = watch.responseCount() + count;
    Awaitility.await()
        .pollInterval(Duration.ofMillis(10))
        .until(() -> watch.responseCount() >= target);
  }
}
