package io.rutile.verify.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;

/**
 * Does with a rendered chart what Helm and Kubernetes document. Hooks run first. Both StatefulSets
 * then change at the same time: pods are added and removed in parallel, and are replaced from the
 * highest ordinal down, each once the one before it is ready. Like some Kubernetes versions, this
 * ignores {@code minReadySeconds}. A pod that has been ready stays so until it stops. PD's Service
 * is a DNS name for its ready pods.
 *
 * <p>Owned by: the test's thread. Pods are probed and restarted only during {@link #await}.
 */
final class HelmRelease {
  private static final String DOMAIN = ".test.svc.cluster.local";
  static final String PD_SERVICE = "db-pd" + DOMAIN;
  private static final Duration CRASH_BACKOFF = Duration.ofSeconds(10);

  private final Kubelet kubelet;
  private final Map<String, List<Replica>> sets =
      Map.of("pd", new ArrayList<>(), "store", new ArrayList<>());
  private Manifests manifests;
  private List<String> endpoints = List.of();

  private final class Replica {
    final JsonNode template;
    final Pod pod;
    final long startNanos = System.nanoTime();
    boolean ready;
    boolean terminating;

    Replica(String role, int ordinal) throws IOException {
      template = manifests.statefulSet(role).get("template");
      pod = kubelet.start(host(role, ordinal), ordinal, template);
    }
  }

  /** Installs the chart, and waits until every pod is ready. */
  HelmRelease(Kubelet kubelet, Manifests manifests) throws IOException, InterruptedException {
    this.kubelet = kubelet;
    apply(manifests);
  }

  static String host(String role, int ordinal) {
    return "db-" + role + "-" + ordinal + ".db-" + role + "-peer" + DOMAIN;
  }

  Pod pod(String role, int ordinal) {
    return sets.get(role).get(ordinal).pod;
  }

  boolean isReady(String role, int ordinal) {
    return sets.get(role).get(ordinal).ready;
  }

  Programs.Result runHook(Manifests next, String event) throws IOException, InterruptedException {
    Pod job = kubelet.start(event, 0, next.hook(event).orElseThrow());
    return new Programs.Result(job.process().waitFor(), Files.readString(job.log()));
  }

  /** Runs a pod's preStop hook with no time to wait, and leaves the pod running. */
  Programs.Result askToStop(String role, int ordinal) throws IOException, InterruptedException {
    Replica replica = sets.get(role).get(ordinal);
    JsonNode container = replica.template.at("/spec/containers/0");
    List<String> command = Kubelet.command(container, "/lifecycle/preStop/exec/command", ordinal);
    command.set(command.size() - 1, "0");
    return replica.pod.exec(command);
  }

  void upgrade(Manifests next) throws IOException, InterruptedException {
    assertThat(runHook(next, "pre-upgrade")).isEqualTo(new Programs.Result(0, ""));
    apply(next);
  }

  private void apply(Manifests next) throws IOException, InterruptedException {
    manifests = next;
    for (String role : sets.keySet()) {
      kubelet.project(next.get("ConfigMap", "db-" + role));
      List<Replica> set = sets.get(role);
      int count = next.statefulSet(role).get("replicas").asInt();
      set.stream().skip(count).forEach(replica -> replica.pod.process().destroy());
      while (set.size() > count) {
        set.removeLast().pod.process().waitFor();
      }
      while (set.size() < count) {
        set.add(new Replica(role, set.size()));
      }
    }
    awaitReady();
  }

  /** Kills the pods, and starts them again on empty volumes. */
  void loseVolumes(String role, int... ordinals) throws IOException, InterruptedException {
    for (int ordinal : ordinals) {
      pod(role, ordinal).process().destroyForcibly().waitFor();
      Programs.run("rm", "-r", kubelet.pods().volume(host(role, ordinal)));
    }
    for (int ordinal : ordinals) {
      sets.get(role).set(ordinal, new Replica(role, ordinal));
    }
  }

  void awaitReady() {
    await(
        "every pod is up to date and ready",
        () -> sets.values().stream().flatMap(List::stream).allMatch(replica -> replica.ready));
  }

  void awaitLog(String role, int ordinal, String text) {
    Pod pod = pod(role, ordinal);
    await(pod.log() + " says: " + text, () -> Files.readString(pod.log()).contains(text));
  }

  void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what)
        .atMost(Duration.ofMinutes(5))
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(500))
        .until(() -> {
          for (String role : sets.keySet()) {
            restartAndProbe(role);
            roll(role);
          }
          publishEndpoints();
          return condition.call();
        });
  }

  private void restartAndProbe(String role) throws IOException, InterruptedException {
    List<Replica> set = sets.get(role);
    for (int i = 0; i < set.size(); i++) {
      Replica replica = set.get(i);
      Process process = replica.pod.process();
      boolean alive = process.isAlive();
      if (!alive || replica.terminating) {
        replica.ready = false;
      } else if (!replica.ready) {
        replica.ready = Kubelet.isReady(replica.pod, replica.template);
      }
      if (!alive && replica.terminating) {
        assertThat(process.exitValue()).as("exit status in %s", replica.pod.log()).isZero();
      }
      if (!alive
          && (replica.terminating
              || System.nanoTime() - replica.startNanos > CRASH_BACKOFF.toNanos())) {
        set.set(i, new Replica(role, i));
      }
    }
  }

  private void roll(String role) {
    JsonNode template = manifests.statefulSet(role).get("template");
    for (Replica replica : sets.get(role).reversed()) {
      if (!replica.template.equals(template) && !replica.terminating) {
        replica.terminating = true;
        replica.ready = false;
        replica.pod.process().destroy();
      }
      if (!replica.ready) {
        return;
      }
    }
  }

  private void publishEndpoints() throws IOException {
    List<String> ready =
        sets.get("pd").stream().filter(pd -> pd.ready).map(pd -> pd.pod.address()).toList();
    if (!ready.equals(endpoints)) {
      endpoints = ready;
      kubelet.pods().name(PD_SERVICE, ready.toArray(String[]::new));
    }
  }
}
