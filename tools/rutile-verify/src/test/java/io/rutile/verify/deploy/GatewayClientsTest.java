package io.rutile.verify.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.base.codec.MemComparable;
import io.rutile.base.testing.FreePorts;
import io.rutile.cli.pdctl.PdCtlCommand;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.node.LocalStore;
import io.rutile.server.node.StoreNode;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Checks that unmodified clients work through the gateway during faults. The clients run in a
 * network namespace whose only route out is a port-forward, on a port number that the gateway does
 * not know.
 */
@Tag("night")
class GatewayClientsTest {
  private static final int FORWARDED_PORT = 4000;
  private static final String FORWARDED_ADDRESS = "127.0.0.1:" + FORWARDED_PORT;
  private static final Path RELAY = Path.of("src/test/python/relay.py");
  private static final Path RUTILE = Programs.DISTRIBUTION.resolve("bin/rutile");
  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final Duration POLL = Duration.ofMillis(500);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  /** The path of a Unix socket has to be short. */
  private final Path socket = Path.of("target/gateway-" + ProcessHandle.current().pid() + ".sock");

  private final int port = FreePorts.next();
  private final String pdAddress = "127.0.0.1:" + FreePorts.next();
  private final int pdPeerPort = FreePorts.next();
  private final List<Process> processes = new ArrayList<>();
  private final List<StoreNode> stores = new ArrayList<>();
  private final Queue<String> fatal = new ConcurrentLinkedQueue<>();
  private PdServer pd;
  private long namespace;

  @AfterEach
  void stop() throws IOException {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
    stores.forEach(StoreNode::close);
    if (pd != null) {
      pd.close();
    }
    Files.deleteIfExists(socket);
  }

  @Test
  void historiesHoldThroughSplitsAFailoverAndRestarts() throws Exception {
    installClients();
    startPd();
    startStore("first");
    Process gateway = startGateway("gateway");
    startPortForward();
    start(
        "watch",
        "Watching",
        inClientNamespace(RUTILE, "kv", "watch", "--pd", FORWARDED_ADDRESS, "--timeout=2m"));
    List<ClientSession> sessions = startSessions();
    try (Connections direct = new Connections(pdAddress)) {
      String victimAddress = "127.0.0.1:" + FreePorts.next();
      Process victim = startStoreProcess(victimAddress);
      startStore("second");
      await("three replicas")
          .atMost(TIMEOUT)
          .pollInterval(POLL)
          .until(() -> direct.isReplicated(3));
      sessions.forEach(ClientSession::start);
      ClientSession.awaitProgress(sessions, "the start");

      for (int shard = 1; shard < ClientSession.SHARDS; shard++) {
        byte[] key = MemComparable.encode(Integer.toString(shard).getBytes(UTF_8));
        await("a split").atMost(TIMEOUT).until(() -> direct.split(key));
      }
      transferFirstShardLeader(direct, direct.storeIdByAddress(victimAddress));
      ClientSession.awaitProgress(sessions, "the splits");

      victim.destroyForcibly().waitFor();
      Programs.run(
          inClientNamespace(
              RUTILE, "kv", "put", "0/cli", "e,", "--pd", FORWARDED_ADDRESS, "--timeout=2m"));
      ClientSession.awaitProgress(sessions, "a store's death");

      pd.close();
      startPd();
      ClientSession.awaitProgress(sessions, "PD's restart");

      gateway.destroyForcibly().waitFor();
      gateway = startGateway("gateway-restarted");
      ClientSession.awaitProgress(sessions, "the gateway's restart");

      Map<String, List<String>> lists = new HashMap<>(Map.of("0/cli", List.of("e")));
      for (ClientSession session : sessions) {
        lists.putAll(session.check(direct.db()));
      }
      await().atMost(TIMEOUT).untilAsserted(() -> assertThat(watchedAppends()).isEqualTo(lists));
      assertThat(fatal).isEmpty();
      Programs.stop(gateway);
    }
  }

  private void startPd() {
    String peerUrl = "http://127.0.0.1:" + pdPeerPort;
    pd =
        PdServer.start(
            PdServerConfig.initialMember(
                "pd",
                directory.resolve("pd"),
                "http://" + pdAddress,
                peerUrl,
                List.of("pd=" + peerUrl)));
  }

  private void startStore(String name) {
    var config = new LocalStore(directory.resolve(name)).pd(pdAddress).config();
    stores.add(
        StoreNode.start(
            new LiveConfig(config, null, _ -> {}),
            (reason, cause) -> fatal.add(reason + ": " + cause)));
  }

