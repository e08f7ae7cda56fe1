package io.rutile.verify.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** Prepares the directories that a pod mounts. They are not updated while its container runs. */
record PodVolumes(Pods pods, KubeApi api, JsonNode pod) {
  /** Returns a container's mounts, in the format that {@link Pods} expects. */
  List<String> mounts(JsonNode container) throws IOException {
    List<String> mounts = new ArrayList<>();
    for (JsonNode mount : container.path("volumeMounts")) {
      JsonNode volume =
          pod.at("/spec/volumes")
              .valueStream()
              .filter(candidate -> candidate.get("name").equals(mount.get("name")))
              .findAny()
              .orElseThrow();
      String target = mount.get("mountPath").asString();
      String name = "volumes/" + KubeApi.uid(pod) + "/" + volume.get("name").asString();
      if (volume.has("persistentVolumeClaim")) {
        mounts.add(
            "rw:" + claim(volume.at("/persistentVolumeClaim/claimName").asString()) + ":" + target);
      } else if (volume.has("emptyDir")) {
        mounts.add(pods.writable(name, target));
      } else {
        for (var file : files(volume).entrySet()) {
          Files.writeString(pods.volume(name).resolve(file.getKey()), file.getValue());
        }
        mounts.add(pods.readOnly(name, target));
      }
    }
    return mounts;
  }

  /**
   * Returns a claim's volume. Like a new file system, it belongs to root, unless the pod has an
   * {@code fsGroup}.
   */
  private Path claim(String name) throws IOException {
    Path volume =
        pods.volume(
            "volumes/"
                + KubeApi.uid(api.get(KubeApi.NAMESPACE + "persistentvolumeclaims/" + name)));
    Files.setAttribute(volume, "unix:gid", pod.at("/spec/securityContext/fsGroup").asInt(0));
    return Files.setPosixFilePermissions(volume, PosixFilePermissions.fromString("rwxrwxr-x"));
  }

  private Map<String, String> files(JsonNode source) throws IOException {
    Map<String, String> files = new HashMap<>();
    for (JsonNode projected : source.at("/projected/sources")) {
      files.putAll(files(projected));
    }
    for (JsonNode item : source.at("/downwardAPI/items")) {
      files.put(item.get("path").asString(), field(pod, item));
    }
    if (source.has("configMap")) {
      JsonNode data = data("configmaps/" + source.at("/configMap/name").asString());
      JsonNode items = source.at("/configMap/items");
      items.forEach(item ->
          files.put(item.get("path").asString(), data.get(item.get("key").asString()).asString()));
      if (items.isEmpty()) {
        data.forEachEntry((key, text) -> files.put(key, text.asString()));
      }
    } else if (source.has("secret")) {
      data("secrets/" + source.at("/secret/secretName").asString())
          .forEachEntry((key, text) -> files.put(key, new String(text.binaryValue(), UTF_8)));
    } else if (source.has("serviceAccountToken")) {
      String account =
          KubeApi.NAMESPACE + "serviceaccounts/" + pod.at("/spec/serviceAccountName").asString();
      files.put("token", api.call("POST", account + "/token", "{}").at("/status/token").asString());
    }
    return files;
  }

  private JsonNode data(String object) throws IOException {
    return api.get(KubeApi.NAMESPACE + object).required("data");
  }

  /** The value that the downward API gives for the {@code fieldRef} in {@code reference}. */
  static String field(JsonNode pod, JsonNode reference) {
    String[] pathAndKey =
        reference.requiredAt("/fieldRef/fieldPath").asString().split("\\['|']", -1);
    JsonNode value = pod.at("/" + pathAndKey[0].replace('.', '/'));
    if (pathAndKey.length > 1) {
      return value.path(pathAndKey[1]).asString("");
    }
    return value.isObject()
        ? value
            .propertyStream()
            .map(entry -> entry.getKey() + "=" + entry.getValue())
            .collect(Collectors.joining("\n"))
        : value.asString("");
  }
}
