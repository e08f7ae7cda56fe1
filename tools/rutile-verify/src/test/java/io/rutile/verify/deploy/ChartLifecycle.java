package io.rutile.verify.deploy;

import static io.rutile.verify.deploy.HelmRelease.PD_SERVICE;
import static io.rutile.verify.deploy.HelmRelease.host;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * The procedures of docs/deploying.md on one release of the chart, under a {@link CounterLoad} that
 * must never fail. The image tagged {@code previous} has the distribution whose launcher {@code
 * -Drutile.previous} names, or else this build.
 */
final class ChartLifecycle {
  static final String SMALL = "store.config=storage.reserve-space = 0";
  private static final String PD = "http://" + PD_SERVICE + ":2379";

  /** PD splits a new cluster at the bounds of the default keyspace. */
  private static final int REGIONS = 5;

  private final HelmRelease release;
  private final Pod client;
  private final JsonNode clusterId;

  ChartLifecycle(Pods pods, Manifests installed) throws Exception {
    release = new HelmRelease(new Kubelet(pods, previousImage(pods)), installed);
    String classes =
        CounterLoad.class.getProtectionDomain().getCodeSource().getLocation().getPath();
    client =
        pods.start(
            "client",
            Kubelet.MEMORY_LIMIT,
            List.of("ro:" + classes + ":/classes", pods.writable("client", "/tmp")),
            List.of(
                "/opt/rutile/runtime/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                "/opt/rutile/lib/*:/classes",
                CounterLoad.class.getName(),
                PD));
    clusterId = api("cluster").get("id");
    awaitReplicated();
    awaitCommits();
  }

  private static List<String> previousImage(Pods pods) throws Exception {
    String launcher = System.getProperty("rutile.previous", "");
    if (launcher.isEmpty()) {
      return List.of();
    }
    Path bin = Path.of(launcher).toRealPath().getParent();
    String copy = "cd \"$1\"; cp -R \"$0\"/* .; ln -sf rutile pd-server; ln -sf rutile tikv-server";
    Programs.run("sh", "-ec", copy, bin, pods.volume("previous"));
    return List.of(
        pods.readOnly("previous", "/opt/rutile/bin"),
        "ro:" + bin.resolveSibling("lib") + ":/opt/rutile/lib");
  }

  /** Returns the duration of the slowest transaction meanwhile, in milliseconds. */
  long upgrade() throws Exception {
    String mistake = "store.config=storage.block-cache.capacity = 'lots'";
    assertRefused(
        Manifests.render(Manifests.CHART, mistake), "pre-upgrade", "store.config is invalid");
    int before = commitMillis().size();
    release.upgrade(chart(3, 3));
    awaitCommits();
    assertThat(api("stores").findValuesAsString("value"))
        .contains("zone-0", "zone-1", "zone-2", "node-0");
    List<Long> millis = commitMillis();
    return Collections.max(millis.subList(before, millis.size()));
  }

  void scaleOutAndIn() throws Exception {
    Pod untouched = release.pod("pd", 0);
    release.upgrade(chart(4, 4));
    assertThat(api("members").get("members")).hasSize(4);
    release.await("the new store is listed", () -> api("stores").get("count").asInt() == 4);
    assertRefused(chart(3, 4), "pre-upgrade", "would stop db-pd-3");
    assertRefused(chart(4, 3), "pre-upgrade", "would stop db-store-3");
    assertRefused(chart(4, 1), "pre-rollback", "would stop db-store-1");

    // So little data does not move by itself, and the store should have a replica to give up.
    long added = storeId(3);
    String rule =
        """
        {"group_id":"t","id":"new","role":"voter","count":1,\
        "label_constraints":[{"key":"host","op":"in","values":["node-3"]}]}\
        """;
    client.curl(PD + "/pd/api/v1/config/rule -d " + rule);
    release.await(
        "the new store has a replica",
        () -> api("regions/store/" + added).get("count").asInt() > 0);
    pdCtl("store delete addr " + host("store", 3) + ":20160");
    client.curl("-X DELETE " + PD + "/pd/api/v1/config/rule/t/new");
    awaitTombstone(added);
    awaitReplicated();
    pdCtl("member delete name db-pd-3");
    release.await("the removed member exits", () -> !release.isReady("pd", 3));
    release.upgrade(chart(3, 3));
    assertThat(release.pod("pd", 0)).as("scaling restarts nothing").isEqualTo(untouched);
    awaitCommits();
  }

  void replaceAStore() throws Exception {
    long lost = storeId(1);
    release.loseVolumes("store", 1);
    String command = "store delete " + lost + " --force";
    release.awaitLog("store", 1, "pd-ctl " + command);
    assertRefused(chart(3, 3), "pre-upgrade", "db-store-1 is not ready");
    assertThat(release.askToStop("store", 0).output()).contains("although db-store-1 is not ready");
    pdCtl(command);
    awaitTombstone(lost);
    awaitReplicated();
    release.awaitReady();
    assertThat(release.askToStop("store", 0)).isEqualTo(new Programs.Result(0, ""));
    awaitCommits();
  }

  void replaceTheFirstPdMember() throws Exception {
    release.loseVolumes("pd", 0);
    release.awaitLog("pd", 0, "missing data");
    release.await(
        "a second member must wait",
        () -> release.askToStop("pd", 1).output().contains("although db-pd-0 is not ready"));
    pdCtl("member delete name db-pd-0");
    release.awaitReady();
    assertThat(release.askToStop("pd", 1)).isEqualTo(new Programs.Result(0, ""));
    JsonNode members = release.pod("pd", 0).json("http://127.0.0.1:2379/pd/api/v1/members");
    assertThat(members.at("/header/cluster_id")).isEqualTo(clusterId);
    assertThat(members.get("members")).hasSize(3);
    awaitCommits();
  }

  private static Manifests chart(int pds, int stores) throws Exception {
    return Manifests.render(
        Manifests.CHART, SMALL + ",pd.replicas=" + pds + ",store.replicas=" + stores);
  }

  private void assertRefused(Manifests next, String event, String reason) throws Exception {
    Programs.Result check = release.runHook(next, event);
    assertThat(check.output()).contains(reason);
    assertThat(check.exitCode()).isOne();
  }

  private JsonNode api(String path) {
    return client.json(PD + "/pd/api/v1/" + path);
  }

  private void pdCtl(String command) throws Exception {
    Programs.Result result = client.exec(List.of(("/pd-ctl -u " + PD + " " + command).split(" ")));
    assertThat(result.exitCode()).as("%s: %s", command, result.output()).isZero();
  }

  private long storeId(int ordinal) {
    return api("stores").findValues("store").stream()
        .filter(store -> store.get("address").asString().startsWith(host("store", ordinal)))
        .findAny()
        .orElseThrow()
        .get("id")
        .asLong();
  }

  private void awaitTombstone(long id) {
    release.await(
        "store " + id + " is removed",
        () -> api("store/" + id).at("/store/state_name").asString().equals("Tombstone"));
  }

  private void awaitReplicated() {
    release.await(
        "every region has three voters",
        () -> {
          JsonNode regions = api("regions").path("regions");
          return regions.size() >= REGIONS
              && regions
                  .valueStream()
                  .allMatch(region ->
                      region.path("pending_peers").isEmpty()
                          && region
                              .get("peers")
                              .findValuesAsString("role_name")
                              .equals(Collections.nCopies(3, "Voter")));
        });
  }

  private void awaitCommits() throws IOException {
    int before = commitMillis().size();
    release.await("the client commits", () -> commitMillis().size() > before + 2);
  }

  private List<Long> commitMillis() throws IOException {
    assertThat(client.process().isAlive()).as("no failure in %s", client.log()).isTrue();
    return Files.readAllLines(client.log()).stream()
        .filter(line -> line.matches("committed \\S+ \\d+"))
        .map(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
        .toList();
  }
}
