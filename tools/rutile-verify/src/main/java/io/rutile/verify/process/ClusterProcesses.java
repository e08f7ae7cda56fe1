package io.rutile.verify.process;

import io.rutile.base.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One {@code pd-server} or several, and {@code tikv-server} processes, with a proxy before each, so
 * that a test can kill, pause and cut off any of them. Ports and data outlive a kill. Used by one
 * test thread.
 *
 * <p>Elections are ten times as fast as in production, so that a test sees many of them: an
 * election timeout is {@link #ELECTION_MILLIS}, a lease a little shorter.
 */
public final class ClusterProcesses implements AutoCloseable {
  /** The least time without a leader's word after which a peer stands for election. */
  public static final long ELECTION_MILLIS = 1_000;

  private static final Duration START_MAX = Duration.ofMinutes(5);
  private static final String PD = "pd";
  private static final Pattern NAME = Pattern.compile("\"name\"\\s*:\\s*\"([^\"]+)\"");
  private static final Map<String, String> ENVIRONMENT =
      Map.of("RUTILE_HEAP", "256m", "RUTILE_JAVA_OPTS", "-XX:+UseSerialGC");
  private static final String CONFIG =
      """
      [storage]
      reserve-space = "0MB"

      [raftstore]
      raft-base-tick-interval = "100ms"
      raft-store-max-leader-lease = "900ms"
      pd-heartbeat-tick-interval = "2s"
      pd-store-heartbeat-tick-interval = "1s"
      """;

  /**
   * One server: what it listens on, and the proxy that others see. PD has no status port: there it
   * is that for other members.
   */
  private static final class Server {
    final String name;
    final int port = FreePorts.next();
    final int statusPort = FreePorts.next();
    final int proxyPort = FreePorts.next();

    /** Launched when all names and ports are known; null when it could not be. */
    private @Nullable RutileProcess process;

    Server(String name) {
      this.name = name;
    }

    void launched(RutileProcess started) {
      process = started;
    }

    RutileProcess process() {
      return Objects.requireNonNull(process, () -> name + " was never started");
    }

    void close() {
      if (process != null) {
        process.close();
      }
    }
  }

  private final Path directory;
  private final Loopback http = new Loopback();
  private final Links links = new Links();
  private final List<ChaosProxy> proxies = new ArrayList<>();
  private final List<Server> stores = new ArrayList<>();
  private final List<Server> pds = new ArrayList<>();

  /** The launcher of another release; null for this build. */
  private @Nullable Path release;

  private ClusterProcesses(Path directory, String storeConfig) {
    this.directory = directory;
    try {
      Files.createDirectories(directory);
      Files.writeString(directory.resolve("tikv.toml"), storeConfig);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void launchPds(int members) {
    for (int i = 0; i < members; i++) {
      pds.add(new Server(i == 0 ? PD : PD + "-" + i));
    }
    for (Server member : pds) {
      member.launched(launchPd(member));
      proxy(member);
    }
  }

  /** Starts a cluster with one PD and waits until every store serves. */
  public static ClusterProcesses start(Path directory, int stores) {
    return start(directory, stores, 1);
  }

  /** Starts a cluster with that many PD members and waits until every store serves. */
  public static ClusterProcesses start(Path directory, int stores, int pds) {
    return start(directory, stores, pds, "");
  }

  /**
   * Starts a cluster as above.
   *
   * @param storeConfig further keys of {@code [raftstore]}, then further sections, of the stores'
   *     configuration file
   */
  public static ClusterProcesses start(Path directory, int stores, int pds, String storeConfig) {
    return launchAll(new ClusterProcesses(directory, CONFIG + storeConfig), stores, pds);
  }

  /** Starts three stores and one PD of another release, with production timers. */
  public static ClusterProcesses startRelease(Path directory, Path launcher) {
    ClusterProcesses cluster =
        new ClusterProcesses(directory, "[storage]\nreserve-space = \"0MB\"\n");
    cluster.release = launcher;
    return launchAll(cluster, 3, 1);
  }

  /** Servers that start from now on run this build. */
  public void upgrade() {
    release = null;
  }

  private static ClusterProcesses launchAll(ClusterProcesses cluster, int stores, int pds) {
    try {
      cluster.launchPds(pds);
      cluster.await("PD serves", () -> cluster.answers(cluster.pdEndpoint(), "/pd/api/v1/leader"));
      for (int i = 0; i < stores; i++) {
        cluster.launchNext();
      }
      cluster.awaitServing();
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
    return cluster;
  }

  /** Starts one more store and waits until it serves. Returns its index. */
  public int addStore() {
    launchNext();
    awaitServing(stores.size() - 1);
    return stores.size() - 1;
  }

  private void launchNext() {
    Server store = new Server("store-" + stores.size());
    store.launched(launchStore(store));
    stores.add(store);
    proxy(store);
  }

  private void proxy(Server server) {
    proxies.add(
        new ChaosProxy(server.proxyPort, server.name, server.port, links, this::ownerOfPort));
  }

  private String ownerOfPort(int port) {
    Map<String, Long> pids = new HashMap<>();
    List.copyOf(stores).forEach(store -> pids.put(store.name, store.process().pid()));
    return SocketOwners.ownerOf(port, pids);
  }

  private RutileProcess launchPd(Server server, String... flags) {
    List<String> founders = new ArrayList<>();
    for (Server member : pds) {
      founders.add(member.name + "=http://127.0.0.1:" + member.statusPort);
    }
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "pd-server",
                "--name",
                server.name,
                "--data-dir",
                directory.resolve(server.name).toString(),
                "--client-urls",
                "http://127.0.0.1:" + server.port,
                "--advertise-client-urls",
                "http://127.0.0.1:" + server.proxyPort,
                "--peer-urls",
                "http://127.0.0.1:" + server.statusPort,
                "--initial-cluster",
                String.join(",", founders),
                "--log-file",
                directory.resolve(server.name + ".log").toString()));
    arguments.addAll(List.of(flags));
    return launch(server, arguments);
  }

  private RutileProcess launchStore(Server server) {
    return launch(
        server,
        List.of(
            "tikv-server",
            "--config",
            directory.resolve("tikv.toml").toString(),
            "--pd",
            String.join(",", pdEndpoints()),
            "--addr",
            "127.0.0.1:" + server.port,
            "--advertise-addr",
            "127.0.0.1:" + server.proxyPort,
            "--status-addr",
            "127.0.0.1:" + server.statusPort,
            "--data-dir",
            directory.resolve(server.name).toString(),
            "--log-file",
            directory.resolve(server.name + ".log").toString()));
  }

  private RutileProcess launch(Server server, List<String> arguments) {
    Path output = directory.resolve(server.name + ".out");
    return release == null
        ? RutileProcess.start(output, arguments, ENVIRONMENT)
        : RutileProcess.launch(release, output, arguments, ENVIRONMENT);
  }

  // What a test does to it.

  public void kill(int store) {
    stores.get(store).process().kill();
  }

  /** Ends a store in good order (SIGTERM). */
  public void stop(int store) {
    stores.get(store).process().stop();
  }

  /** Starts a store that ended, on the same data and ports; does not wait. */
  public void restart(int store) {
    Server server = stores.get(store);
    server.launched(launchStore(server));
  }

  public void pause(int store) {
    stores.get(store).process().pause();
  }

  public void resume(int store) {
    stores.get(store).process().resume();
  }

  public void killPd() {
    killPd(0);
  }

  public void restartPd() {
    restartPd(0);
  }

  public void killPd(int member) {
    pds.get(member).process().kill();
  }

  /**
   * @param flags besides the usual ones
   */
  public void restartPd(int member, String... flags) {
    Server server = pds.get(member);
    server.launched(launchPd(server, flags));
  }

  public void link(int from, int to, Links.State state) {
    links.set(stores.get(from).name, stores.get(to).name, state);
  }

  /** The link from a store to PD's first member. */
  public void linkToPd(int from, Links.State state) {
    links.set(stores.get(from).name, PD, state);
  }

  public void healLinks() {
    links.heal();
  }

  // What a test sees of it.

  public int size() {
    return stores.size();
  }

  public boolean alive(int store) {
    return stores.get(store).process().alive();
  }

  /** A PD member's data directory. Its log and its output lie beside it, as .log and .out. */
  public Path pdDirectory(int member) {
    return directory.resolve(pds.get(member).name);
  }

  /** Of the first member. */
  public String pdEndpoint() {
    return pdEndpoints().getFirst();
  }

  public List<String> pdEndpoints() {
    return pds.stream().map(member -> "127.0.0.1:" + member.proxyPort).toList();
  }

  /** The index of the PD member that leads, as another tells that lives. */
  public int pdLeader() {
    int[] found = {-1};
    await(
        "PD has a leader",
        () -> {
          for (Server member : pds) {
            Matcher name = NAME.matcher(page(member, "/pd/api/v1/leader"));
            if (name.find()) {
              found[0] = pds.stream().map(each -> each.name).toList().indexOf(name.group(1));
              return pds.get(found[0]).process().alive();
            }
          }
          return false;
        });
    return found[0];
  }

  private String page(Server member, String path) {
    try {
      return http.fetch("GET", "127.0.0.1:" + member.port, path).body();
    } catch (IOException e) {
      return "";
    }
  }

  /** The address under which others know a store. */
  public String address(int store) {
    return "127.0.0.1:" + stores.get(store).proxyPort;
  }

  public String statusAddress(int store) {
    return "127.0.0.1:" + stores.get(store).statusPort;
  }

  /** Of PD's first member. */
  public Path pdLog() {
    return directory.resolve(PD + ".log");
  }

  /** A store's own page about a region, on one line; why there is none otherwise. */
  public String regionPage(int store, long regionId) {
    try {
      return http.fetch("GET", "127.0.0.1:" + stores.get(store).statusPort, "/region/" + regionId)
          .body()
          .replaceAll("\\s+", " ");
    } catch (IOException e) {
      return e.toString();
    }
  }

  /** The answer of a store's status port; empty if there is none. */
  public String statusPage(int store, String method, String path) {
    try {
      return http.fetch(method, "127.0.0.1:" + stores.get(store).statusPort, path).body();
    } catch (IOException e) {
      return "";
    }
  }

  /** Of a store, as PD writes it: Up, Offline, Tombstone, Disconnected, Down. */
  public String stateInPd(long storeId) {
    String page = http.get(pdEndpoint(), "/pd/api/v1/store/" + storeId);
    Matcher state = Pattern.compile("\"state_name\"\\s*:\\s*\"(\\w+)\"").matcher(page);
    if (!state.find()) {
      throw new IllegalStateException("PD's page of store " + storeId + " has no state: " + page);
    }
    return state.group(1);
  }

  /** Waits until PD and all stores that run serve. */
  public void awaitServing() {
    await(
        "PD serves", () -> pdEndpoints().stream().anyMatch(pd -> answers(pd, "/pd/api/v1/leader")));
    for (int i = 0; i < stores.size(); i++) {
      if (alive(i)) {
        awaitServing(i);
      }
    }
  }

  /** Waits until a PD member takes part: it knows who leads. */
  public void awaitPd(int member) {
    await(
        pds.get(member).name + " takes part",
        () -> NAME.matcher(page(pds.get(member), "/pd/api/v1/leader")).find());
  }

  private void awaitServing(int index) {
    Server store = stores.get(index);
    await(
        store.name + " serves",
        () -> {
          if (!store.process().alive()) {
            throw new IllegalStateException(store.name + " ended:\n" + store.process().output());
          }
          return StoreProbe.isServing(http, "127.0.0.1:" + store.statusPort);
        });
  }

  private boolean answers(String endpoint, String path) {
    try {
      return http.fetch("GET", endpoint, path).statusCode() == 200;
    } catch (IOException e) {
      return false;
    }
  }

  /** Waits until a condition holds. */
  public void await(String what, BooleanSupplier condition) {
    await(what, START_MAX, condition);
  }

  /** Waits until a condition holds, at most so long. */
  public void await(String what, Duration patience, BooleanSupplier condition) {
    long deadline = System.nanoTime() + patience.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException("in vain: " + what + "; logs in " + directory);
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
    }
  }

  @Override
  public void close() {
    stores.forEach(Server::close);
    pds.forEach(Server::close);
    proxies.forEach(ChaosProxy::close);
    http.close();
  }
}
