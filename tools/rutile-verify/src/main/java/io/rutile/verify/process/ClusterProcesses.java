package io.rutile.verify.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * PD members and stores running as processes, which a test can kill, pause and partition. Owned by:
 * the test thread.
 *
 * <p>By default, each server is behind a proxy, and elections are ten times as fast as in
 * production: the minimum election timeout is {@link #ELECTION_MILLIS}, and a lease is a little
 * shorter.
 */
public final class ClusterProcesses implements AutoCloseable {
  public static final long ELECTION_MILLIS = 1_000;

  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);
  private static final String PD = "pd";
  private static final Pattern NAME = Pattern.compile("\"name\"\\s*:\\s*\"([^\"]+)\"");
  private static final ServerJvm JVM =
      new ServerJvm("256m", "-XX:+UseSerialGC" + RutileProcess.compilerOptions());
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

  private final Path directory;
  private final ServerJvm jvm;
  private final boolean proxied;
  private final Loopback http = new Loopback();
  private final Links links = new Links();
  private final List<ServerProcess> stores = new CopyOnWriteArrayList<>();
  private final List<ServerProcess> pds = new ArrayList<>();
  private final SocketOwners owners = new SocketOwners(() -> stores);

  /** The launcher of another release; empty for this build. */
  private Optional<Path> release = Optional.empty();

  private ClusterProcesses(
      Path directory, String storeConfig, String pdConfig, ServerJvm jvm, boolean proxied) {
    this.directory = directory;
    this.jvm = jvm;
    this.proxied = proxied;
    try {
      Files.createDirectories(directory);
      Files.writeString(directory.resolve("tikv.toml"), storeConfig);
      Files.writeString(directory.resolve("pd.toml"), pdConfig);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts a cluster with one PD and waits until every store serves. */
  public static ClusterProcesses start(Path directory, int stores) {
    return start(directory, stores, 1);
  }

  /** Starts a cluster with {@code pds} PD members and waits until every store serves. */
  public static ClusterProcesses start(Path directory, int stores, int pds) {
    return start(directory, stores, pds, "");
  }

  /**
   * Like {@link #start(Path, int, int)}, with extra store configuration.
   *
   * @param storeConfig TOML to append: keys of {@code [raftstore]}, then other sections
   */
  public static ClusterProcesses start(Path directory, int stores, int pds, String storeConfig) {
    return new ClusterProcesses(directory, CONFIG + storeConfig, "", JVM, true).launch(stores, pds);
  }

  /** Starts PD members without stores or proxies. */
  public static ClusterProcesses startPds(Path directory, int pds) {
    return new ClusterProcesses(directory, "", "", JVM, false).launch(0, pds);
  }

  /** Starts three stores and one PD without proxies, and with exactly these configuration files. */
  public static ClusterProcesses startDirect(
      Path directory, String storeConfig, String pdConfig, ServerJvm jvm) {
    return new ClusterProcesses(directory, storeConfig, pdConfig, jvm, false).launch(3, 1);
  }

  /** Starts three stores and one PD of another release, with production timers. */
  public static ClusterProcesses startRelease(Path directory, Path launcher) {
    ClusterProcesses cluster =
        new ClusterProcesses(directory, "[storage]\nreserve-space = \"0MB\"\n", "", JVM, true);
    cluster.release = Optional.of(launcher);
    return cluster.launch(3, 1);
  }

  /** Makes servers that start from now on run this build. */
  public void upgrade() {
    release = Optional.empty();
  }

  private ClusterProcesses launch(int storeCount, int pdCount) {
    try {
      for (int i = 0; i < pdCount; i++) {
        pds.add(create(i == 0 ? PD : PD + "-" + i, true));
      }
      for (int i = 0; i < pdCount; i++) {
        restartPd(i);
      }
      await("PD serves", () -> responds(pdEndpoint(), "/pd/api/v1/leader"));
      for (int i = 0; i < storeCount; i++) {
        launchNext();
      }
      awaitServing();
    } catch (RuntimeException e) {
      close();
      throw e;
    }
    return this;
  }

  /** Starts one more store and waits until it serves. Returns its index. */
  public int addStore() {
    launchNext();
    awaitServing(stores.size() - 1);
    return stores.size() - 1;
  }

  private void launchNext() {
    stores.add(create("store-" + stores.size(), false));
    restart(stores.size() - 1);
  }

  private ServerProcess create(String name, boolean isPd) {
    ServerProcess server =
        new ServerProcess(
            name, isPd, directory.resolve(name), directory.resolve(name + ".out"), jvm);
    if (proxied) {
      server.addProxy(links, owners);
    }
    return server;
  }

  private void restart(ServerProcess server, List<String> command, String... flags) {
    List<String> arguments = new ArrayList<>(command);
    arguments.add("--log-file=" + directory.resolve(server.name + ".log"));
    arguments.addAll(List.of(flags));
    server.kill();
    server.launcher = release;
    server.start(arguments);
  }

  // Fault injection.

  public void kill(int store) {
    stores.get(store).kill();
  }

  /** Stops a store gracefully (SIGTERM). */
  public void stop(int store) {
    stores.get(store).stop();
  }

  /** Restarts a store with the same data and ports, without waiting for it. */
  public void restart(int store) {
    ServerProcess server = stores.get(store);
    restart(server, server.storeCommand(directory.resolve("tikv.toml"), pdEndpoints()));
  }

  public void pause(int store) {
    stores.get(store).setPaused(true);
  }

  public void resume(int store) {
    stores.get(store).setPaused(false);
  }

  public void killPd() {
    killPd(0);
  }

  public void restartPd() {
    restartPd(0);
  }

  public void killPd(int member) {
    pds.get(member).kill();
  }

  /**
   * Restarts a PD member, without waiting for it.
   *
   * @param flags additional command-line flags
   */
  public void restartPd(int member, String... flags) {
    ServerProcess server = pds.get(member);
    Path config = directory.resolve("pd.toml");
    restart(server, server.pdCommand(config, pds, port -> "http://127.0.0.1:" + port), flags);
  }

  public void link(int from, int to, Links.State state) {
    links.set(stores.get(from).name, stores.get(to).name, state);
  }

  /** Sets the state of the link from a store to the first PD member. */
  public void linkToPd(int from, Links.State state) {
    links.set(stores.get(from).name, PD, state);
  }

  public void healLinks() {
    links.heal();
  }

  // Inspection.

  public ServerProcess pd(int member) {
    return pds.get(member);
  }

  /** Returns the PD members, followed by the stores. */
  public List<ServerProcess> servers() {
    return Stream.concat(pds.stream(), stores.stream()).toList();
  }

  public int size() {
    return stores.size();
  }

  public boolean alive(int store) {
    return stores.get(store).isAlive();
  }

  /** A PD member's data directory. Its log and output are next to it, as .log and .out. */
  public Path pdDirectory(int member) {
    return directory.resolve(pds.get(member).name);
  }

  /** The endpoint of the first PD member. */
  public String pdEndpoint() {
    return pdEndpoints().getFirst();
  }

  public List<String> pdEndpoints() {
    return pds.stream().map(ServerProcess::address).toList();
  }

  /** Waits for a live PD leader, and returns its index. */
  public int pdLeader() {
    int[] found = {-1};
    await(
        "PD has a leader",
        () -> {
          for (ServerProcess member : pds) {
            Matcher name = NAME.matcher(fetchBody(member, "/pd/api/v1/leader"));
            if (name.find()) {
              found[0] = pds.stream().map(server -> server.name).toList().indexOf(name.group(1));
              return pds.get(found[0]).isAlive();
            }
          }
          return false;
        });
    return found[0];
  }

  private String fetchBody(ServerProcess member, String path) {
    try {
      return http.fetch("GET", member.httpAddress(), path).body();
    } catch (IOException e) {
      return "";
    }
  }

  /** A store's advertised address. */
  public String address(int store) {
    return stores.get(store).address();
  }

  public String statusAddress(int store) {
    return stores.get(store).httpAddress();
  }

  /** The log of the first PD member. */
  public Path pdLog() {
    return directory.resolve(PD + ".log");
  }

  /** A store's status page for a region, on one line, or the error if the request fails. */
  public String regionPage(int store, long regionId) {
    try {
      return http.fetch("GET", stores.get(store).httpAddress(), "/region/" + regionId)
          .body()
          .replaceAll("\\s+", " ");
    } catch (IOException e) {
      return e.toString();
    }
  }

  /** The response body from a store's status port, or empty if the request fails. */
  public String statusPage(int store, String method, String path) {
    try {
      return http.fetch(method, stores.get(store).httpAddress(), path).body();
    } catch (IOException e) {
      return "";
    }
  }

  /** A store's state according to PD: Up, Offline, Tombstone, Disconnected or Down. */
  public String stateInPd(long storeId) {
    String page = http.get(pdEndpoint(), "/pd/api/v1/store/" + storeId);
    Matcher state = Pattern.compile("\"state_name\"\\s*:\\s*\"(\\w+)\"").matcher(page);
    if (!state.find()) {
      throw new IllegalStateException("PD's page of store " + storeId + " has no state: " + page);
    }
    return state.group(1);
  }

  /** Waits until PD and all running stores are serving. */
  public void awaitServing() {
    await(
        "PD serves",
        () -> pdEndpoints().stream().anyMatch(pd -> responds(pd, "/pd/api/v1/leader")));
    for (int i = 0; i < stores.size(); i++) {
      if (alive(i)) {
        awaitServing(i);
      }
    }
  }

  /** Waits until a PD member reports a leader. */
  public void awaitPd(int member) {
    await(
        pds.get(member).name + " reports a leader",
        () -> NAME.matcher(fetchBody(pds.get(member), "/pd/api/v1/leader")).find());
  }

  private void awaitServing(int index) {
    ServerProcess store = stores.get(index);
    await(
        store.name + " serves",
        () -> {
          if (!store.isAlive()) {
            throw new IllegalStateException(store + " has exited; see its log in " + directory);
          }
          return StoreProbe.isServing(http, store.httpAddress());
        });
  }

  private boolean responds(String endpoint, String path) {
    try {
      return http.fetch("GET", endpoint, path).statusCode() == 200;
    } catch (IOException e) {
      return false;
    }
  }

  public void await(String description, BooleanSupplier condition) {
    await(description, START_TIMEOUT, condition);
  }

  public void await(String description, Duration timeout, BooleanSupplier condition) {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(
            "timed out waiting until: " + description + "; logs in " + directory);
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
    }
  }

  @Override
  public void close() {
    stores.forEach(ServerProcess::close);
    pds.forEach(ServerProcess::close);
    http.close();
  }
}
