package io.rutile.verify.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rutile.base.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/**
 * Unpacks the TiUP archive and starts it the way {@code tiup cluster} does. It contains the same
 * directory as the plain archive.
 */
@Tag("night")
class ArchiveTest {
  @TempDir static Path deploy;
  private static Path home;

  private final List<Process> servers = new ArrayList<>();

  @BeforeAll
  static void unpack() throws Exception {
    assumeTrue(System.getProperty("os.name").equals("Linux"), "the packages are for Linux");
    Programs.assumeInstalled("curl");
    Path bin = Files.createDirectory(deploy.resolve("bin"));
    Programs.run("tar", "--no-same-owner", "-zxf", Programs.makePackage("tiup", deploy), "-C", bin);
    home = bin.resolve("tikv-server").toRealPath().getParent().getParent();
  }

  @AfterEach
  void killServers() {
    servers.forEach(server -> server.destroyForcibly().onExit().join());
  }

  @Test
  void containsToolsDocsAndOneBuildOfEachNativeLibrary() throws Exception {
    for (String program : List.of("tikv-server", "pd-server", "tikv-ctl", "pd-ctl")) {
      assertThat(Programs.run(home.resolve("bin").resolve(program), "--version"))
          .startsWith("Rutile " + Programs.version() + " (compatible with TiKV 8.5.0)");
    }
    assertThat(
            List.of("README.md", "docs/deploying.md", "metrics/rutile.json", "deploy/compose.yaml"))
        .allSatisfy(file -> assertThat(home.resolve(file)).isRegularFile());
    assertThat(home.resolve("licenses/NOTICES.txt")).isRegularFile();
    assertThat(home.resolve("runtime/legal/java.base/LICENSE")).isRegularFile();
    assertThat(nativeLibraries())
        .map(name -> name.replaceAll(".*/lib|^lib|(?<=[a-z])[-_.][^/]*$", ""))
        .containsExactlyInAnyOrder(
            "agrona", "asyncProfiler", "jlinenative", "netty", "rocksdbjni", "zstd");
  }

  private static List<String> nativeLibraries() throws IOException {
    List<String> names = new ArrayList<>();
    try (Stream<Path> jars = Files.list(home.resolve("lib"))) {
      for (Path jar : jars.toList()) {
        try (ZipFile zip = new ZipFile(jar.toFile())) {
          zip.stream().map(ZipEntry::getName).forEach(names::add);
        }
      }
    }
    return names.stream().filter(name -> name.matches(".*\\.(so|dll|dylib|jnilib)")).toList();
  }

  @Test
  void tiupChecksStartsAndRestartsACluster() throws Exception {
    Path conf = Files.createDirectory(deploy.resolve("conf"));
    Files.writeString(conf.resolve("pd.toml"), "[replication]\nlocation-labels = [\"host\"]\n");
    Files.writeString(
        conf.resolve("tikv.toml"), "[server.labels]\nhost = \"a\"\n[storage]\nreserve-space = 0\n");
    assertThat(shell("bin/tikv-server --help")).contains("config-check");
    assertThat(shell("bin/pd-server --help")).contains("config-check");
    shell("bin/pd-server --config-check --config=conf/pd.toml");
    shell(
        "bin/tikv-server --config-check --config=conf/tikv.toml --pd \"\" --data-dir \"data/kv\"");

    List<String> addresses =
        Stream.generate(() -> "127.0.0.1:" + FreePorts.next()).limit(4).toList();
    String api = "http://" + addresses.getFirst() + "/pd/api/";
    String status = "http://" + addresses.getLast();
    String runStore =
        """
        bin/tikv-server --addr "$3" --advertise-addr "$3" --status-addr "$4" \
          --advertise-status-addr "$4" --pd "$1" --data-dir data/kv --config conf/tikv.toml \
          --log-file log/tikv.log\
        """;
    start(
        """
        bin/pd-server --name=pd-a --client-urls="http://$1" --advertise-client-urls="http://$1" \
          --peer-urls="http://$2" --advertise-peer-urls="http://$2" --data-dir=data/pd \
          --initial-cluster="pd-a=http://$2" --config=conf/pd.toml --log-file=log/pd.log\
        """,
        addresses);
    Process store = start(runStore, addresses);
    awaitPage(status + "/ready");
    awaitPage(api + "v2/ready");
    assertThat(awaitPage(status + "/metrics"))
        .contains("tikv_raftstore_region_count{type=\"leader\"}");

    // A rolling restart evicts the store's leaders, and removes the scheduler afterwards.
    String id =
        JsonMapper.shared()
            .readTree(awaitPage(api + "v1/stores"))
            .at("/stores/0/store/id")
            .asString();
    String evict = "{\"name\": \"evict-leader-scheduler\", \"store_id\": " + id + "}";
    String limit = "{\"set\": {\"leader-schedule-limit\": 36}}";
    Programs.run("curl", "-fsS", "-d", limit, api + "v1/config/replication-mode");
    Programs.run("curl", "-fsS", "-d", evict, api + "v1/schedulers");
    Programs.stop(store);
    start(runStore, addresses);
    awaitPage(status + "/ready");
    Programs.run("curl", "-fsS", "-XDELETE", api + "v1/schedulers/evict-leader-scheduler-" + id);
    assertThat(shell("bin/pd-ctl -u " + addresses.getFirst() + " store")).contains("\"Up\"");
    assertThat(deploy.resolve("log/tikv.log")).content().contains("starting Rutile store");
  }

  private static String shell(String command) throws Exception {
    return Programs.run("sh", "-c", "cd \"$0\" && " + command, deploy);
  }

  private Process start(String command, List<String> arguments) throws IOException {
    String script = "cd \"$0\" && exec env " + Programs.QUICK_START + " " + command;
    Process server =
        Programs.start(
            deploy.resolve("stderr-" + servers.size() + ".log"),
            Stream.concat(Stream.of("sh", "-c", script, deploy), arguments.stream()).toArray());
    servers.add(server);
    return server;
  }

  private static String awaitPage(String url) {
    return await(url)
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(300))
        .until(() -> Programs.tryRun("curl", "-fsS", url), result -> result.exitCode() == 0)
        .output();
  }
}
