package io.rutile.verify.deploy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * Starts and probes pods as their templates say. The pod with ordinal N runs on {@code node-N}, in
 * one of three zones.
 *
 * @param previousImage mounts that turn the image into the one tagged {@code previous}
 */
record Kubelet(Pods pods, List<String> previousImage) {
  static final long MEMORY_LIMIT = 1L << 30;

  /** Updates the files of a ConfigMap, in running pods too. */
  void project(JsonNode configMap) throws IOException {
    Path volume = pods.volume(configMap.at("/metadata/name").asString());
    for (var file : configMap.get("data").properties()) {
      Path draft = Files.writeString(volume.resolve("draft"), file.getValue().asString());
      Files.move(draft, volume.resolve(file.getKey()), StandardCopyOption.ATOMIC_MOVE);
    }
  }

  /** Volumes other than ConfigMaps and Secrets are in the volume named {@code host}. */
  Pod start(String host, int ordinal, JsonNode template) throws IOException {
    JsonNode container = template.at("/spec/containers/0");
    List<String> mounts = new ArrayList<>();
    if (container.get("image").asString().endsWith(":previous")) {
      mounts.addAll(previousImage);
    }
    for (JsonNode mount : container.path("volumeMounts")) {
      String source = host + "/" + mount.get("name").asString();
      for (JsonNode volume : template.at("/spec/volumes")) {
        if (volume.get("name").equals(mount.get("name"))) {
          source =
              volume
                  .at("/configMap/name")
                  .asString(volume.at("/secret/secretName").asString(source));
        }
      }
      String target = mount.get("mountPath").asString();
      mounts.add(
          mount.has("readOnly") ? pods.readOnly(source, target) : pods.writable(source, target));
    }
    List<String> command = new ArrayList<>();
    container
        .get("env")
        .forEach(env -> command.add(env.get("name").asString() + "=" + value(env, ordinal)));
    container.get("command").forEach(word -> command.add(word.asString()));
    return pods.start(host, MEMORY_LIMIT, mounts, command);
  }

  private static String value(JsonNode env, int ordinal) {
    return switch (env.at("/valueFrom/fieldRef/fieldPath").asString("")) {
      case "spec.nodeName" -> "node-" + ordinal;
      case "metadata.labels['topology.kubernetes.io/zone']" -> "zone-" + ordinal % 3;
      default -> env.get("value").asString();
    };
  }

  static boolean isReady(Pod pod, JsonNode template) throws IOException, InterruptedException {
    JsonNode probe = template.at("/spec/containers/0/readinessProbe");
    List<String> command =
        new ArrayList<>(List.of("timeout", probe.get("timeoutSeconds").asString()));
    if (probe.has("exec")) {
      probe.at("/exec/command").forEach(word -> command.add(word.asString()));
    } else {
      JsonNode get = probe.get("httpGet");
      command.addAll(
          List.of(
              "curl", "-fs", "http://127.0.0.1:" + get.get("port") + get.get("path").asString()));
    }
    return pod.exec(command).exitCode() == 0;
  }
}
