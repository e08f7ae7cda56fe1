package io.rutile.verify.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * Runs the procedures of docs/deploying.md on one release of the chart. Each step depends on the
 * previous one.
 */
final class ChartLifecycle {
  static final String NO_RESERVED_SPACE = "store.config=storage.reserve-space = 0";

  private final Kubernetes kubernetes;
  private final LoadedCluster cluster;
  private final JsonNode clusterId;

  /** Installs the last release's chart. */
  ChartLifecycle(Kubernetes kubernetes) throws Exception {
    this.kubernetes = kubernetes;
    kubernetes.helm(
        "install db", Manifests.RELEASED_CHART, "--set", NO_RESERVED_SPACE + ",image.tag=previous");
    kubernetes.awaitRollouts();
    cluster = new LoadedCluster(kubernetes, "db-pd", "db-store");
    clusterId = cluster.api("cluster").get("id");
  }

  /**
   * Returns the mounts for the image tag {@code previous}, which holds the distribution named by
   * {@code -Drutile.previous}, or this build if that is unset.
   */
  static Map<String, List<String>> images(Pods pods) throws Exception {
    String launcher = System.getProperty("rutile.previous", "");
    if (launcher.isEmpty()) {
      return Map.of();
    }
    Path bin = Path.of(launcher).toRealPath().getParent();
    String copy = "cd \"$1\"; cp -R \"$0\"/* .; ln -sf rutile pd-server; ln -sf rutile tikv-server";
    Programs.run("sh", "-ec", copy, bin, pods.volume("previous"));
    return Map.of(
        "rutile:previous",
        List.of(
            pods.readOnly("previous", "/opt/rutile/bin"),
            "ro:" + bin.resolveSibling("lib") + ":/opt/rutile/lib"));
  }

  /** The disruption budgets block the drain until the rollout itself reaches the node. */
  void upgradeWhileANodeIsDrained() throws Exception {
    assertUpgradeRejected(
        "store.config=storage.block-cache.capacity = 'lots'", "store.config is invalid");
    List<PodWorker> oldPods = kubernetes.serving("db-");
    upgrade(sizeValues(3, 3));
    Path log = kubernetes.pods().volume(Kubernetes.VOLUME).resolve("drain.log");
    Process drain =
        kubernetes
            .pods()
            .launch(log, kubernetes.command("kubectl drain node-0 --delete-emptydir-data"));
    kubernetes.await("the drain ends", () -> !drain.isAlive());
    assertThat(log).content().contains("would violate the pod's disruption budget");
    assertThat(drain.exitValue()).as("exit status in %s", log).isZero();
    assertThat(oldPods)
        .hasSize(6)
        .allSatisfy(
            pod -> assertThat(pod.container().process().exitValue()).as(pod.name()).isZero());
    assertThat(cluster.api("stores").findValuesAsString("value"))
        .contains("zone-1", "zone-2", "node-1");
  }

  /**
   * Kubernetes deletes a second pod of each StatefulSet, so only the stop hooks of those pods
   * preserve the quorums.
   */
  void restartWhileTheNodeIsDrained() throws Exception {
    assertUpgradeRejected(sizeValues(3, 3), "db-pd-0 is not ready");
    List<PodWorker> stoppingPods = List.of(kubernetes.pod("db-pd-2"), kubernetes.pod("db-store-2"));
    kubernetes.kubectl("rollout restart statefulset");
    kubernetes.await(
        "the stop hooks run",
        () -> stoppingPods.stream().allMatch(pod -> pod.state() == PodWorker.State.IN_STOP_HOOK));
    cluster.awaitCommits(3);
  }

  /**
   * The stop hooks must keep waiting during the whole recovery, and then let the rollout finish.
   */
  void uncordonTheNodeWithoutItsVolumes() throws Exception {
    long lostStoreId = cluster.storeId("db-store-0");
    kubernetes.loseVolumes("db-pd-0", "db-store-0");
    kubernetes.kubectl("uncordon node-0");
    kubernetes.awaitLog("db-pd-0", "missing data");
    cluster.pdCtl("member delete name db-pd-0");
    String command = "store delete " + lostStoreId + " --force";
    kubernetes.awaitLog("db-store-0", "pd-ctl " + command);
    assertThat(kubernetes.pod("db-store-2").state()).isEqualTo(PodWorker.State.IN_STOP_HOOK);
    cluster.pdCtl(command);
    cluster.awaitTombstone(lostStoreId);
    kubernetes.awaitRollouts();
    JsonNode members =
        kubernetes.pod("db-pd-0").container().json("http://127.0.0.1:2379/pd/api/v1/members");
    assertThat(members.at("/header/cluster_id")).isEqualTo(clusterId);
    assertThat(members.get("members")).hasSize(3);
    cluster.awaitReplicated();
  }

  void scaleOutAndIn() throws Exception {
    List<PodWorker> untouched = kubernetes.serving("db-");
    upgrade(sizeValues(4, 4));
    kubernetes.awaitRollouts();
    cluster.awaitSize(4);
    assertUpgradeRejected(sizeValues(4, 3), "would stop db-store-3");
    assertCheckFails("rollback", "would stop db-pd-3", kubernetes.command("helm rollback db 3"));

    long addedStoreId = cluster.storeId("db-store-3");
    cluster.moveAReplicaTo(addedStoreId);
    cluster.pdCtl("store delete addr db-store-3.db-store-peer" + Kubernetes.DOMAIN + ":20160");
    cluster.pdCtl("member delete name db-pd-3");
    cluster.awaitTombstone(addedStoreId);
    assertCheckPasses("rollback", kubernetes.command("helm rollback db 3"));
    kubernetes.awaitRollouts();
    cluster.awaitSize(3);
    cluster.awaitReplicated();
    assertThat(kubernetes.serving("db-"))
        .as("scaling restarts nothing")
        .hasSameElementsAs(untouched);
    cluster.assertNoTransactionFailed("chart");
  }

  private static String sizeValues(int members, int stores) {
    return NO_RESERVED_SPACE
        + ",stopWaitSeconds=600,pd.replicas="
        + members
        + ",store.replicas="
        + stores;
  }

  private void upgrade(String values) throws Exception {
    assertCheckPasses("upgrade", upgradeCommand(values));
  }

  private void assertUpgradeRejected(String values, String reason) throws Exception {
    assertCheckFails("upgrade", reason, upgradeCommand(values));
  }

  private List<Object> upgradeCommand(String values) {
    return kubernetes.command("helm upgrade db", Manifests.CHART, "--set", values);
  }

  private void assertCheckPasses(String event, List<Object> helm) throws Exception {
    Programs.Result result = Programs.tryRun(helm.toArray());
    assertThat(result.exitCode()).as("%s%s", result.output(), checkLogs(event)).isZero();
  }

  private void assertCheckFails(String event, String reason, List<Object> helm) throws Exception {
    Programs.Result result = Programs.tryRun(helm.toArray());
    assertThat(result.exitCode()).as(result.output()).isOne();
    assertThat(checkLogs(event)).as(result.output()).contains(reason);
  }

  /**
   * Returns the logs of the check's pods. Helm cannot print them, because {@link Kubelet} serves no
   * logs.
   */
  private String checkLogs(String event) throws Exception {
    String path = KubeApi.NAMESPACE + "pods?labelSelector=job-name=db-" + event + "-check";
    StringBuilder logs = new StringBuilder();
    for (JsonNode pod : kubernetes.api().list(path)) {
      logs.append(kubernetes.pod(KubeApi.name(pod)).log());
    }
    return logs.toString();
  }
}
