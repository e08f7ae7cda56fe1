package io.rutile.cli;

import io.rutile.base.clock.Clock;
import io.rutile.base.file.Directories;
import io.rutile.base.file.TempDirectory;
import io.rutile.base.log.LogConfig;
import io.rutile.base.log.Logging;
import io.rutile.base.thread.Fatal;
import io.rutile.pd.PdServer;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.netty.DirectMemory;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.config.Machine;
import io.rutile.server.config.TikvConfig;
import io.rutile.server.node.LocalStore;
import io.rutile.server.node.StoreNode;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code rutile playground}: runs PD and a store in this process until a signal arrives. With
 * several stores, each gets its own process by default, so that it can be killed. These are the
 * production servers, with smaller caches.
 */
@Command(
    name = "playground",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Runs a local cluster: PD and one or more stores.")
final class PlaygroundCommand implements Callable<Integer> {
  @Option(
      names = "--stores",
      paramLabel = "N",
      defaultValue = "1",
      description =
          "Number of stores (default: ${DEFAULT-VALUE}). With more than one, each runs"
              + " in its own process and is restarted if killed")
  private int stores;

  @Option(
      names = "--pds",
      paramLabel = "N",
      defaultValue = "1",
      description = "Number of PD members: 1, 3 or 5 (default: ${DEFAULT-VALUE})")
  private int pds;

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description =
          "Directory that keeps the data across restarts (default: a temporary"
              + " directory, removed on exit)")
  private @Nullable Path dataDir;

  @Option(
      names = "--host",
      paramLabel = "HOST",
      defaultValue = "127.0.0.1",
      description = "Address to listen on (default: ${DEFAULT-VALUE})")
  private String host = "127.0.0.1";

  @Option(
      names = "--advertise-host",
      paramLabel = "HOST",
      description =
          "Host name or address advertised to clients (default: --host, or 127.0.0.1 if"
              + " that is a wildcard address such as 0.0.0.0)")
  private @Nullable String advertiseHost;

  @Option(
      names = "--pd-port",
      paramLabel = "PORT",
      defaultValue = "2379",
      description =
          "gRPC and HTTP port of PD (default: ${DEFAULT-VALUE}; 0 picks a free port)."
              + " Multiple members use two consecutive ports each, starting here")
  private int pdPort;

  @Option(
      names = "--kv-port",
      paramLabel = "PORT",
      defaultValue = "20160",
      description =
          "gRPC port of the first store; other stores use the following ports (default:"
              + " ${DEFAULT-VALUE})")
  private int kvPort;

  @Option(
      names = "--status-port",
      paramLabel = "PORT",
      defaultValue = "20180",
      description =
          "HTTP status port of the first store; other stores use the following ports"
              + " (default: ${DEFAULT-VALUE})")
  private int statusPort;

  @Option(
      names = "--api-version",
      paramLabel = "1|2",
      defaultValue = "1",
      description = "storage.api-version (default: ${DEFAULT-VALUE})")
  private int apiVersion;

  @Option(
      names = "--enable-ttl",
      description = "Enable TTL for RawKV keys (storage.enable-ttl); always on in API V2")
  private boolean enableTtl;

  @Option(
      names = "--one-process",
      description =
          "Run all stores in this process; uses fewer resources, but stores cannot be"
              + " killed individually")
  private boolean oneProcess;

  @Spec CommandSpec spec;

  @Override
  public Integer call() throws InterruptedException {
    checkOptions();
    PrintWriter out = spec.commandLine().getOut();
    DirectMemory.limit(Machine.current().budget().directBytes());
    return ForegroundProcess.run(process -> {
      Path directory = directory(process, out);
      Logging.start(LogConfig.defaults().withFile(directory.resolve("rutile.log").toString()));
      boolean isNew = !Files.exists(directory.resolve(storeName(0)));
      PlaygroundHosts hosts = PlaygroundHosts.of(host, advertiseHost);
      List<PdServer> members =
          PlaygroundPd.start(process, directory.resolve("pd"), hosts, pdPort, pds);
      List<Map<String, String>> settingsByStore = new ArrayList<>();
      for (int i = 0; i < stores; i++) {
        settingsByStore.add(storeSettings(directory, hosts, members, i));
      }
      List<StoreEndpoint> endpoints =
          stores == 1 || oneProcess
              ? settingsByStore.stream()
                  .map(settings -> startStore(process, config(settings)))
                  .toList()
              : StoreProcess.startAll(process, settingsByStore, out);
      if (isNew
          && stores >= PlaygroundReplicas.REPLICAS
          && !PlaygroundReplicas.await(pdEndpoints(hosts, members), Clock.system())) {
        out.println("Not all regions have three replicas yet.");
      }
      printEndpoints(out, members, endpoints);
      if (stores >= PlaygroundReplicas.REPLICAS && !oneProcess) {
        suggestFailover(out, pdEndpoints(hosts, members), endpoints);
      }
      out.println("Ctrl-C stops it.");
      out.flush();
    });
  }

  /** Returns the configuration of the store at {@code index}. */
  private Map<String, String> storeSettings(
      Path directory, PlaygroundHosts hosts, List<PdServer> members, int index) {
    String name = storeName(index);
    LocalStore store =
        new LocalStore(directory.resolve(name))
            .pd(String.join(",", pdEndpoints(hosts, members)))
            .set("server.addr", host + ":" + portFor(kvPort, index))
            .set("server.advertise-addr", hosts.advertise() + ":" + portFor(kvPort, index))
            .set("server.status-addr", host + ":" + portFor(statusPort, index))
            .set("storage.api-version", String.valueOf(apiVersion))
            .set("storage.enable-ttl", String.valueOf(enableTtl));
    if (stores > 1) { // A single store shares the playground's log instead.
      store.set("log.file.filename", directory.resolve(name + ".log").toString());
    }
    return store.items();
  }

  private static String storeName(int index) {
    return "tikv-" + (index + 1);
  }

  private static List<String> pdEndpoints(PlaygroundHosts hosts, List<PdServer> members) {
    return members.stream().map(member -> hosts.local() + ":" + member.clientPort()).toList();
  }

  static TikvConfig config(Map<String, String> items) {
    return TikvConfig.load(null, items, Machine.current());
  }

  /** Starts a store in this process. */
  static StoreEndpoint startStore(ForegroundProcess process, TikvConfig config) {
    LiveConfig live = new LiveConfig(config, null, Logging::setLevel);
    return StoreEndpoint.of(process.register(StoreNode.start(live, Fatal.haltProcess())));
  }

  private static int portFor(int firstPort, int i) {
    return firstPort == 0 ? 0 : firstPort + i;
  }

  private void checkOptions() {
    if (dataDir != null) {
      DataDirectories.rejectEmpty("--data-dir", dataDir.toString(), dataDir.resolve(storeName(0)));
    }
    if (stores < 1) {
      throw usageError("--stores " + stores + ": must be at least 1");
    }
    if (pds != 1 && pds != 3 && pds != 5) {
      throw usageError("--pds " + pds + ": must be 1, 3 or 5");
    }
    if (pds > 1 && pdPort == 0) {
      throw usageError("--pds " + pds + ": multiple PD members need fixed ports; set --pd-port");
    }
    if (apiVersion != 1 && apiVersion != 2) {
      throw usageError("--api-version " + apiVersion + ": must be 1 or 2");
    }
  }

  private ParameterException usageError(String text) {
    return new ParameterException(spec.commandLine(), text);
  }

  private Path directory(ForegroundProcess process, PrintWriter out) {
    Path configured = dataDir;
    if (configured != null) {
      return configured;
    }
    Path temporary = TempDirectory.create("rutile-playground-");
    process.register(() -> Directories.delete(temporary));
    out.println(
        "Data is in " + temporary + " and will be removed on exit (use --data-dir to keep it).");
    out.flush();
    return temporary;
  }

  private void printEndpoints(PrintWriter out, List<PdServer> members, List<StoreEndpoint> stores) {
    PdServer pd = members.getFirst();
    out.println("Cluster " + Long.toUnsignedString(pd.clusterId()) + " is up.");
    members.forEach(member -> out.println("  PD       " + member.clientUrl()));
    for (StoreEndpoint store : stores) {
      out.printf(
          Locale.ROOT,
          "  store %d  %s  (status http://%s, process %d)%n",
          store.storeId(),
          store.address(),
          store.statusAddress(),
          store.pid());
    }
    out.println("Dashboard: " + pd.clientUrl() + "/dashboard");
    out.println("Try it:");
    // In a source checkout, the launcher script is not on the PATH.
    String rutile = System.getenv().getOrDefault("RUTILE_COMMAND", "rutile");
    out.println("  " + rutile + " kv put hello world" + kvFlags(pd));
    out.println("  " + rutile + " kv get hello" + kvFlags(pd));
    out.println("  curl " + pd.clientUrl() + "/pd/api/v1/stores");
    out.println("  curl " + "http://" + stores.getFirst().statusAddress() + "/metrics");
  }

  private static void suggestFailover(
      PrintWriter out, List<String> pd, List<StoreEndpoint> stores) {
    long leader = PlaygroundReplicas.storeWithMostLeaders(pd, Clock.system()).orElse(0L);
    stores.stream()
        .filter(store -> store.storeId() == leader)
        .forEach(store ->
            out.println(
                "  kill -9 "
                    + store.pid()
                    + "   # store "
                    + leader
                    + ", which leads the most regions"));
  }

  /** Returns the flags that {@code rutile kv} needs for this cluster. */
  private String kvFlags(PdServer pd) {
    String endpoint = ChannelPool.withoutScheme(pd.clientUrl());
    String flags = endpoint.equals("127.0.0.1:2379") ? "" : " --pd " + endpoint;
    if (apiVersion == 2) {
      return flags + " --keyspace DEFAULT";
    }
    return enableTtl ? flags + " --raw" : flags; // API V1 with TTL does not support transactions.
  }
}
