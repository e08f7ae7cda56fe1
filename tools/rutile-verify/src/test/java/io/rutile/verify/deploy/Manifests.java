package io.rutile.verify.deploy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The objects that Helm renders for the release {@code db}. */
record Manifests(List<JsonNode> objects) {
  static final Path CHART = Programs.PROJECT.resolve("deploy/helm/rutile");
  static final Path RELEASED_CHART = Path.of("src/test/resources/released/chart");

  /** Renders a chart. {@code values} uses the syntax of {@code --set}. */
  static Manifests render(Path chart, String values) throws IOException, InterruptedException {
    List<JsonNode> objects = new ArrayList<>();
    String yaml = Programs.run("helm", "template", "db", chart, "-n", "test", "--set", values);
    new Yaml()
        .loadAll(yaml)
        .forEach(object -> objects.add(JsonMapper.shared().valueToTree(object)));
    return new Manifests(objects);
  }

  JsonNode get(String kind, String name) {
    return objects.stream()
        .filter(object -> object.path("kind").asString("").equals(kind))
        .filter(object -> object.at("/metadata/name").asString().equals(name))
        .findAny()
        .orElseThrow();
  }

  /** The spec of the StatefulSet for {@code pd} or {@code store}. */
  JsonNode statefulSet(String role) {
    return get("StatefulSet", "db-" + role).get("spec");
  }

  /** The pod template of the Job for an event such as {@code pre-upgrade}. */
  Optional<JsonNode> hook(String event) {
    return objects.stream()
        .filter(
            object -> object.at("/metadata/annotations/helm.sh~1hook").asString("").equals(event))
        .map(job -> job.at("/spec/template"))
        .findAny();
  }
}
