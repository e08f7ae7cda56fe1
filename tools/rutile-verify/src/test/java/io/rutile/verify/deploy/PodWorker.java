package io.rutile.verify.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import tools.jackson.databind.JsonNode;

/**
 * Runs one single-container pod as a kubelet would. It runs the init containers, restarts the
 * container and reports its readiness. Once the pod is deleted, it runs the stop hook and sends the
 * signals. It runs no startup or liveness probes.
 *
 * <p>Owned by: the thread in {@link #call}. Other threads use only the volatile fields.
 */
final class PodWorker implements Callable<Void> {
  private static final Duration TICK = Duration.ofMillis(200);
  private static final Duration CRASH_BACKOFF = Duration.ofSeconds(10);

  enum State {
    STARTING,
    /** The container has been ready, even if a later probe has failed. */
    SERVING,
    IN_STOP_HOOK,
    STOPPED
  }

  private final Pods pods;
  private final KubeApi api;
  private final Map<String, List<String>> images;
  private final String address;
  private final JsonNode spec;
  private volatile JsonNode pod;
  private volatile Optional<Pod> container = Optional.empty();
  private volatile State state = State.STARTING;
  private volatile boolean killed;

  PodWorker(Pods pods, KubeApi api, Map<String, List<String>> images, JsonNode pod) {
    assertThat(pod.at("/spec/containers")).hasSize(1);
    this.pods = pods;
    this.api = api;
    this.images = images;
    this.pod = pod;
    address = pods.newAddress();
    spec = pod.at("/spec/containers/0");
  }

  void update(JsonNode latest) {
    pod = latest;
  }

  String name() {
    return KubeApi.name(pod);
  }

  State state() {
    return state;
  }

  Pod container() {
    return container.orElseThrow();
  }

  String log() throws IOException {
    return container.isEmpty() ? "" : Files.readString(container().log());
  }

  /** Kills the container, and never restarts it. */
  void killPermanently() {
    killed = true;
    container.ifPresent(Pod::kill);
  }

  @Override
  public Void call() throws IOException, InterruptedException {
    report("Pending", false);
    for (JsonNode init : pod.at("/spec/initContainers")) {
      Pod started = start(init);
      assertThat(started.process().waitFor()).as("exit status in %s", started.log()).isZero();
    }
    if (pod.at("/spec/restartPolicy").asString().equals("Never")) {
      container = Optional.of(start(spec));
      report(container().process().waitFor() == 0 ? "Succeeded" : "Failed", false);
      setState(State.STOPPED);
    }
    Instant nextStart = Instant.MIN;
    while (!isDeleted()) {
      if (state != State.STOPPED && !killed && Instant.now().isAfter(nextStart)) {
        container = Optional.of(start(spec));
        supervise();
        nextStart = Instant.now().plus(CRASH_BACKOFF);
      } else {
        Thread.sleep(TICK);
      }
    }
    terminate();
    return null;
  }

  private boolean isRunning() {
    return container.isPresent() && container().process().isAlive();
  }

  private boolean isDeleted() {
    return pod.get("metadata").has("deletionTimestamp");
  }

  private Pod start(JsonNode definition) throws IOException {
    List<String> mounts =
        new ArrayList<>(images.getOrDefault(definition.get("image").asString(), List.of()));
    mounts.addAll(new PodVolumes(pods, api, pod).mounts(definition));
    List<String> command = environment(definition);
    definition.required("command").forEach(word -> command.add(word.asString()));
    definition.path("args").forEach(word -> command.add(word.asString()));
    return pods.startAt(address, name(), Pods.MEMORY_LIMIT, mounts, command);
  }

  private List<String> environment(JsonNode definition) {
    List<String> variables =
        new ArrayList<>(
            List.of("KUBERNETES_SERVICE_HOST=" + Pods.GATEWAY, "KUBERNETES_SERVICE_PORT=6443"));
    for (JsonNode variable : definition.path("env")) {
      String value =
          variable.has("valueFrom")
              ? PodVolumes.field(pod, variable.get("valueFrom"))
              : variable.path("value").asString("");
      variables.add(variable.get("name").asString() + "=" + value);
    }
    return variables;
  }

