package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.verify.workload.Connections;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs {@code rutile pd-ctl} as operators do, each verb a process of its own, and prints it. */
final class PdCtlRun {
  private static final int SHOWN_CHARACTERS = 300;

  private final Path directory;
  private final String pds;
  private int runs;

  PdCtlRun(Path directory, List<String> endpoints) {
    this.directory = directory;
    this.pds = "http://" + String.join(",http://", endpoints);
  }

  /** Looks at members, stores, regions, schedulers and traffic, and moves one leader. */
  static void show(Path directory, List<String> endpoints, Connections connections) {
    PdCtlRun ctl = new PdCtlRun(directory, endpoints);
    assertThat(ctl.run("member")).contains("\"leader\"", "pd-1", "pd-2");
    assertThat(ctl.run("health")).contains("\"health\"").doesNotContain("false");
    assertThat(ctl.run("store")).contains("\"count\"", "Up");
    assertThat(ctl.run("region")).contains("\"regions\"");
    assertThat(ctl.run("scheduler", "show")).contains("balance-leader-scheduler");
    assertThat(ctl.run("hot", "write")).contains("as_leader");
    assertThat(ctl.run("config", "show", "replication")).contains("max-replicas");
    RegionInfo region = connections.regions().getFirst();
    long target =
        region.region().getPeersList().stream()
            .map(Peer::getStoreId)
            .filter(store -> region.leader() == null || store != region.leader().getStoreId())
            .findFirst()
            .orElseThrow();
    String id = Long.toString(region.region().getId());
    ctl.run("operator", "add", "transfer-leader", id, Long.toString(target));
    assertThat(ctl.run("region", id)).contains("\"leader\"");
  }

  /** Runs one verb, which must succeed. Returns what it printed. */
  String run(String... words) {
    List<String> command = new ArrayList<>(List.of("pd-ctl", "-u", pds));
    command.addAll(List.of(words));
    Path output = directory.resolve("pd-ctl-" + runs++ + ".out");
    try (RutileProcess process = RutileProcess.start(output, command)) {
      process.await();
      String text = process.output();
      System.out.printf(
          "pd-ctl %s%n%s%n",
          String.join(" ", words), text.substring(0, Math.min(SHOWN_CHARACTERS, text.length())));
      assertThat(process.exitCode()).as(text).isZero();
      return text;
    }
  }
}
