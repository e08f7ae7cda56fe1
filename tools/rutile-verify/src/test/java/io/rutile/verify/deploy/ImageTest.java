package io.rutile.verify.deploy;

import static io.rutile.verify.deploy.Pods.MEMORY_LIMIT;
import static io.rutile.verify.deploy.Programs.PROJECT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests the image with the start sequences of TiDB Operator and Compose, and with the Helm chart on
 * {@link Kubernetes}.
 */
@Tag("night")
class ImageTest {
  private static final Duration GRACE = Duration.ofSeconds(75);
  private static final String PD_API = "http://127.0.0.1:2379/pd/api/";

  @TempDir static Path unpacked;
  private static Image image;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private Pods pods;

  @BeforeAll
  static void unpackImage() throws Exception {
    image = Image.unpack(unpacked);
  }

  @BeforeEach
  void createNetwork() throws IOException {
    pods = new Pods(image, directory);
  }

  @AfterEach
  void killPods() {
    pods.close();
  }

  @Test
  void theVolumeBelongsToTheUserAndDebiansPackagesKeepTheirLicences() throws IOException {
    Path root = image.root();
    assertThat(image.config().get("User").asString()).isEqualTo("1000:1000");
    assertThat(Files.getAttribute(root.resolve("var/lib/rutile"), "unix:uid")).isEqualTo(1000);
    assertThat(Files.readAllLines(root.resolve("var/lib/dpkg/status")))
        .filteredOn(line -> line.startsWith("Package: "))
        .map(line -> line.substring("Package: ".length()))
        .contains("libc6", "bash")
        .allSatisfy(name ->
            assertThat(root.resolve("usr/share/doc/" + name + "/copyright")).isRegularFile());
  }

  @Test
  void operatorV1StartsAClusterAndRestartsItWithoutDiscovery() throws Exception {
    Files.writeString(
        pods.volume("podinfo").resolve("annotations"), "a.io/b=\"c\"\nrunmode=\"normal\"\n");
    Files.writeString(pods.volume("config").resolve("pd.toml"), "");
    Files.writeString(pods.volume("config").resolve("tikv.toml"), "storage.reserve-space = 0\n");
    Process discovery = pods.serve("discovery", "db-discovery.test.svc", 10261);
    setDiscoveryResponse(
        "db-pd-0", "--initial-cluster=db-pd-0=http://db-pd-0.db-pd-peer.test.svc:2380");
    setDiscoveryResponse("db-pd-1", "--join=http://db-pd-0.db-pd-peer.test.svc:2379");
    Pod first = operatorPod("pd", 0);
    first.curl(PD_API + "v2/ready");
    pods.setDnsRecord("db-pd", first.address());
    Pod second = operatorPod("pd", 1);
    // The Operator creates no store until this succeeds.
    long cluster = first.json(PD_API + "v1/cluster").get("id").asLong();
    Pod store = operatorPod("tikv", 0);
    second.curl(PD_API + "v2/ready");
    store.curl("http://127.0.0.1:20180/ready");

    assertThat(store.status("Uid")).isEqualTo(1000);
    assertThat(store.exec(List.of("touch", "/tmp/x")).output()).contains("Read-only file system");
    assertThat(store.status("VmHWM") << 10).isLessThan(MEMORY_LIMIT);
    assertThat(store.log())
        .content()
        .contains("memory_bytes=" + MEMORY_LIMIT)
        .doesNotContain("not found", "Exception");
    assertThat(store.curl("http://127.0.0.1:20180/debug/pprof/cmdline"))
        .contains("-XX:MaxRAMPercentage=25");
    assertThat(store.awaitSuccess(List.of("/pd-ctl", "-u", "http://db-pd:2379", "store")))
        .contains("\"git_hash\": \"rutile-" + Programs.version() + "\"");
    assertThat(store.awaitSuccess(List.of("/tikv-ctl", "--host", "127.0.0.1:20160", "store")))
        .contains("store id");

    discovery.destroy();
    assertThat(second.stop(GRACE)).isZero();
    assertThat(first.stop(GRACE)).isZero();
    first = operatorPod("pd", 0);
    operatorPod("pd", 1);
    pods.setDnsRecord("db-pd", first.address());
    assertThat(first.json(PD_API + "v1/cluster").get("id").asLong()).isEqualTo(cluster);
    awaitHealthyMembers(first, PD_API, 2);
    assertThat(store.stop(GRACE)).isZero();
    operatorPod("tikv", 0).curl("http://127.0.0.1:20180/ready");
  }

