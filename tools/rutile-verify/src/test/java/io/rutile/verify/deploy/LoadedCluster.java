package io.rutile.verify.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Collections;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * A cluster on {@link Kubernetes}, as seen from a pod that runs a {@link CounterLoad} against it.
 */
final class LoadedCluster {
  /** PD splits a new cluster at the bounds of the default keyspace. */
  private static final int REGIONS = 5;

  private final Kubernetes kubernetes;
  private final String pd;
  private final Pod client;

  /**
   * Starts the load. From then on, at least two PD members and two stores must always be serving.
   *
   * @param members the name of PD's Service, which is also the prefix of its pods
   * @param stores the prefix of the stores' pods
   */
  LoadedCluster(Kubernetes kubernetes, String members, String stores) throws IOException {
    this.kubernetes = kubernetes;
    pd = "http://" + members + Kubernetes.DOMAIN + ":2379";
    Pods pods = kubernetes.pods();
    String classes =
        CounterLoad.class.getProtectionDomain().getCodeSource().getLocation().getPath();
    client =
        pods.start(
            "client",
            Pods.MEMORY_LIMIT,
            List.of("ro:" + classes + ":/classes", pods.writable("client", "/tmp")),
            List.of(
                "/opt/rutile/runtime/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                "/opt/rutile/lib/*:/classes",
                CounterLoad.class.getName(),
                pd));
    kubernetes.addInvariant(() ->
        assertThat(client.process().isAlive()).as("no wrong count in %s", client.log()).isTrue());
    awaitReplicated();
    awaitCommits(3);
    for (String prefix : List.of(members, stores)) {
      kubernetes.addInvariant(() ->
          assertThat(kubernetes.serving(prefix))
              .map(PodWorker::name)
              .as("a majority")
              .hasSizeGreaterThan(1));
    }
  }

  JsonNode api(String path) {
    return client.json(pd + "/pd/api/v1/" + path);
  }

  void pdCtl(String command) throws IOException, InterruptedException {
    Programs.Result result = client.exec(List.of(("/pd-ctl -u " + pd + " " + command).split(" ")));
    assertThat(result.exitCode()).as("%s: %s", command, result.output()).isZero();
  }

  long storeId(String pod) {
    return api("stores").findValues("store").stream()
        .filter(store -> store.get("address").asString().startsWith(pod + "."))
        .findAny()
        .orElseThrow()
        .get("id")
        .asLong();
  }

  int replicasOn(long store) {
    return api("regions/store/" + store).get("count").asInt();
  }

  /** PD does not rebalance so little data, but scale-in should have replicas to move. */
  void moveAReplicaTo(long store) {
    kubernetes.await(
        "store " + store + " has a replica",
        () -> {
          if (replicasOn(store) > 0) {
            return true;
          }
          JsonNode region = api("region/key/a");
          String move =
              "{\"name\":\"transfer-peer\",\"region_id\":%s,\"from_store_id\":%s,\"to_store_id\":%d}"
                  .formatted(region.get("id"), region.at("/peers/0/store_id"), store);
          // PD rejects this while the region has another operator, such as the one from the
          // previous attempt.
          client.exec(List.of("curl", "--max-time", "5", pd + "/pd/api/v1/operators", "-d", move));
          return false;
        });
    awaitReplicated();
  }

  void awaitSize(int count) {
    kubernetes.await(
        "PD lists " + count + " healthy members and stores",
        () ->
            api("health").findValuesAsString("health").equals(Collections.nCopies(count, "true"))
                && api("stores")
                    .findValuesAsString("state_name")
                    .equals(Collections.nCopies(count, "Up")));
  }

  void awaitTombstone(long id) {
    kubernetes.await(
        "store " + id + " is removed",
        () -> api("store/" + id).at("/store/state_name").asString().equals("Tombstone"));
  }

  void awaitReplicated() {
    kubernetes.await(
        "every region has three voters",
        () -> {
          JsonNode regions = api("regions").path("regions");
          return regions.size() >= REGIONS
              && regions.valueStream().allMatch(LoadedCluster::isReplicated);
        });
  }

  private static boolean isReplicated(JsonNode region) {
    return region.path("pending_peers").isEmpty()
        && region
            .get("peers")
            .findValuesAsString("role_name")
            .equals(Collections.nCopies(3, "Voter"));
  }

  void awaitCommits(int count) throws IOException {
    int before = commitMillis().size();
    kubernetes.await("the client commits", () -> commitMillis().size() >= before + count);
  }

  void assertNoTransactionFailed(String label) throws IOException {
    awaitCommits(3);
    List<Long> millis = commitMillis();
    System.out.printf(
        "RESULT %s transactions=%d slowestMillis=%d%n",
        label, millis.size(), Collections.max(millis));
    assertThat(Files.readAllLines(client.log()))
        .filteredOn(line -> line.startsWith("failed "))
        .isEmpty();
  }

  private List<Long> commitMillis() throws IOException {
    return Files.readAllLines(client.log()).stream()
        .filter(line -> line.matches("committed \\S+ \\d+"))
        .map(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
        .toList();
  }
}
