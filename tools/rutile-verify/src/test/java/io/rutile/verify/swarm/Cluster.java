package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.verify.process.Links;
import io.rutile.verify.process.ServerJvm;
import io.rutile.verify.process.SocketOwners;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/**
 * The servers of one run, with their disks and the proxies between them. Only the test thread
 * modifies it.
 */
final class Cluster implements AutoCloseable {
  final Links links = new Links();
  final Security security;

  /** The initial PD members, followed by any that join later. */
  final List<Server> pds = new CopyOnWriteArrayList<>();

  /**
   * The stores, indexed by their numbers in the plan, including those that join later or have left.
   */
  final List<Server> stores = new CopyOnWriteArrayList<>();

  private final Path directory;
  private final ChannelPool channels;
  private final Plan plan;

  /** Mounts and paused processes must not outlive an interrupted build. */
  private final Thread shutdownHook = new Thread(this::release);

  Cluster(Plan plan, Path directory) throws IOException {
    this.plan = plan;
    this.security = new Security(plan.settings().contains(Setting.TLS), directory.resolve("tls"));
    this.channels = new ChannelPool(security.channelOptions());
    this.directory = directory;
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  void create(Environment environment) throws IOException {
    Path masterKey = Files.writeString(directory.resolve("master.key"), "ab".repeat(32) + "\n");
    Files.writeString(
        directory.resolve("tikv.toml"),
        Setting.storeConfig(plan.settings(), masterKey)
            + sharedConfig()
            + environment.extraConfig()
            + "\n");
    Files.writeString(
        directory.resolve("pd.toml"),
        "schedule.max-merge-region-size = 0\nschedule.patrol-region-interval = \"100ms\"\n"
            + plan.topology().pdConfig()
            + security.config("cacert-path"));
    ServerJvm jvm = Setting.jvm(plan.settings());
    long joining = plan.events().filter(event -> event.kind().addsPd()).count();
    for (int i = 0; i < plan.pds() + joining; i++) {
      pds.add(new Server(directory.resolve("pd-" + i), true, this::pdArguments, jvm));
      pds.getLast().isMember = i < plan.pds();
    }
    if (plan.hasTikv()) {
      Files.writeString(
          directory.resolve("peer.toml"), Setting.tikvConfig(plan.settings()) + sharedConfig());
    }
    for (int i = 0; i < plan.stores() + plan.addedStores(); i++) {
      stores.add(new Server(directory.resolve("store-" + i), false, this::storeArguments, jvm));
      stores.getLast().isMember = i < plan.stores();
      stores.getLast().isTikv = plan.tikvStores().contains(i);
    }
    SocketOwners owners = new SocketOwners(this::all);
    for (Server server : all()) {
      server.launcher =
          server.isTikv
              ? environment.tikv()
              : environment
                  .previous()
                  .filter(_ -> server.isMember && plan.has(Plan.Kind.UPGRADE))
                  .or(environment::launcher);
      server.addProxy(links, owners);
      if (server.isPd) {
        server.addPeerProxy(links, owners);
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

  /** The settings on which Rutile's and TiKV's stores must agree. */
  private String sharedConfig() {
    // Rutile's scrub does not compare its replicas with TiKV's. The raw consistency check does, but
    // only works if neither GC nor TTL compaction removes data.
    boolean canCheckConsistency =
        plan.hasTikv() && plan.api() == Api.V1 && !plan.loads().contains(Plan.Load.TABLES);
    return plan.api().config()
        + security.config("ca-path")
        + (plan.hasTikv() ? Setting.MIGRATION_ELECTION_TIMERS : Setting.ELECTION_TIMERS)
        + (canCheckConsistency ? Setting.CONSISTENCY_CHECKS : "");
  }

  private List<String> pdArguments(Server server) {
    return server.pdCommand(
        directory.resolve("pd.toml"), pds.subList(0, plan.pds()), security::url);
  }

  private List<String> storeArguments(Server server) {
    Path config = directory.resolve(server.isTikv ? "peer.toml" : "tikv.toml");
    List<String> command = new ArrayList<>(server.storeCommand(config, pdEndpoints()));
    if (server.isTikv) {
      command.removeFirst(); // TiKV's binary has no subcommands.
    }
    command.addAll(plan.topology().storeFlags(stores.indexOf(server)));
    return command;
  }

  List<String> pdEndpoints() {
    return memberPds().stream().map(Server::address).toList();
  }

  Connections connect() {
    return new Connections(
        pdEndpoints(), security.channelOptions(), security.secure(plan.api().clientOptions()));
  }

  /** Returns the command-line flags that connect a tool to this cluster. */
  List<String> flags(String caFlag) {
    return Stream.concat(
            Stream.of("--pd=" + String.join(",", pdEndpoints())), security.flags(caFlag).stream())
        .toList();
  }

  List<Server> memberPds() {
    return pds.stream().filter(pd -> pd.isMember).toList();
  }

  List<Server> all() {
    return Stream.concat(pds.stream(), stores.stream()).toList();
  }

  List<Server> memberStores() {
    return stores.stream().filter(store -> store.isMember).toList();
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
    }
    assertThat(failures).as("failures to release loop disks").isEmpty();
  }

  @Override
  public void close() {
    release();
    channels.close();
    security.close();
    Runtime.getRuntime().removeShutdownHook(shutdownHook);
  }
}
