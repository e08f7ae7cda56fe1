package io.rutile.cli.pdctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.rutile.base.release.Build;
import io.rutile.base.testing.Seeds;
import io.rutile.cli.CommandRun;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.BootstrapRequest;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.PutStoreRequest;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.ResponseHeader;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jline.terminal.Terminal;
import org.jline.terminal.impl.DumbTerminal;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Runs pd-ctl against an in-process PD member, from the command line and the shell. */
class PdCtlTest {
  private static final Store STORE =
      Store.newBuilder()
          .setId(1)
          .setAddress("127.0.0.1:20160")
          .setVersion("8.5.0")
          .setGitHash(Build.GIT_HASH)
          .build();

  @TempDir static Path directory;
  private static PdServer pd;

  @BeforeAll
  static void start() {
    pd = PdServer.start(PdServerConfig.single("pd", directory.resolve("pd"), "127.0.0.1", 0));
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      PDGrpc.newBlockingStub(channels.channel(pd.clientUrl()))
          .bootstrap(
              BootstrapRequest.newBuilder()
                  .setHeader(RequestHeader.newBuilder().setClusterId(pd.clusterId()))
                  .setStore(STORE)
                  .setRegion(
                      Region.newBuilder()
                          .setId(2)
                          .setRegionEpoch(RegionEpoch.newBuilder().setConfVer(1).setVersion(1))
                          .addPeers(Peer.newBuilder().setId(3).setStoreId(1)))
                  .build());
    }
  }

  @AfterAll
  static void stop() {
    pd.close();
  }

  private static String run(String line) {
    try (PdHttp http = new PdHttp(pd.clientUrl(), null)) {
      return SubcommandTable.all().run(http, List.of(line.split(" ")));
    }
  }

  private static JsonNode json(String line) {
    return JsonMapper.shared().readTree(run(line));
  }

  /** Repeats the store's first registration, as a running store does after PD is rebuilt. */
  private static void registerAgain() {
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      PutStoreRequest request =
          PutStoreRequest.newBuilder()
              .setHeader(RequestHeader.newBuilder().setClusterId(pd.clusterId()))
              .setStore(STORE)
              .build();
      ResponseHeader header =
          PDGrpc.newBlockingStub(channels.channel(pd.clientUrl())).putStore(request).getHeader();
      assertThat(header.getError().getMessage()).isEmpty();
    }
  }

  @Test
  void pdAndItsStoresReportTheClusterVersionThatIsSet() {
    for (String version : List.of("7.5.3", "9.0.0", "8.5.0")) {
      run("config set cluster-version v" + version);
      registerAgain();
      assertThat(json("config show cluster-version").asString()).isEqualTo(version);
      assertThat(json("store 1").at("/store/version").asString()).isEqualTo(version);
      assertThat(json("member").at("/members/0/binary_version").asString())
          .isEqualTo("v" + version);
    }
  }

  @Test
  void parsesHumanReadableDurationsAndTimes() {
    assertThat(Arguments.seconds("1h30m")).isEqualTo(Arguments.seconds("5400")).isEqualTo(5400);
    assertThat(Arguments.epochMillis("1970-01-01T01:01+01:00")).isEqualTo(60_000);
    assertThatThrownBy(() -> run("scheduler pause all soon"))
        .hasMessageContaining("not a duration");
    assertThatThrownBy(() -> run("unsafe remove-failed-stores 9 --timeout=soon"))
        .hasMessageContaining("not a duration");
    assertThatThrownBy(() -> run("hot history 0 today")).hasMessageContaining("not a time");
  }

  @Test
  void pdRejectsARuleWithAMisspeltField() {
    try (PdHttp http = new PdHttp(pd.clientUrl(), null)) {
      Map<String, Object> rule = Map.of("group_id", "g", "id", "r", "location_label", "zone");
      assertThatThrownBy(() -> http.post("/pd/api/v1/config/rule", rule))
          .hasMessageContainingAll("[400]", "line 1", "did you mean", "location_labels");
    }
  }

  @Test
  void showsTheClusterAsJson() {
    assertThat(json("member").get("leader").get("name").asString()).isEqualTo("pd");
    assertThat(json("health").get(0).get("health").asBoolean()).isTrue();
    assertThat(json("store 1").get("store").get("address").asString()).isEqualTo("127.0.0.1:20160");
    assertThat(json("stores --state=Up").get("count").asInt()).isEqualTo(1);
    assertThat(json("region 2").get("id").asInt()).isEqualTo(2);
    assertThat(json("region key --format=raw any").get("id").asInt()).isEqualTo(2);
    assertThat(json("region store 1").get("count").asInt()).isEqualTo(1);
    assertThat(json("hot write").has("as_leader")).isTrue();
    assertThat(json("hot buckets").isEmpty()).isTrue();
    assertThat(json("hot buckets 2 3").isEmpty()).isTrue();
    assertThat(json("hot history 0 9999999999999 store_id 1").has("history_hot_region")).isTrue();
    assertThat(json("store addr 127.0.0.1:20160").get("store").get("id").asInt()).isEqualTo(1);
    // The store sends no heartbeats, so it becomes disconnected after a few seconds.
    assertThat(json("store check disconnected").get("count").asInt())
        .isEqualTo(1 - json("store check up").get("count").asInt());
    assertThat(json("region scan").get("count").asInt()).isEqualTo(1);
    assertThat(json("region keyspace id 0").has("count")).isTrue();
    assertThat(json("config show server").get("dashboard-address").asString()).isEqualTo("none");
    assertThat(json("keyspace show name DEFAULT").get("id").asInt()).isZero();
    assertThat(json("service-gc-safepoint").has("gc_safe_point")).isTrue();
    assertThat(run("tso 452177138499584001")).contains("logic:   1");
    assertThat(run("ping")).isEqualTo("pong");
  }

  @Test
  void changesConfigStoresAndSchedulers() {
    assertThat(run("config set leader-schedule-limit 7")).startsWith("Success!");
    assertThat(json("config show").get("schedule").get("leader-schedule-limit").asInt())
        .isEqualTo(7);
    String controller = "resource-manager config controller ";
    assertThat(run(controller + "set ltb-max-wait-duration 1m")).startsWith("Success!");
    assertThat(run(controller + "set read-base-cost 0.5")).startsWith("Success!");
    JsonNode controllerConfig = json(controller + "show");
    assertThat(controllerConfig.get("ltb-max-wait-duration").asString()).isEqualTo("1m0s");
    assertThat(controllerConfig.get("request-unit").get("read-base-cost").asDouble())
        .isEqualTo(0.5);
    assertThat(run("store weight 1 2 3")).startsWith("Success!");
    assertThat(json("store 1").get("status").get("leader_weight").asDouble()).isEqualTo(2);
    assertThat(run("store label 1 zone a")).startsWith("Success!");
    assertThat(run("store label 1 rack=r1 host=h1")).startsWith("Success!");
    assertThat(json("label store rack r1").get("count").asInt()).isEqualTo(1);
    assertThat(json("label store zone a").get("count").asInt()).isEqualTo(1);
    assertThat(run("store limit all 20")).startsWith("Success!");
    assertThat(json("store limit").get("1").get("add-peer").asDouble()).isEqualTo(20);
    assertThat(run("store limit all auto")).startsWith("Success!");
    assertThat(json("store limit").get("1").get("add-peer").asDouble()).isNotEqualTo(20);
    assertThat(json("store progress").isArray()).isTrue();
    assertThat(run("scheduler add grant-leader-scheduler 1")).startsWith("Success!");
    assertThat(run("scheduler show")).contains("grant-leader-scheduler");
    assertThat(run("scheduler pause all 5")).startsWith("Success!");
    assertThat(run("scheduler resume all")).startsWith("Success!");
    assertThat(run("scheduler remove grant-leader-scheduler-1")).startsWith("Success!");
    assertThat(json("operator show").size()).isZero();
    assertThat(run("config set replication-mode dr-auto-sync label-key dc")).startsWith("Success!");
    assertThat(json("config show replication-mode").get("dr-auto-sync").get("label-key").asString())
        .isEqualTo("dc");
    assertThat(run("log info")).startsWith("Success!");
  }

  @Test
  void schedulerConfigUsesPdsArgumentOrder() {
    String balance = "scheduler config balance-leader-scheduler";
    assertThat(run(balance + " set batch 6")).startsWith("Success!");
    assertThat(json(balance).get("batch").asInt()).isEqualTo(6);
    assertThat(json(balance + " list").get("batch").asInt()).isEqualTo(6);
    String evict = "scheduler config evict-leader-scheduler";
    assertThat(run("scheduler add evict-leader-scheduler 1")).startsWith("Success!");
    assertThatThrownBy(() -> run(evict + " add-store 9")).hasMessageContaining("9");
    assertThat(run(evict + " delete-store 1")).startsWith("Success!");
    assertThat(run("scheduler show")).doesNotContain("evict-leader-scheduler");
    assertThatThrownBy(() -> run(balance + " set batch")).hasMessageContaining("usage:");
    assertThatThrownBy(() -> run(balance + " batch 6")).hasMessageContaining("usage:");
  }

  /** Subcommand options pass through picocli in any position, with or without {@code =}. */
  @Test
  void acceptsSubcommandOptionsOnTheCommandLine() {
    Path file = directory.resolve("all.json");
    for (String line :
        List.of(
            "store --state=Up",
            "stores --state Up",
            "region key --format=raw any",
            "region keys any --format raw",
            "config placement-rules load --out=" + file,
            "config placement-rules save --in " + file)) {
      List<String> words = new ArrayList<>(List.of("pd-ctl", "-u", pd.clientUrl()));
      words.addAll(List.of(line.split(" ")));
      CommandRun run = CommandRun.of(words.toArray(String[]::new));
      assertThat(run.exitCode()).as(line + "\n" + run.err()).isZero();
    }
    CommandRun after = CommandRun.of("pd-ctl", "store", "--state=Offline", "-u", pd.clientUrl());
    assertThat(JsonMapper.shared().readTree(after.out()).get("count").asInt()).isZero();
  }

  @Test
  void rejectsUnexpectedArguments() {
    assertThatThrownBy(() -> run("store 1 2")).hasMessageContaining("usage: store");
    assertThatThrownBy(() -> run("cluster now")).hasMessageContaining("usage: cluster");
    assertThatThrownBy(() -> run("store delete 1 --now")).hasMessageContaining("--now");
    assertThatThrownBy(() -> run("stores --state")).hasMessageContaining("usage: stores");
    assertThat(json("hot read 1 2 3").has("as_leader")).isTrue();
  }

  @Test
  void filtersResponsesWithJq() {
    assertThat(run("region --jq=.regions[]|{id,peers:(.peers|length)}"))
        .isEqualTo("{\"id\":2,\"peers\":1}");
    assertThat(run("store --jq .stores[].store|.id,.address")).isEqualTo("1\n\"127.0.0.1:20160\"");
    assertThat(run("stores --jq=[.stores[]|select(.status.region_count>1)]|length")).isEqualTo("0");
    assertThat(run("region scan --jq=.count")).isEqualTo("1");
    assertThat(run("region topsize 1 --jq=.regions|map(.id)")).isEqualTo("[2]");
    assertThat(run("region check miss-peer --jq=.count")).isEqualTo("1");
    assertThatThrownBy(() -> run("region --jq=.[")).hasMessageContaining("jq: ");
    assertThatThrownBy(() -> run("region --jq=.regions.id")).hasMessageContaining("jq: ");
    assertThatThrownBy(() -> run("cluster --jq=.id")).hasMessageContaining("unknown option");
  }

  @Test
  void exportsAndImportsPlacementRules() throws Exception {
    Path file = directory.resolve("rules.json");
    assertThat(run("config placement-rules load --out=" + file)).contains("saved");
    String rules = Files.readString(file);
    assertThat(rules).contains("\"default\"");
    Files.writeString(
        file,
        """
        [{"group_id":"t","id":"x","role":"learner","count":1},
         {"group_id":"t","id":"y","role":"learner","count":0}]\
        """);
    assertThat(run("config placement-rules save --in=" + file)).startsWith("Success!");
    assertThat(json("config placement-rules show --group=t").get(0).get("id").asString())
        .isEqualTo("x");
    assertThat(run("config placement-rules rule-bundle delete t")).startsWith("Success!");
    assertThat(json("config placement-rules show").size()).isEqualTo(1);
  }

  @Test
  void errorsNameTheirCause() {
    assertThatThrownBy(() -> run("store 99"))
        .hasMessageContaining("[404]")
        .hasMessageContaining("99");
    assertThatThrownBy(() -> run("fly away")).hasMessageContaining("unknown subcommand fly away");
    assertThatThrownBy(() -> run("store weight 1")).hasMessageContaining("usage: store weight");
    assertThatThrownBy(() -> run("store delete addr 127.0.0.1:1"))
        .hasMessageContaining("address not found");
    assertThatThrownBy(() -> run("config set cluster-version 4.0.0"))
        .hasMessageContaining("it must be 6.5.0 to 9.x");
    assertThatThrownBy(() -> run("log loud")).hasMessageContaining("unknown log level: loud");
    assertThat(json("unsafe remove-failed-stores show").get(0).get("info").asString())
        .isEqualTo("No on-going recovery.");
    assertThatThrownBy(() -> run("unsafe remove-failed-stores 9"))
        .hasMessageContaining("store 9 doesn't exist");
    assertThatThrownBy(() -> run("operator add remove-damaged-peers 9"))
        .hasMessageContaining("store 9 not found");
    assertThatThrownBy(() -> run("config set max-replicas 0")).hasMessageContaining("max-replicas");

    StringWriter err = new StringWriter();
    int code =
        new CommandLine(new PdCtlCommand())
            .setErr(new PrintWriter(err))
            .execute("-u", "http://127.0.0.1:1", "member");
    assertThat(code).isEqualTo(1);
    assertThat(err.toString()).startsWith("Failed! cannot reach PD at http://127.0.0.1:1");
  }

  @Test
  void runsLineByLineInTheShell() throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    byte[] lines = "cluster\nfly\nhelp tso\nexit\n".getBytes(StandardCharsets.UTF_8);
    Path history = directory.resolve("history");
    try (Terminal terminal = new DumbTerminal(new ByteArrayInputStream(lines), out);
        PdHttp http = new PdHttp(pd.clientUrl(), null)) {
      new Shell(SubcommandTable.all(), http).run(terminal, history);
    }
    assertThat(out.toString(StandardCharsets.UTF_8))
        .contains("max_peer_count")
        .contains("Failed! unknown subcommand fly")
        .contains("parse a TSO into its physical and logical time");
    assertThat(history).content().contains("cluster");
  }

  @Test
  void theShellKeepsNoHistoryWithoutAWritableHome() throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    byte[] lines = "cluster\nexit\n".getBytes(StandardCharsets.UTF_8);
    Path home = directory.resolve("missing");
    try (Terminal terminal = new DumbTerminal(new ByteArrayInputStream(lines), out);
        PdHttp http = new PdHttp(pd.clientUrl(), null)) {
      new Shell(SubcommandTable.all(), http).run(terminal, home.resolve("history"));
    }
    assertThat(out.toString(StandardCharsets.UTF_8)).contains("max_peer_count");
    assertThat(home).doesNotExist();
  }

  @Seeds(5)
  void keysOfArbitraryBytesReachPd(long seed) throws IOException {
    byte[] key = new byte[12];
    new Random(seed).nextBytes(key);
    String hex = HexFormat.of().formatHex(key);
    List<URI> requests = new CopyOnWriteArrayList<>();
    HttpServer recorder =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    recorder.createContext(
        "/",
        exchange -> {
          requests.add(exchange.getRequestURI());
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    recorder.start();
    try (PdHttp http = new PdHttp("127.0.0.1:" + recorder.getAddress().getPort(), null)) {
      for (String format : List.of("hex", "encode")) {
        String text = format.equals("hex") ? hex : HexFormat.of().withPrefix("\\x").formatHex(key);
        String flag = "--format=" + format;
        SubcommandTable.all().run(http, List.of("region", "key", flag, text));
        assertThat(requests.getLast()).hasPath("/pd/api/v1/region/key/" + hex);
        SubcommandTable.all().run(http, List.of("region", "keys", flag, text, text));
        assertThat(requests.getLast()).hasParameter("key", hex).hasParameter("end_key", hex);

        run("scheduler add scatter-range %s %s %s r".formatted(flag, text, text + text));
        assertThat(run("scheduler config scatter-range-r"))
            .containsIgnoringCase('"' + hex + '"')
            .containsIgnoringCase('"' + hex + hex + '"');
        run("scheduler remove scatter-range-r");
      }
    } finally {
      recorder.stop(0);
    }
    assertThatThrownBy(() -> run("scheduler add scatter-range --format=hex 616 62 r"))
        .hasMessageContaining("not valid hexadecimal");
  }
}
