package io.rutile.verify.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/**
 * The real TiDB Operators run the manifests of {@code deploy/operator} on {@link Kubernetes}, under
 * load.
 *
 * <pre>
 * ./mvnw -Pinterop verify -Dtest=OperatorInteropTest -Drutile.operator1=DIR -Drutile.operator2=DIR
 * </pre>
 *
 * <p>Each directory has the Operator's CRDs in {@code crd/}, and its programs: {@code
 * controller-manager} and {@code discovery} for version 1.6, {@code tidb-operator} and {@code
 * prestop-checker} for version 2.
 */
@Tag("interop")
class OperatorInteropTest {
  private static final String STORE_CONFIG =
      "[storage]\nreserve-space = '0MB'\n[raftstore]\nmax-peer-down-duration = '30s'\n";
  private static final String CONFIG_CHANGE = "[log]\nformat = 'json'\n";

  /** Sets a field of the spec of {@code pd} or {@code tikv}. */
  private interface Editor {
    void set(String component, String field, Object value) throws Exception;
  }

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private Pods pods;
  private Kubernetes kubernetes;
  private LoadedCluster cluster;

  @AfterEach
  void killPods() {
    if (kubernetes != null) {
      kubernetes.close();
    }
    if (pods != null) {
      pods.close();
    }
  }

  @Test
  void version1() throws Exception {
    install(
        "rutile.operator1",
        "discovery:/usr/local/bin/tidb-discovery",
        "controller-manager -tidb-discovery-image=helper -tikv-failover-period=10s -resync-duration=10s"
            + " -leader-lease-duration=90s -leader-renew-deadline=60s");
    create("v1.yaml");
    Editor editor =
        (component, field, value) ->
            patch("tidbcluster", "/spec/" + component + "/" + field, value);
    rollAConfigChange(editor);
    scaleOutAndIn(editor);

    cluster.pdCtl("config set max-store-down-time 30s");
    long deadStoreId = cluster.storeId("db-tikv-1");
    kubernetes.pod("db-tikv-1").killPermanently();
    awaitReplacement(deadStoreId);
    cluster.assertNoTransactionFailed("operator-1");
  }

  @Test
  void version2() throws Exception {
    install(
        "rutile.operator2",
        "prestop-checker:/prestop-checker",
        "tidb-operator -default-prestop-checker-image=helper -leader-elect=false");
    create("v2.yaml");
    Editor editor =
        (component, field, value) ->
            patch(
                component + "group",
                (field.equals("config") ? "/spec/template/spec/" : "/spec/") + field,
                value);
    rollAConfigChange(editor);
    scaleOutAndIn(editor);

    // This version has no automatic failover.
    PodWorker victim = kubernetes.serving("db-tikv").getFirst();
    long deadStoreId = cluster.storeId(victim.name());
    victim.killPermanently();
    kubernetes.kubectl("delete --wait=false tikv", victim.name().replace("-tikv", ""));
    awaitReplacement(deadStoreId);
    cluster.awaitTombstone(deadStoreId);
    kubernetes.await("the dead pod is deleted", () -> victim.state() == PodWorker.State.STOPPED);
    cluster.assertNoTransactionFailed("operator-2");
  }

  /**
   * @param helper {@code PROGRAM:PATH}, where PATH is the program's location in the image {@code
   *     helper}
   */
  private void install(String property, String helper, String commandLine) throws Exception {
    String programs = System.getProperty(property, "");
    assumeTrue(!programs.isEmpty(), property + " is not set");
    pods = new Pods(Image.unpack(Files.createDirectory(directory.resolve("image"))), directory);
    kubernetes = new Kubernetes(pods, Map.of("helper", List.of("ro:" + programs + "/" + helper)));
    kubernetes.kubectl("create --validate=false -f", programs + "/crd");
    kubernetes.kubectl("wait crd --all --for=condition=Established --timeout=5m");
    String variables =
        "KUBECONFIG=/kubernetes/kubeconfig NAMESPACE=test AWS_EC2_METADATA_DISABLED=true";
    Pod operator =
        pods.start(
            "operator",
            Pods.MEMORY_LIMIT,
            List.of(
                "ro:" + programs + ":/operator", pods.readOnly(Kubernetes.VOLUME, "/kubernetes")),
            List.of((variables + " /operator/" + commandLine).split(" ")));
    kubernetes.addInvariant(() ->
        assertThat(operator.process().isAlive()).as("no crash in %s", operator.log()).isTrue());
  }

  /** Fills in the repository and the stores' configuration, and changes nothing else. */
  private void create(String file) throws Exception {
    String manifest =
        Files.readString(Programs.PROJECT.resolve("deploy/operator").resolve(file))
            .replace("REPOSITORY", "registry.test/rutile")
            .replace("config: \"\"", "config: %s")
            .formatted(json(""), json(STORE_CONFIG));
    kubernetes.kubectl("create -f", Files.writeString(directory.resolve(file), manifest));
    awaitPods(3);
    cluster = new LoadedCluster(kubernetes, "db-pd", "db-tikv");
    cluster.awaitSize(3);
  }

  private void rollAConfigChange(Editor editor) throws Exception {
    List<PodWorker> oldPods =
        Stream.of("db-pd", "db-tikv")
            .flatMap(prefix -> kubernetes.serving(prefix).stream())
            .toList();
    editor.set("pd", "config", CONFIG_CHANGE);
    editor.set("tikv", "config", STORE_CONFIG + CONFIG_CHANGE);
    for (PodWorker pod : oldPods) {
      Process process = pod.container().process();
      kubernetes.await(pod.name() + " is replaced", () -> !process.isAlive());
      assertThat(process.exitValue()).as("exit status of %s", pod.name()).isZero();
    }
    awaitPods(3);
    oldPods.forEach(pod -> kubernetes.awaitLog(pod.name(), "\"level\":"));
    kubernetes.await(
        "every store may lead again",
        () -> !cluster.api("schedulers").toString().contains("evict-leader"));
  }

  private void scaleOutAndIn(Editor editor) throws Exception {
    resize(editor, 4);
    for (PodWorker store : kubernetes.serving("db-tikv")) {
      cluster.moveAReplicaTo(cluster.storeId(store.name()));
    }
    resize(editor, 3);
    cluster.awaitReplicated();
  }

  private void resize(Editor editor, int count) throws Exception {
    editor.set("pd", "replicas", count);
    editor.set("tikv", "replicas", count);
    awaitPods(count);
    cluster.awaitSize(count);
  }

  private void awaitReplacement(long deadStoreId) {
    kubernetes.await(
        "store " + deadStoreId + " has no replicas", () -> cluster.replicasOn(deadStoreId) == 0);
    awaitPods(3);
    cluster.awaitReplicated();
  }

  private void awaitPods(int count) {
    for (String prefix : List.of("db-pd", "db-tikv")) {
      kubernetes.await(
          count + " pods of " + prefix + " are ready",
          () -> kubernetes.serving(prefix).size() == count);
    }
  }

  private void patch(String kind, String path, Object value) throws Exception {
    kubernetes.kubectl(
        "patch " + kind + " db --type=json -p",
        json(List.of(Map.of("op", "add", "path", path, "value", value))));
  }

  private static String json(Object value) {
    return JsonMapper.shared().writeValueAsString(value);
  }
}