  private Process startStoreProcess(String address) throws IOException {
    Path config =
        Files.writeString(directory.resolve("tikv.toml"), "storage.reserve-space = '0MB'");
    return start(
        "third",
        "",
        "env",
        Programs.QUICK_START,
        "RUTILE_HEAP=256m",
        RUTILE,
        "tikv-server",
        "--config=" + config,
        "--pd=" + pdAddress,
        "--addr=" + address,
        "--status-addr=127.0.0.1:" + FreePorts.next(),
        "--data-dir=" + directory.resolve("third"));
  }

  private void transferFirstShardLeader(Connections direct, long store) {
    await("a leader transfer")
        .atMost(TIMEOUT)
        .pollInterval(POLL)
        .until(() -> {
          long region = direct.regions().getFirst().region().getId();
          String command =
              "-u " + pdAddress + " operator add transfer-leader " + region + " " + store;
          new CommandLine(new PdCtlCommand()).execute(command.split(" "));
          return direct.leaderStoreOf(new byte[0]).equals(Optional.of(store));
        });
  }

  private void startPortForward() throws IOException {
    start("far", "listening", "python3", RELAY, socket, port);
    String relayCommand =
        "ip link set lo up && exec python3 " + RELAY + " " + FORWARDED_PORT + " " + socket;
    namespace = start("near", "listening", "unshare", "-rn", "sh", "-c", relayCommand).pid();
  }

  private void installClients() throws Exception {
    Programs.assumeInstalled("go", "python3", "unshare", "nsenter", "ip");
    Programs.run(
        "go",
        "build",
        "-C",
        "src/test/go/session",
        "-buildvcs=false",
        "-o",
        directory.resolve("go").toAbsolutePath());
    Path requirements = Programs.PROJECT.resolve("examples/python/requirements.txt");
    Programs.run(
        "python3",
        "-m",
        "pip",
        "install",
        "--target",
        directory.resolve("pip"),
        "-r",
        requirements);
  }

  private Process startGateway(String name) throws IOException {
    return start(
        name,
        "is serving",
        "env",
        Programs.QUICK_START,
        RUTILE,
        "gateway",
        "--pd=" + pdAddress,
        "--addr=127.0.0.1:" + port);
  }

  private Process start(String name, String readyText, Object... command) throws IOException {
    Path log = directory.resolve(name + ".log");
    processes.add(Programs.start(log, command));
    await().atMost(TIMEOUT).until(() -> Files.readString(log), text -> text.contains(readyText));
    return processes.getLast();
  }

  private Object[] inClientNamespace(Object... command) {
    return Stream.concat(
            Stream.of("nsenter", "-t", namespace, "-U", "-n", "--preserve-credentials"),
            Stream.of(command))
        .toArray();
  }

  private List<ClientSession> startSessions() throws IOException {
    List<ClientSession> sessions = new ArrayList<>();
    sessions.add(session("go", directory.resolve("go"), FORWARDED_ADDRESS));
    sessions.add(session("python", "python3", "src/test/python/session.py", FORWARDED_ADDRESS));
    Path java = Path.of(System.getProperty("java.home"), "bin/java");
    for (String client : List.of("rutile", "tikv")) {
      sessions.add(
          session(
              client,
              java,
              "-Xmx128m",
              "-XX:TieredStopAtLevel=1",
              JavaSession.class.getName(),
              client,
              FORWARDED_ADDRESS));
    }
    return sessions;
  }

  private ClientSession session(String name, Object... command) throws IOException {
    var builder =
        new ProcessBuilder(Stream.of(inClientNamespace(command)).map(String::valueOf).toList());
    builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    builder.environment().put("PYTHONPATH", directory.resolve("pip").toString());
    processes.add(builder.redirectError(directory.resolve(name + ".log").toFile()).start());
    return new ClientSession(name, processes.getLast());
  }

  /** The last element of each version that the watch has printed, by key. */
  private Map<String, List<String>> watchedAppends() throws IOException {
    Map<String, List<String>> appends = new HashMap<>();
    for (String line : Files.readAllLines(directory.resolve("watch.log"))) {
      String[] fields = line.split("\t", -1);
      if (fields.length == 4 && line.endsWith(",")) {
        appends
            .computeIfAbsent(fields[2], _ -> new ArrayList<>())
            .add(ClientSession.elements(fields[3]).getLast());
      }
    }
    return appends;
  }
}