  /** Sets the discovery service's response for a new PD pod. */
  private void setDiscoveryResponse(String pod, String flag) throws IOException {
    byte[] address = (pod + ".db-pd-peer.test.svc:2380\n").getBytes(UTF_8);
    Path page = pods.volume("discovery/new").resolve(Base64.getEncoder().encodeToString(address));
    Files.writeString(page, flag);
  }

  private Pod operatorPod(String component, int ordinal) throws IOException {
    String name = "db-" + component + "-" + ordinal;
    return pods.start(
        name + ".db-" + component + "-peer.test.svc",
        MEMORY_LIMIT,
        List.of(
            pods.writable(name, "/var/lib/" + component),
            pods.readOnly("config", "/etc/" + component),
            pods.readOnly("podinfo", "/etc/podinfo"),
            pods.readOnly("scripts", "/usr/local/bin")),
        List.of("/bin/sh", "/usr/local/bin/operator-" + component + ".sh"));
  }

  /**
   * Operator v2 has no start script: all settings are in the config file, and the servers listen on
   * IPv6.
   */
  @Test
  void operatorV2StartsAClusterFromConfigurationFiles() throws Exception {
    assumeTrue(Files.exists(Path.of("/proc/net/if_inet6")), "the kernel has no IPv6");
    Pod pd =
        configuredPod(
            "pd",
            """
            name = "pd"
            data-dir = "/var/lib/pd"
            client-urls = "http://[::]:2379"
            peer-urls = "http://[::]:2380"
            advertise-client-urls = "http://pd.test:2379"
            advertise-peer-urls = "http://pd.test:2380"
            initial-cluster = "pd=http://pd.test:2380"
            initial-cluster-state = "new"
            initial-cluster-token = "db"
            """);
    Pod store =
        configuredPod(
            "tikv",
            """
            server.addr = "[::]:20160"
            server.advertise-addr = "tikv.test:20160"
            server.status-addr = "[::]:20180"
            server.advertise-status-addr = "tikv.test:20180"
            storage.data-dir = "/var/lib/tikv"
            storage.reserve-space = 0
            pd.endpoints = ["http://pd.test:2379"]
            """);
    pd.curl(PD_API + "v2/readyz");
    store.curl("http://127.0.0.1:20180/ready");
    assertThat(pd.json(PD_API + "v1/stores").at("/stores/0/store/address").asString())
        .isEqualTo("tikv.test:20160");
  }

  private Pod configuredPod(String component, String config) throws IOException {
    Files.writeString(pods.volume(component + "-config").resolve("config.toml"), config);
    return pods.start(
        component + ".test",
        MEMORY_LIMIT,
        List.of(
            pods.writable(component, "/var/lib/" + component),
            pods.readOnly(component + "-config", "/etc/" + component)),
        List.of("/" + component + "-server", "--config", "/etc/" + component + "/config.toml"));
  }

  @Test
  @Tag("chart")
  void theChartSurvivesADrainedNodeInRolloutsLostVolumesAndScalingUnderLoad() throws Exception {
    try (var kubernetes = new Kubernetes(pods, ChartLifecycle.images(pods))) {
      var release = new ChartLifecycle(kubernetes);
      release.upgradeWhileANodeIsDrained();
      release.restartWhileTheNodeIsDrained();
      release.uncordonTheNodeWithoutItsVolumes();
      release.scaleOutAndIn();
    }
  }

