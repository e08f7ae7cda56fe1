package io.rutile.verify.swarm;

import io.rutile.verify.pairs.PairCounts;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** Runs one {@link Plan}: starts a new cluster, injects the faults and verifies the results. */
final class SwarmRun {
  private SwarmRun() {}

  /** Returns the combinations of a data change and a read path that the run has covered. */
  static PairCounts run(Plan plan, Environment environment, Path directory) throws IOException {
    try (Cluster cluster = new Cluster(plan, directory);
        Admin admin = new Admin(cluster)) {
      Supervisor supervisor = new Supervisor(cluster, directory.resolve("journal.txt"));
      supervisor.log(plan.toString());
      for (String limitation : environment.limitations(plan)) {
        supervisor.log("NOT PROVIDED: " + limitation);
      }
      cluster.create(environment);
      cluster.memberPds().forEach(Server::start);
      cluster.memberStores().forEach(Server::start);
      // This also loads gRPC, which on a busy machine would use up the clients' connect timeout.
      supervisor.await("PD serves", () -> cluster.memberPds().stream().allMatch(admin::isReady));
      supervisor.await(
          "the stores serve", () -> cluster.memberStores().stream().allMatch(admin::isReady));
      try (Connections connections = cluster.connect()) {
        return execute(
            new Testbed(plan, directory, cluster, admin, supervisor, connections), environment);
      } catch (AssertionError | RuntimeException e) {
        saveState(cluster, admin, directory.resolve("state.txt"));
        throw e;
      }
    }
  }

  private static PairCounts execute(Testbed bed, Environment environment) throws IOException {
    Supervisor supervisor = bed.supervisor();
    Health health = new Health(bed);
    // PD would otherwise pace new peers, which only makes a run longer.
    supervisor.await(
        "the store limits are lifted",
        () -> bed.admin().pd("POST", "stores/limit", Map.of("rate", 6000)).isPresent());
    Topology topology = bed.plan().topology();
    if (topology.learners() > 0) {
      supervisor.await(
          "learners are placed",
          () -> bed.admin().pd("POST", "config/rule", topology.learnerRule()).isPresent());
    }
    health.awaitRecovery(() -> true);
    supervisor.await(
        "the first regions are split",
        () -> RegionChurn.split(bed, RegionChurn.boundaries(bed.plan())));
    List<Round> rounds = new ArrayList<>();
    try (Workloads workloads = new Workloads(bed)) {
      workloads.start();
      flushColdRows(bed);
      supervisor.log("started");

      for (List<Plan.Step> steps : bed.plan().rounds()) {
        rounds.add(new Round(bed, health, environment, steps));
        rounds.getLast().run(workloads);
        // A scrub does not compare Rutile's replicas with TiKV's.
        if (rounds.size() == bed.plan().rounds().size() && !bed.plan().hasTikv()) {
          health.awaitCleanScrub(rounds.getLast()::finish);
        }
        workloads.awaitProgress();
      }
      workloads.verify();

      supervisor.log("verified " + workloads.progress());
      PairCounts pairs = finish(bed, health, workloads.tables());
      health.checkLogs(rounds.getLast().corrupted());
      return pairs;
    }
  }

  /** Runs the plan's final majority loss or table destruction, if any, and verifies the tables. */
  private static PairCounts finish(Testbed bed, Health health, Optional<Tables> tables)
      throws IOException {
    Optional<MajorityLoss> loss =
        bed.plan().loss().map(lost -> new MajorityLoss(bed, health, lost));
    if (tables.isEmpty()) {
      if (loss.isPresent()) {
        loss.get().execute();
      }
      return new PairCounts();
    }
    if (loss.isPresent()) {
      tables.get().checkAcross(loss.get());
    } else if (bed.plan().destroysTable()) {
      tables.get().destroyTable();
    }
    return tables.get().verify();
  }

  /** Ensures that there are SST files to corrupt, whatever the size of the memtables. */
  private static void flushColdRows(Testbed bed) throws IOException {
    if (bed.plan().events().anyMatch(event -> event.kind().corrupts())) {
      for (Server store : bed.cluster().memberStores()) {
        bed.supervisor().await(store + " has compacted", () -> bed.admin().compact(store));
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
