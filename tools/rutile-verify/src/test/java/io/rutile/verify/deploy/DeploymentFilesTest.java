package io.rutile.verify.deploy;

import static io.rutile.verify.deploy.Programs.DISTRIBUTION;
import static io.rutile.verify.deploy.Programs.PROJECT;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.cli.Main;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Checks that the deployment files agree with the code, and pass their linters. */
class DeploymentFilesTest {
  private static final Path CHART = Manifests.CHART;
  private static final Path COMPOSE = PROJECT.resolve("deploy/compose.yaml");
  private static final Path LICENSES = DISTRIBUTION.resolve("licenses");
  private static final String CONFIG = "/template/metadata/annotations/rutile~1config.toml";

  @Test
  void everyThirdPartyJarHasANoticeAndALicenceText() throws IOException {
    List<String> prefixes =
        noticeValues("Jars").stream().map(glob -> glob.replace("*", "")).toList();
    try (Stream<Path> files = Files.list(DISTRIBUTION.resolve("lib"))) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .filteredOn(name -> name.endsWith(".jar") && !name.startsWith("rutile-"))
          .isNotEmpty()
          .filteredOn(jar -> prefixes.stream().noneMatch(jar::startsWith))
          .as("jars that licenses/NOTICES.txt does not list")
          .isEmpty();
    }
    assertThat(noticeValues("License"))
        .allSatisfy(name -> assertThat(LICENSES.resolve(name + ".txt")).isNotEmptyFile());
  }

  /** The words of every field with this name. A field's continuation lines are indented. */
  private static List<String> noticeValues(String field) throws IOException {
    return Pattern.compile("(?m)^" + field + ": (.+(?:\\n .+)*)")
        .matcher(Files.readString(LICENSES.resolve("NOTICES.txt")))
        .results()
        .flatMap(match -> Stream.of(match.group(1).split("\\s+")))
        .toList();
  }

  @Test
  void chartAndComposeFileUseTheCurrentImageVersion() throws IOException {
    assertThat(CHART.resolve("Chart.yaml")).content().contains("appVersion: " + Programs.version());
    assertThat(COMPOSE).content().contains("rutile:" + Programs.version());
  }

  @Test
  @Tag("night")
  void theChartPassesHelmsLinter() throws Exception {
    Programs.assumeInstalled("helm");
    String overrides = "tlsSecret=tls,antiAffinity=preferred,store.config=storage.api-version = 2";
    Programs.run("helm", "lint", "--strict", CHART);
    Programs.run("helm", "lint", "--strict", CHART, "--set", overrides);
    assertThat(Programs.run("helm", "template", "db", CHART, "--set", overrides))
        .contains("https://db-pd.default.svc.cluster.local:2379", "api-version = 2", "ca-path");
  }

  @Test
  @Tag("night")
  void upgradeDoesNotChangeImmutableFields() throws Exception {
    Programs.assumeInstalled("helm");
    Manifests released = Manifests.render(Manifests.RELEASED_CHART, "");
    Manifests current = Manifests.render(CHART, "");
    for (String role : List.of("pd", "store")) {
      for (String field :
          List.of("serviceName", "selector", "podManagementPolicy", "volumeClaimTemplates")) {
        assertThat(current.statefulSet(role).required(field))
            .isEqualTo(released.statefulSet(role).get(field));
      }
    }
  }

  @Test
  @Tag("night")
  void theChartKeepsTheUsersLabelsAndWorksWithReusedValues() throws Exception {
    Programs.assumeInstalled("helm");
    Manifests chart =
        Manifests.render(CHART, "upgradeCheck=null,store.config=server.labels.rack = 'r1'");
    JsonNode env = chart.statefulSet("store").at("/template/spec/containers/0/env");
    assertThat(env.findValuesAsString("name")).containsExactly("PD_URL", "PEER_DOMAIN");
    assertThat(chart.statefulSet("pd").requiredAt(CONFIG).asString()).isEmpty();
    assertThat(chart.hook("pre-upgrade")).isPresent();
  }

  @Test
  void upgradeCheckFindsEveryStoreOfALargeClusterWithoutWritingAFile() throws Exception {
    Programs.assumeInstalled("bash");
    String script =
        """
        PD_URL=http://pd PEER_DOMAIN=peer; . "$0"; ulimit -f 0
        hosts_in "$(printf '"db-store-%d.peer:20160"%900s' $(seq -f '%g x' 100))" peer
        """;
    assertThat(Programs.run("bash", "-c", script, CHART.resolve("files/common.sh")).lines())
        .hasSize(100)
        .contains("db-store-100.peer");
  }

  @ParameterizedTest
  @CsvSource({"10, 3, 0, ''", "10, 2, 1, would stop db-pd-2", "600, 3, 1, PD does not answer"})
  void upgradeCheckWaitsForTheServiceToDropARemovedMember(
      int failingSeconds, int replicas, int exitCode, String reason) throws Exception {
    Programs.assumeInstalled("bash");
    String script =
        """
        PD_URL=http://pd PEER_DOMAIN=peer RELEASE=db DOMAIN=test EVENT=rollback
        REQUIRE_HEALTHY=false STORE_REPLICAS=3 PD_REPLICAS=$2 failing=$1
        curl() { ((SECONDS >= failing)) && echo '"db-pd-2.db-pd-peer.test:2379"'; }
        sleep() { SECONDS=$((SECONDS + $1)); }
        . "$0/common.sh"; . "$0/check.sh"
        """;
    Programs.Result result =
        Programs.tryRun("bash", "-c", script, CHART.resolve("files"), failingSeconds, replicas);
    assertThat(result.exitCode()).as(result.output()).isEqualTo(exitCode);
    assertThat(result.output()).contains(reason);
  }

  /** --reuse-values replaces the chart's defaults with those of the installed chart. */
  @Test
  @Tag("night")
  void reusingReleasedValuesRendersTheSameManifests(@TempDir Path directory) throws Exception {
    Programs.assumeInstalled("helm");
    Programs.run("cp", "-R", CHART, directory);
    Path reused = directory.resolve(CHART.getFileName());
    Programs.run("cp", Manifests.RELEASED_CHART.resolve("values.yaml"), reused);
    String changedDefault = "pd.resources.limits.memory=4Gi";
    assertThat(Manifests.render(reused, changedDefault)).isEqualTo(Manifests.render(CHART, ""));
    String gateway = "gateway.enabled=true";
    assertThat(Manifests.render(reused, changedDefault + "," + gateway))
        .isEqualTo(Manifests.render(CHART, gateway));
  }

  @Test
  @Tag("night")
  void gatewayServiceMatchesItsPodAndTheCommandParses() throws Exception {
    Programs.assumeInstalled("helm");
    Manifests chart =
        Manifests.render(CHART, "gateway.enabled=true,gateway.advertiseAddr=db:1,tlsSecret=tls");
    JsonNode service = chart.get("Service", "db-gateway").get("spec");
    JsonNode pod = chart.get("Deployment", "db-gateway").at("/spec/template");
    String[] arguments =
        pod.at("/spec/containers/0/command")
            .valueStream()
            .skip(1)
            .map(JsonNode::asString)
            .toArray(String[]::new);

    assertThat(pod.at("/metadata/labels")).isEqualTo(service.get("selector"));
    assertThat(arguments).contains("--addr=0.0.0.0:" + service.at("/ports/0/port"));
    assertThat(Main.commandLine().parseArgs(arguments).subcommand().matchedOptions()).hasSize(6);
  }

  @ParameterizedTest
  @Tag("night")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          db   | store.replica=5                  | replica
          db   | tls.enabled=true                 | tls
          db   | store.config.log.level=warn      | string
          db   | store.config=[log                | store.config is not valid TOML
          db   | pd.storage=10GB                  | storage
          db   | pd.podLabels.rutile/revision=a   | pd.podLabels cannot set
          db   | serviceAccount.annotations.a=b   | needs serviceAccount.create
          db   | gateway.enable=true              | enable
          1db  | pd.replicas=3                    | must begin with a letter
          a-release-name-of-forty-seven-characters-in-all | pd.replicas=3 | at most 46
          """)
  void chartRejectsInvalidValues(String release, String value, String reason) throws Exception {
    Programs.assumeInstalled("helm");
    Programs.Result helm = Programs.tryRun("helm", "template", release, CHART, "--set", value);
    assertThat(helm.exitCode()).isOne();
    assertThat(helm.output()).contains(reason);
  }

  @Test
  @Tag("night")
  void disruptionBudgetsDistinguishPodRevisionsButIgnoreScaling() throws Exception {
    Programs.assumeInstalled("helm");
    String installed = revision("");
    assertThat(revision("store.replicas=5,pd.config=log.level = 'warn'")).isEqualTo(installed);
    assertThat(revision("store.config=log.level = 'warn'")).isNotEqualTo(installed);
    assertThat(revision("image.tag=next")).isNotEqualTo(installed);
  }

  private static String revision(String values) throws Exception {
    Manifests chart = Manifests.render(CHART, values);
    JsonNode revision = chart.statefulSet("store").at("/template/metadata/labels/rutile~1revision");
    Map.of("db-store", "In", "db-store-outdated", "NotIn")
        .forEach((budget, operator) -> {
          JsonNode match =
              chart.get("PodDisruptionBudget", budget).at("/spec/selector/matchExpressions/0");
          assertThat(match.get("operator").asString()).isEqualTo(operator);
          assertThat(match.get("values")).containsExactly(revision);
        });
    return revision.asString();
  }

  @Test
  @Tag("night")
  void theCommonValuesReachThePodsAndTheService() throws Exception {
    Programs.assumeInstalled("helm");
    Manifests chart =
        Manifests.render(
            CHART,
            "serviceAccount.create=true,serviceAccount.annotations.role=r,priorityClassName=high,"
                + "zoneSpread=required,pd.service.type=NodePort,store.podLabels.team=t,"
                + "store.podAnnotations.note=n,store.extraVolumes[0].name=backup,"
                + "store.extraVolumeMounts[0].name=backup,store.env[0].name=ZONE,store.env[0].value=z");
    JsonNode pod = chart.statefulSet("store").get("template");
    Map.of(
            "/metadata/labels/team", "t",
            "/metadata/annotations/note", "n",
            "/spec/serviceAccountName", "db",
            "/spec/priorityClassName", "high",
            "/spec/topologySpreadConstraints/0/whenUnsatisfiable", "DoNotSchedule",
            "/spec/volumes/2/name", "backup",
            "/spec/containers/0/volumeMounts/3/name", "backup")
        .forEach((field, value) -> assertThat(pod.at(field).asString()).as(field).isEqualTo(value));
    assertThat(pod.at("/spec/containers/0/env").findValuesAsString("name"))
        .containsOnlyOnce("ZONE");
    assertThat(chart.get("Service", "db-pd").at("/spec/type").asString()).isEqualTo("NodePort");
    assertThat(chart.get("ServiceAccount", "db").at("/metadata/annotations/role").asString())
        .isEqualTo("r");
  }

  @Test
  @Tag("night")
  void theComposeFileIsValid() throws Exception {
    Programs.assumeInstalled("docker-compose");
    assertThat(Programs.run("docker-compose", "-f", COMPOSE, "config", "--quiet")).isEmpty();
  }
}
