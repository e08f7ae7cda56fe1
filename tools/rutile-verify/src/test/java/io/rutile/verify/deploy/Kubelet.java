package io.rutile.verify.deploy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * Starts and probes pods as their templates say. The pod with ordinal N runs on {@code node-N}, in
 * one of three zones. Owned by: the test's thread.
 */
final class Kubelet {
  static final long MEMORY_LIMIT = 1L << 30;

  private final Pods pods;
  private final List<String> previousImage;
  private final Map<String, JsonNode> configMaps = new HashMap<>();

  /** The ConfigMap source of each projected volume that has one. */
  private final Map<Path, JsonNode> projections = new HashMap<>();

  /**
   * @param previousImage mounts that turn the image into the one tagged {@code previous}
   */
  Kubelet(Pods pods, List<String> previousImage) {
    this.pods = pods;
    this.previousImage = previousImage;
  }

  Pods pods() {
    return pods;
  }

  /** Updates the files of a ConfigMap, in running pods too. */
  void project(JsonNode configMap) throws IOException {
    String name = configMap.at("/metadata/name").asString();
    configMaps.put(name, configMap.get("data"));
    for (var file : configMap.get("data").properties()) {
      write(pods.volume(name), file.getKey(), file.getValue());
    }
    refreshProjections();
  }

  private void refreshProjections() throws IOException {
    for (var projection : projections.entrySet()) {
      JsonNode data = configMaps.get(projection.getValue().get("name").asString());
      for (JsonNode item : projection.getValue().get("items")) {
        write(
            projection.getKey(), item.get("path").asString(), data.get(item.get("key").asString()));
      }
    }
  }

  private static void write(Path volume, String name, JsonNode text) throws IOException {
    Path draft =
        Files.writeString(Files.createDirectories(volume).resolve("draft"), text.asString());
    Files.move(draft, volume.resolve(name), StandardCopyOption.ATOMIC_MOVE);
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
          for (JsonNode projected : volume.at("/projected/sources")) {
            fill(pods.volume(source), projected, template);
          }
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
    return pods.start(host, MEMORY_LIMIT, mounts, command(container, "/command", ordinal));
  }

  private void fill(Path volume, JsonNode source, JsonNode template) throws IOException {
    for (JsonNode item : source.at("/downwardAPI/items")) {
      String annotation = item.at("/fieldRef/fieldPath").asString().split("'", -1)[1];
      write(
          volume,
          item.get("path").asString(),
          template.at("/metadata/annotations").get(annotation));
    }
    if (source.has("configMap")) {
      projections.put(volume, source.get("configMap"));
      refreshProjections();
    }
  }

  /** The container's variables, followed by the words at {@code pointer}. */
  static List<String> command(JsonNode container, String pointer, int ordinal) {
    List<String> command = new ArrayList<>();
    container
        .get("env")
        .forEach(env -> command.add(env.get("name").asString() + "=" + value(env, ordinal)));
    container.requiredAt(pointer).forEach(word -> command.add(word.asString()));
    return command;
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
