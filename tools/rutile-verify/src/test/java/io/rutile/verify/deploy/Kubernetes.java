package io.rutile.verify.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;

/**
 * A real Kubernetes control plane and kube-proxy on the private network of {@link Pods}, with a
 * {@link Kubelet} that runs the pods of the namespace {@code test}. Owned by: the test's thread.
 */
final class Kubernetes implements AutoCloseable {
  static final String DOMAIN = ".test.svc.cluster.local";
  static final String VOLUME = "kubernetes";
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private final Pods pods;
  private final Path home;
  private final KubeApi api;
  private final Kubelet kubelet;
  private final List<Runnable> invariants = new ArrayList<>();

  /**
   * @param images for each image name, the mounts that turn Rutile's image into that image
   */
  Kubernetes(Pods pods, Map<String, List<String>> images) throws IOException, InterruptedException {
    Programs.assumeInstalled(
        "etcd",
        "kube-apiserver",
        "kube-controller-manager",
        "kube-scheduler",
        "kube-proxy",
        "kubectl",
        "helm",
        "nft",
        "openssl",
        "curl");
    this.pods = pods;
    home = pods.volume(VOLUME);
    Process controlPlane =
        pods.launch(
            home.resolve("start.log"), pods.onNetwork("sh", pods.script("control-plane"), home));
    invariants.add(
        () -> assertThat(controlPlane.isAlive()).as("the control plane in %s runs", home).isTrue());
    // A socket's path is limited to about 100 bytes.
    api = new KubeApi(Path.of("/proc/" + controlPlane.pid() + "/cwd/api.sock"));
    await(
        "the API is ready",
        () -> Files.readString(home.resolve("start.log")).contains("Starting to serve"));
    api.call("POST", "/api/v1/namespaces", "{\"metadata\":{\"name\":\"test\"}}");
    kubelet = new Kubelet(pods, api, images);
    invariants.add(kubelet::assertHealthy);
    await(
        "the controllers run",
        () -> api.get(KubeApi.NAMESPACE + "configmaps/kube-root-ca.crt").isObject());
  }

  static void trace(String event) {
    System.out.println(Instant.now() + " " + event);
  }

  Pods pods() {
    return pods;
  }

  KubeApi api() {
    return api;
  }

  /**
   * Runs kubectl, which must succeed. {@code commandLine} is split at spaces, whereas {@code
   * extraArgs} is passed as is.
   */
  String kubectl(String commandLine, Object... extraArgs) throws IOException, InterruptedException {
    return Programs.run(command("kubectl " + commandLine, extraArgs).toArray());
  }

  String helm(String commandLine, Object... extraArgs) throws IOException, InterruptedException {
    return Programs.run(command("helm " + commandLine, extraArgs).toArray());
  }

  /** The command line of a Kubernetes client. */
  List<Object> command(String commandLine, Object... extraArgs) {
    List<Object> command =
        new ArrayList<>(
            pods.onNetwork("env", "HOME=" + home, "KUBECONFIG=" + home.resolve("kubeconfig")));
    command.addAll(List.of(commandLine.split(" ")));
    command.addAll(List.of(extraArgs));
    return command;
  }

  /** The last pod of this name that a node has run. */
  PodWorker pod(String name) {
    assertThat(kubelet.workers()).containsKey(name);
    return kubelet.workers().get(name);
  }

  /** The pods with this prefix that have become ready, and have not been sent a signal since. */
  List<PodWorker> serving(String prefix) {
    return kubelet.workers().values().stream()
        .filter(pod -> pod.name().startsWith(prefix))
        .filter(pod ->
            Set.of(PodWorker.State.SERVING, PodWorker.State.IN_STOP_HOOK).contains(pod.state()))
        .toList();
  }

  /**
   * Kills pods of the chart and deletes them with their claims, following the documented procedure.
   */
  void loseVolumes(String... names) throws IOException, InterruptedException {
    Stream.of(names).forEach(name -> pod(name).killPermanently());
    kubectl(
        "delete --wait=false",
        Stream.of(names).flatMap(name -> Stream.of("pvc/data-" + name, "pod/" + name)).toArray());
  }

  /** Adds an assertion that every later {@link #await} checks on each poll. */
  void addInvariant(Runnable invariant) {
    invariants.add(invariant);
  }

  void await(String description, Callable<Boolean> condition) {
    trace("waiting until " + description);
    Awaitility.await(description)
        .atMost(TIMEOUT)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> {
          invariants.forEach(Runnable::run);
          return condition.call();
        });
  }

  void awaitLog(String name, String text) {
    await(name + " logs: " + text, () -> pod(name).log().contains(text));
  }

  void awaitRollouts() {
    await(
        "every StatefulSet is up to date and ready",
        () ->
            api.list("/apis/apps/v1/namespaces/test/statefulsets").stream()
                .allMatch(Kubernetes::isRolledOut));
  }

  private static boolean isRolledOut(JsonNode statefulSet) {
    JsonNode status = statefulSet.path("status");
    return status.path("observedGeneration").equals(statefulSet.at("/metadata/generation"))
        && Stream.of("replicas", "updatedReplicas", "readyReplicas")
            .map(status::path)
            .allMatch(statefulSet.at("/spec/replicas")::equals);
  }

  @Override
  public void close() {
    kubelet.close();
  }
}
