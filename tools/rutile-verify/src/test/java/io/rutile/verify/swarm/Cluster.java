package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.verify.process.ChaosProxy;
import io.rutile.verify.process.Links;
import io.rutile.verify.process.SocketOwners;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The servers of one run, with their disks and the proxies between them. Changed by the test thread
 * only.
 */
final class Cluster implements AutoCloseable {
  final Links links = new Links();
  final List<Server> pds = new CopyOnWriteArrayList<>();

  /** By their numbers in the plan, including those that join later or have left. */
  final List<Server> stores = new CopyOnWriteArrayList<>();

  private final Path directory;
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);

  /** Mounts and paused processes must not outlive an interrupted build. */
  private final Thread shutdownHook = new Thread(this::release);

  Cluster(Path directory) {
    this.directory = directory;
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  void create(Plan plan, Environment environment) throws IOException {
    Path masterKey = Files.writeString(directory.resolve("master.key"), "ab".repeat(32) + "\n");
    Files.writeString(
        directory.resolve("tikv.toml"),
        Setting.storeConfig(plan.settings(), masterKey) + environment.extraConfig() + "\n");
    Files.writeString(
        directory.resolve("pd.toml"),
        "schedule.max-merge-region-size = 0\nschedule.patrol-region-interval = \"100ms\"\n");
    Map<String, String> variables = Setting.environment(plan.settings());
    for (int i = 0; i < plan.pds(); i++) {
      pds.add(new Server(directory.resolve("pd-" + i), true, this::pdArguments, variables));
    }
    long added = plan.events().filter(event -> event.kind() == Plan.Kind.SCALE_OUT).count();
    for (int i = 0; i < plan.stores() + added; i++) {
      stores.add(
          new Server(directory.resolve("store-" + i), false, this::storeArguments, variables));
      stores.getLast().member = i < plan.stores();
    }
    for (Server server : all()) {
      server.launcher =
          environment
              .previous()
              .filter(_ -> server.member && plan.has(Plan.Kind.UPGRADE))
              .or(environment::launcher);
      server.proxies.add(
          new ChaosProxy(server.advertisedPort, server.name, server.port, links, this::ownerOf));
      if (server.isPd) {
        server.proxies.add(
            new ChaosProxy(
                server.advertisedPeerPort, server.name, server.secondPort, links, this::ownerOf));
      }
      if (plan.events()
          .filter(event -> environment.substitute(event.kind()).needsLoopDisk())
          .anyMatch(event ->
              server.isPd
                  ? !event.pds().isEmpty()
                  : event.stores().contains(stores.indexOf(server)))) {
        server.disk = Optional.of(new LoopDisk(server.home));
      }
    }
  }

  private List<String> pdArguments(Server server) {
    String url = "http://127.0.0.1:";
    return List.of(
        "pd-server",
        "--name=" + server.name,
        "--config=" + directory.resolve("pd.toml"),
        "--data-dir=" + server.data(),
        "--client-urls=" + url + server.port,
        "--advertise-client-urls=" + url + server.advertisedPort,
        "--peer-urls=" + url + server.secondPort,
        "--advertise-peer-urls=" + url + server.advertisedPeerPort,
        "--initial-cluster="
            + pds.stream()
                .map(pd -> pd.name + "=" + url + pd.advertisedPeerPort)
                .collect(Collectors.joining(",")));
  }

  private List<String> storeArguments(Server server) {
    return List.of(
        "tikv-server",
        "--config=" + directory.resolve("tikv.toml"),
        "--data-dir=" + server.data(),
        "--pd=" + String.join(",", pdEndpoints()),
        "--addr=127.0.0.1:" + server.port,
        "--advertise-addr=" + server.address(),
        "--status-addr=127.0.0.1:" + server.secondPort);
  }

  private String ownerOf(int port) {
    Map<String, Long> pids = new HashMap<>();
    all().forEach(server -> server.pid().ifPresent(pid -> pids.put(server.name, pid)));
    return SocketOwners.ownerOf(port, pids);
  }

  List<String> pdEndpoints() {
    return pds.stream().map(Server::address).toList();
  }

  List<Server> all() {
    return Stream.concat(pds.stream(), stores.stream()).toList();
  }

  List<Server> memberStores() {
    return stores.stream().filter(store -> store.member).toList();
  }

  Server storeAt(String address) {
    return stores.stream()
        .filter(store -> store.address().equals(address))
        .findFirst()
        .orElseThrow();
  }

  /** A channel that bypasses the proxy. */
  Channel channel(Server server) {
    return channels.channel("127.0.0.1:" + server.port);
  }

  private void release() {
    List<IOException> failures = new ArrayList<>();
    for (Server server : all()) {
      try (LoopDisk disk = server.disk.orElse(null)) {
        if (disk != null) {
          disk.release();
        }
        server.close();
      } catch (IOException e) {
        failures.add(e);
      }
      server.proxies.forEach(ChaosProxy::close);
    }
    assertThat(failures).as("failures to release loop disks").isEmpty();
  }

  @Override
  public void close() {
    release();
    channels.close();
    Runtime.getRuntime().removeShutdownHook(shutdownHook);
  }
}
