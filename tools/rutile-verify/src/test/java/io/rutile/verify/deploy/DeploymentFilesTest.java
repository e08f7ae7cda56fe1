package io.rutile.verify.deploy;

import static io.rutile.verify.deploy.Programs.DISTRIBUTION;
import static io.rutile.verify.deploy.Programs.PROJECT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The files that ship beside the code agree with it, and pass their own linters. */
class DeploymentFilesTest {
  private static final Path CHART = Manifests.CHART;
  private static final Path COMPOSE = PROJECT.resolve("deploy/compose.yaml");
  private static final Path LICENSES = DISTRIBUTION.resolve("licenses");

  @Test
  void everyThirdPartyJarHasANoticeAndEveryLicenceItsText() throws IOException {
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

  /** The words of every such field, whose continuation lines are indented. */
  private static List<String> noticeValues(String field) throws IOException {
    return Pattern.compile("(?m)^" + field + ": (.+(?:\\n .+)*)")
        .matcher(Files.readString(LICENSES.resolve("NOTICES.txt")))
        .results()
        .flatMap(match -> Stream.of(match.group(1).split("\\s+")))
        .toList();
  }

  @Test
  void theyNameTheImageOfThisVersion() throws IOException {
    assertThat(CHART.resolve("Chart.yaml")).content().contains("appVersion: " + Programs.version());
    assertThat(COMPOSE).content().contains("rutile:" + Programs.version());
  }

  @Test
  @Tag("night")
  void theChartPassesHelmsLinter() throws Exception {
    Programs.assumeInstalled("helm");
    String others = "tlsSecret=tls,antiAffinity=preferred,store.config=storage.api-version = 2";
    Programs.run("helm", "lint", "--strict", CHART);
    Programs.run("helm", "lint", "--strict", CHART, "--set", others);
    assertThat(Programs.run("helm", "template", "db", CHART, "--set", others))
        .contains("https://db-pd.default.svc.cluster.local:2379", "api-version = 2", "ca-path");
  }

  @Test
  @Tag("night")
  void anUpgradeChangesNoImmutableField() throws Exception {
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
    assertThat(chart.statefulSet("store").toString()).doesNotContain("NODE_NAME");
    assertThat(chart.get("ConfigMap", "db-pd").at("/data/config.toml").asString()).isEmpty();
    assertThat(chart.hook("pre-upgrade")).isPresent();
  }

  @Test
  @Tag("night")
  void theComposeFileIsValid() throws Exception {
    Programs.assumeInstalled("docker-compose");
    assertThat(Programs.run("docker-compose", "-f", COMPOSE, "config", "--quiet")).isEmpty();
  }
}
