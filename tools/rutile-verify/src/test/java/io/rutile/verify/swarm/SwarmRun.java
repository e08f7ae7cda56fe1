package io.rutile.verify.swarm;

import io.rutile.base.codec.KeyCodec;
import io.rutile.verify.workload.Connections;
import io.rutile.verify.workload.Keys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** Runs one plan, from empty directories to the verdict. */
final class SwarmRun {
  private SwarmRun() {}

  static void run(Plan plan, Environment environment, Path directory) throws IOException {
    try (Cluster cluster = new Cluster(directory);
        Admin admin = new Admin(cluster)) {
      Supervisor supervisor = new Supervisor(cluster, directory.resolve("journal.txt"));
      supervisor.note(plan.toString());
      for (String shortfall : environment.shortfalls(plan)) {
        supervisor.note("NOT PROVIDED: " + shortfall);
      }
      cluster.create(plan, environment);
      cluster.stores.stream()
          .filter(store -> !store.launcher.equals(environment.launcher()))
          .forEach(RollingUpgrade::excuseKnownCrash);
      cluster.pds.forEach(Server::start);
      cluster.memberStores().forEach(Server::start);
      supervisor.await(
          "the stores serve", () -> cluster.memberStores().stream().allMatch(admin::isReady));
      try (Connections connections = new Connections(cluster.pdEndpoints())) {
        play(new Testbed(plan, directory, cluster, admin, supervisor, connections), environment);
      } catch (AssertionError | RuntimeException e) {
        saveState(cluster, admin, directory.resolve("state.txt"));
        throw e;
      }
    }
  }

  private static void play(Testbed bed, Environment environment) throws IOException {
    Supervisor supervisor = bed.supervisor();
    Health health = new Health(bed);
    // PD would otherwise pace new peers, which only makes a run longer.
    supervisor.await(
        "the store limits are lifted",
        () -> bed.admin().pd("POST", "stores/limit", Map.of("rate", 6000)).isPresent());
    health.awaitRecovery(() -> true);
    for (byte[] border : Keys.SPLITS) {
      supervisor.await(
          "the first regions are split", () -> RegionChurn.split(bed, KeyCodec.encode(border)));
    }
    try (Workloads workloads = new Workloads(bed)) {
      workloads.start();
      flushColdRows(bed);
      supervisor.note("started");
      List<Round> rounds = new ArrayList<>();
      for (List<Plan.Step> steps : bed.plan().rounds()) {
        rounds.add(new Round(bed, health, environment, steps));
        rounds.getLast().play(workloads);
        if (rounds.size() == bed.plan().rounds().size()) {
          supervisor.await(
              "a scrub finds nothing",
              () -> {
                health.awaitRecovery(rounds.getLast()::finish);
                return health.scrub();
              });
          supervisor.note("scrubbed");
        }
        workloads.awaitProgress();
      }
      workloads.verify();
      health.checkLogs(rounds.getLast().corrupted());
      supervisor.note("verified " + workloads.progress());
    }
  }

  /** Gives a corruption some SST files to hit, whatever the size of the memtables. */
  private static void flushColdRows(Testbed bed) throws IOException {
    if (bed.plan().events().anyMatch(event -> event.kind().corrupts())) {
      for (Server store : bed.cluster().memberStores()) {
        bed.supervisor()
            .await(
                store + " has compacted",
                () -> bed.admin().compact(store, "default") && bed.admin().compact(store, "write"));
      }
    }
  }

  /** Records how PD and each store see the regions. */
  private static void saveState(Cluster cluster, Admin admin, Path file) throws IOException {
    List<String> lines =
        new ArrayList<>(List.of(admin.pd("stores").toString(), admin.pd("operators").toString()));
    List<Server> stores =
        cluster.stores.stream()
            .filter(store -> admin.status(store, "GET", "/status").isPresent())
            .toList();
    for (JsonNode region : admin.pd("regions").path("regions")) {
      lines.add(region.toString());
      for (Server store : stores) {
        lines.add(
            "  "
                + store
                + " "
                + Admin.json(admin.status(store, "GET", "/region/" + region.path("id"))));
      }
    }
    Files.write(file, lines);
  }
}