  @Test
  @Tag("chart")
  void theChartCreatesOneClusterOverTlsAndNeverASecond() throws Exception {
    String api =
        "--cacert /etc/rutile-tls/ca.crt --cert /etc/rutile-tls/tls.crt"
            + " --key /etc/rutile-tls/tls.key https://127.0.0.1:2379/pd/api/";
    try (var kubernetes = new Kubernetes(pods, Map.of())) {
      kubernetes.kubectl("create secret generic tls --from-file", createCertificate());
      String values =
          ChartLifecycle.NO_RESERVED_SPACE + ",tlsSecret=tls,pd.replicas=2,store.replicas=2";
      kubernetes.helm("install db", Manifests.CHART, "--set", values);
      kubernetes.awaitRollouts();
      Pod pd = kubernetes.pod("db-pd-1").container();
      awaitHealthyMembers(pd, api, 2);
      JsonNode clusterId = pd.json(api + "v1/cluster").get("id");
      assertThat(strings(pd.json(api + "v1/config/rule/pd/default").get("location_labels")))
          .containsExactly("zone", "host");
      assertThat(kubernetes.pod("db-store-0").log()).doesNotContain("UnknownHostException");
      assertThat(kubernetes.pod("db-store-0").runStopHook(Duration.ofMinutes(1)))
          .isEqualTo(new Programs.Result(0, ""));
      kubernetes.helm("rollback db 1");

      kubernetes.loseVolumes("db-pd-0", "db-pd-1");
      kubernetes.awaitLog("db-pd-0", "already belongs to one");
      kubernetes.pod("db-pd-0").container().awaitSuccess(List.of("touch", "/tmp/rebuild"));
      kubernetes.awaitRollouts();
      Pod rebuilt = kubernetes.pod("db-pd-1").container();
      assertThat(rebuilt.json(api + "v1/cluster").get("id")).isEqualTo(clusterId);
      kubernetes.await(
          "the region reports",
          () -> rebuilt.json(api + "v1/regions").at("/regions/0/leader").has("store_id"));
    }
  }

  /** Returns the directory of a self-signed certificate, which is its own CA. */
  private Path createCertificate() throws Exception {
    String script =
        """
        cd "$0" && openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=db -keyout tls.key \
          -out tls.crt -addext "subjectAltName=IP:127.0.0.1,$1" && cp tls.crt ca.crt
        """;
    String names =
        "DNS:db-pd@,DNS:*.db-pd-peer@,DNS:*.db-store-peer@".replace("@", Kubernetes.DOMAIN);
    Programs.run("sh", "-ec", script, pods.volume("tls"), names);
    return pods.volume("tls");
  }

  @Test
  void theComposeFilesServicesBecomeHealthy() throws Exception {
    Programs.assumeInstalled("docker-compose");
    Path file = PROJECT.resolve("deploy/compose.yaml");
    JsonNode services =
        JsonMapper.shared()
            .readTree(Programs.run("docker-compose", "-f", file, "config", "--format", "json"))
            .get("services");
    Map<String, Pod> started = new LinkedHashMap<>();
    for (String name : services.propertyNames()) {
      JsonNode service = services.get(name);
      String volume = pods.writable(name, service.at("/volumes/0/target").asString());
      List<String> command = new ArrayList<>(strings(service.get("entrypoint")).toList());
      command.addAll(strings(service.get("command")).toList());
      started.put(
          name, pods.start(name, service.get("mem_limit").asLong(), List.of(volume), command));
    }
    started.forEach((name, pod) ->
        pod.awaitSuccess(strings(services.get(name).at("/healthcheck/test")).skip(1).toList()));
    awaitHealthyMembers(started.get("pd0"), PD_API, 3);
    assertThat(started.get("pd0").json(PD_API + "v1/stores").get("count").asInt()).isEqualTo(3);
  }

  private static Stream<String> strings(JsonNode array) {
    return array.valueStream().map(JsonNode::asString);
  }

  private static void awaitHealthyMembers(Pod pd, String api, int count) {
    await()
        .atMost(Duration.ofSeconds(90))
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() ->
            assertThat(pd.json(api + "v1/health").findValuesAsString("health"))
                .hasSize(count)
                .containsOnly("true"));
  }
}
