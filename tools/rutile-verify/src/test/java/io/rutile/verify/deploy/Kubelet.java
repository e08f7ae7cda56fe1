package io.rutile.verify.deploy;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import tools.jackson.databind.JsonNode;

/**
 * Stands in for the kubelets of all nodes, a volume provisioner and the cluster's DNS. It makes no
 * scheduling decisions: it runs the pods that the scheduler has bound, until they are deleted.
 *
 * <p>Owned by: its own thread, which polls the API. Any thread may read the workers and failures.
 */
final class Kubelet implements AutoCloseable {
  private static final int NODES = 4;
  private static final Duration POLL = Duration.ofSeconds(1);

  private final Pods pods;
  private final KubeApi api;
  private final Map<String, List<String>> images;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<?>> tasks = new CopyOnWriteArrayList<>();
  private final Map<String, PodWorker> byName = new ConcurrentHashMap<>();
  private final Map<String, PodWorker> byUid = new HashMap<>();
  private Map<String, String> dnsRecords = Map.of();

  Kubelet(Pods pods, KubeApi api, Map<String, List<String>> images) throws IOException {
    this.pods = pods;
    this.api = api;
    this.images = images;
    api.call(
        "POST",
        "/apis/storage.k8s.io/v1/storageclasses",
        """
        {"provisioner": "test", "metadata":
          {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}}
        """);
    for (int i = 0; i < NODES; i++) {
      api.call(
          "POST",
          "/api/v1/nodes",
          """
          {"metadata": {"name": "node-%1$d",
            "labels": {"kubernetes.io/hostname": "node-%1$d", "topology.kubernetes.io/zone": "zone-%2$d"}},
           "status": {"capacity": {"cpu": "16", "memory": "64Gi", "pods": "110"},
            "addresses": [{"type": "InternalIP", "address": "%3$s"}],
            "conditions": [{"type": "Ready", "status": "True"}]}}
          """
              .formatted(i, i % 3, Pods.GATEWAY));
    }
    tasks.add(
        threads.submit(() -> {
          while (true) {
            syncPods();
            syncDns();
            Thread.sleep(POLL);
          }
        }));
  }

  /** The last pod of each name, even if it has been deleted. */
  Map<String, PodWorker> workers() {
    return Collections.unmodifiableMap(byName);
  }

  void assertHealthy() {
    for (Future<?> task : tasks) {
      if (task.state() == Future.State.FAILED) {
        throw new AssertionError("the kubelet failed", task.exceptionNow());
      }
    }
  }

  private void syncPods() throws IOException {
    boolean pending = false;
    for (JsonNode pod : api.list(KubeApi.NAMESPACE + "pods")) {
      PodWorker worker = byUid.get(KubeApi.uid(pod));
      if (worker != null) {
        worker.update(pod);
      } else if (pod.get("spec").has("nodeName")) {
        worker = new PodWorker(pods, api, images, pod);
        byUid.put(KubeApi.uid(pod), worker);
        byName.put(worker.name(), worker);
        tasks.add(threads.submit(worker));
      } else {
        pending = true;
      }
    }
    if (pending) {
      for (JsonNode claim : api.list(KubeApi.NAMESPACE + "persistentvolumeclaims")) {
        if (!claim.get("spec").has("volumeName")) {
          provision(claim);
        }
      }
    }
  }

  /**
   * The volume of a StatefulSet's pod N is local to node-N. All other volumes can be attached to
   * any node.
   */
  private void provision(JsonNode claim) throws IOException {
    String name = KubeApi.name(claim);
    String affinity =
        !name.matches(".*-\\d")
            ? "null"
            : """
            {"required": {"nodeSelectorTerms": [{"matchExpressions":
              [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["node-%s"]}]}]}}
            """
                .formatted(name.substring(name.length() - 1));
    api.call(
        "POST",
        "/api/v1/persistentvolumes",
        """
        {"metadata": {"name": "%1$s"}, "spec": {"claimRef": {"namespace": "test", "name": "%2$s", "uid": "%1$s"},
          "capacity": %3$s, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/unused"}, "nodeAffinity": %4$s}}
        """
            .formatted(KubeApi.uid(claim), name, claim.at("/spec/resources/requests"), affinity));
  }

  private void syncDns() throws IOException {
    Map<String, String> next = new HashMap<>();
    for (JsonNode service : api.list(KubeApi.NAMESPACE + "services")) {
      next.put(KubeApi.name(service), service.at("/spec/clusterIP").asString());
    }
    next.values().removeIf("None"::equals);
    for (JsonNode slice : api.list("/apis/discovery.k8s.io/v1/namespaces/test/endpointslices")) {
      String service = slice.at("/metadata/labels/kubernetes.io~1service-name").asString();
      for (JsonNode endpoint : slice.path("endpoints")) {
        if (endpoint.has("hostname") && endpoint.at("/conditions/ready").asBoolean()) {
          next.put(
              endpoint.get("hostname").asString() + "." + service,
              endpoint.at("/addresses/0").asString());
        }
      }
    }
    for (String name : dnsRecords.keySet()) {
      if (!next.containsKey(name)) {
        pods.setDnsRecord(name + Kubernetes.DOMAIN);
      }
    }
    for (var record : next.entrySet()) {
      if (!record.getValue().equals(dnsRecords.get(record.getKey()))) {
        pods.setDnsRecord(record.getKey() + Kubernetes.DOMAIN, record.getValue());
      }
    }
    dnsRecords = next;
  }

  @Override
  public void close() {
    threads.shutdownNow();
    // Killing the containers also ends their hooks.
    byName.values().forEach(PodWorker::killPermanently);
    threads.close();
  }
}