  /**
   * Probes the container until it exits or the pod is deleted. Until the container is ready, it is
   * probed every second.
   */
  private void supervise() throws IOException, InterruptedException {
    report("Running", false);
    JsonNode probe = spec.path("readinessProbe");
    Instant nextProbe = Instant.now().plusSeconds(probe.path("initialDelaySeconds").asInt(0));
    boolean ready = false;
    int failures = 0;
    while (!container().process().waitFor(TICK)) {
      if (isDeleted()) {
        return;
      }
      if (Instant.now().isAfter(nextProbe)) {
        boolean passed =
            probe.isMissingNode()
                || run(probe, Duration.ofSeconds(probe.get("timeoutSeconds").asInt())).exitCode()
                    == 0;
        failures = passed ? 0 : failures + 1;
        if (passed != ready && (passed || failures >= probe.get("failureThreshold").asInt())) {
          ready = passed;
          setState(State.SERVING);
          report("Running", ready);
        }
        nextProbe = Instant.now().plusSeconds(ready ? probe.path("periodSeconds").asInt(1) : 1);
      }
    }
    setState(State.STARTING);
    report("Running", false);
  }

  /** Runs a probe or hook inside the container. */
  private Programs.Result run(JsonNode handler, Duration timeout)
      throws IOException, InterruptedException {
    List<String> command = environment(spec);
    command.addAll(List.of("timeout", timeout.toSeconds() + "s"));
    if (handler.has("httpGet")) {
      JsonNode get = handler.get("httpGet");
      command.addAll(
          List.of(
              "wget",
              "-qO-",
              "http://" + address + ":" + get.get("port") + get.get("path").asString()));
    } else if (handler.has("tcpSocket")) {
      command.addAll(
          List.of("bash", "-c", ": </dev/tcp/" + address + "/" + handler.at("/tcpSocket/port")));
    } else {
      handler.requiredAt("/exec/command").forEach(word -> command.add(word.asString()));
    }
    return container().exec(command);
  }

  Programs.Result runStopHook(Duration timeout) throws IOException, InterruptedException {
    return run(spec.requiredAt("/lifecycle/preStop"), timeout);
  }

  private void terminate() throws IOException, InterruptedException {
    if (isRunning()) {
      boolean wasServing = state == State.SERVING;
      Duration grace = Duration.ofSeconds(pod.at("/metadata/deletionGracePeriodSeconds").asInt());
      Instant deadline = Instant.now().plus(grace);
      if (spec.path("lifecycle").has("preStop")) {
        setState(wasServing ? State.IN_STOP_HOOK : State.STARTING);
        Kubernetes.trace(name() + " ran its stop hook: " + runStopHook(grace));
      }
      setState(State.STOPPED);
      // A container gets two seconds even if its hook has used up the grace period.
      Duration remaining =
          Collections.max(List.of(Instant.now().until(deadline), Duration.ofSeconds(2)));
      Kubernetes.trace(name() + " exited with status " + container().stop(remaining));
    }
    state = State.STOPPED;
    api.call(
        "DELETE",
        KubeApi.NAMESPACE + "pods/" + name(),
        "{\"gracePeriodSeconds\":0,\"preconditions\":{\"uid\":\"" + KubeApi.uid(pod) + "\"}}");
  }

  private void setState(State next) {
    if (next != state) {
      Kubernetes.trace(name() + " is " + next);
    }
    state = next;
  }

  private void report(String phase, boolean ready) throws IOException {
    String status =
        """
        {"status": {"phase": "%s", "podIP": "%s",
          "containerStatuses": [{"name": %s, "ready": %s, "started": %s}],
          "conditions": [{"type": "Ready", "status": "%s", "lastTransitionTime": "%s"}]}}
        """
            .formatted(
                phase,
                address,
                spec.get("name"),
                ready,
                isRunning(),
                ready ? "True" : "False",
                Instant.now());
    api.call("PATCH", KubeApi.NAMESPACE + "pods/" + name() + "/status", status);
  }
}
