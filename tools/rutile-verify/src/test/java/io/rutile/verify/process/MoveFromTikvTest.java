package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.base.testing.FreePorts;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.metapb.Store;
import io.rutile.verify.workload.BankWorkload;
import io.rutile.verify.workload.Connections;
import io.rutile.verify.workload.Keys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Migrates three stores from a real TiKV to Rutile and back, under a real PD and a bank workload. A
 * consistency check runs every two seconds, and a store of either kind exits if one of its replicas
 * differs from the leader.
 */
@Tag("night")
@EnabledIfSystemProperty(named = "rutile.tikv", matches = ".+")
@EnabledIfSystemProperty(named = "rutile.tikv.pd", matches = ".+")
class MoveFromTikvTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final int STORES = 3;
  private static final int TRANSFERS = 100;

  private static final String CONFIG =
      """
      memory-usage-limit = "2GB"
      [storage]
      reserve-space = "0MB"
      [storage.block-cache]
      capacity = "128MB"
      [raftstore]
      capacity = "10GB"
      consistency-check-interval = "2s"
      [coprocessor]
      consistency-check-method = "raw"
      [rocksdb]
      max-open-files = 1000
      [raftdb]
      max-open-files = 100
      """;

  /** Builds the command line of a store. */
  private interface Launcher {
    List<String> command(String name, String address);
  }

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final String pdEndpoint = "127.0.0.1:" + FreePorts.next();
  private final List<Process> servers = new ArrayList<>();

  @AfterEach
  void killServers() {
    servers.forEach(server -> {
      server.descendants().forEach(ProcessHandle::destroyForcibly);
      server.destroyForcibly();
    });
  }

  @Test
  void migratesToRutileAndBack() throws IOException {
    long seed = FirstSeed.get();
    Files.writeString(directory.resolve("tikv.toml"), CONFIG);
    String peer = "http://127.0.0.1:" + FreePorts.next();
    launch(
        "pd",
        List.of(
            System.getProperty("rutile.tikv.pd"),
            "--name=pd",
            "--data-dir=" + directory.resolve("pd"),
            "--client-urls=http://" + pdEndpoint,
            "--peer-urls=" + peer));
    List<Process> tikv = start("tikv", this::tikv);
    try (Connections connections = new Connections(pdEndpoint)) {
      await("a first region", () -> PdClient.await(connections.pd().isBootstrapped()));
      await("three replicas", () -> connections.isReplicated(STORES));
      for (byte[] key : Keys.SPLITS) {
        await("a split", () -> connections.split(key));
      }
      BankWorkload bank = new BankWorkload(connections, "bank");
      bank.start(seed);
      awaitProgress(bank);

      List<Process> rutile = start("rutile", this::rutile);
      decommission(connections, "tikv", tikv);
      awaitProgress(bank);
      start("again", this::tikv);
      decommission(connections, "rutile", rutile);
      awaitProgress(bank);

      BankWorkload.Result result = bank.end();
      System.out.printf(
          "RESULT move-from-tikv seed=%d moves=%d failed=%d sums=%d%n",
          seed, result.transfers(), result.failed(), result.sums());
      assertThat(result.violations()).as("seed %d", seed).isEmpty();
    }
  }

  private void awaitProgress(BankWorkload bank) {
    int before = bank.transfers();
    await("the bank makes progress", () -> bank.transfers() > before + TRANSFERS);
  }

  private List<Process> start(String name, Launcher launcher) {
    List<Process> started = new ArrayList<>();
    for (int i = 0; i < STORES; i++) {
      String store = name + i;
      started.add(launch(store, launcher.command(store, "127.0.0.1:" + FreePorts.next())));
    }
    return started;
  }

  private List<String> tikv(String name, String address) {
    List<String> command = new ArrayList<>(List.of(System.getProperty("rutile.tikv")));
    command.addAll(options(name, address));
    return command;
  }

  private List<String> rutile(String name, String address) {
    List<String> command =
        new ArrayList<>(List.of(RutileProcess.launcher().toString(), "tikv-server"));
    command.addAll(options(name, address));
    return command;
  }

  private List<String> options(String name, String address) {
    return List.of(
        "--config=" + directory.resolve("tikv.toml"),
        "--pd=" + pdEndpoint,
        "--data-dir=" + directory.resolve(name),
        "--addr=" + address,
        "--status-addr=127.0.0.1:" + FreePorts.next(),
        "--labels=kind=" + name.replaceAll("\\d", ""));
  }

  /** Removes the stores through PD one at a time, then stops their processes. */
  private void decommission(Connections connections, String kind, List<Process> processes) {
    await(
        "all stores are known",
        () -> PdClient.await(connections.pd().getAllStores(true)).size() == 2 * STORES);
    PdCtlRunner ctl = new PdCtlRunner(directory, List.of(pdEndpoint));
    for (Store store : stores(connections, kind)) {
      ctl.run("store", "delete", Long.toString(store.getId()));
      await(
          store.getAddress() + " is empty",
          () -> stores(connections, kind).stream().noneMatch(s -> s.getId() == store.getId()));
    }
    processes.forEach(Process::destroy);
    servers.removeAll(processes);
  }

  private static List<Store> stores(Connections connections, String kind) {
    return PdClient.await(connections.pd().getAllStores(true)).stream()
        .filter(store ->
            store.getLabelsList().stream().anyMatch(label -> label.getValue().equals(kind)))
        .toList();
  }

  private Process launch(String name, List<String> command) {
    try {
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(directory.resolve(name + ".out").toFile());
      builder.environment().putAll(Map.of("RUTILE_HEAP", "384m"));
      Process server = builder.start();
      servers.add(server);
      return server;
    } catch (IOException e) {
      throw new IllegalStateException("cannot start " + command, e);
    }
  }

  private void await(String description, BooleanSupplier condition) {
    Awaitility.await(description)
        .atMost(TIMEOUT)
        .pollInterval(PAUSE)
        .pollInSameThread()
        .until(() -> {
          assertThat(servers).as("their output is in %s", directory).allMatch(Process::isAlive);
          return condition.getAsBoolean();
        });
  }
}
