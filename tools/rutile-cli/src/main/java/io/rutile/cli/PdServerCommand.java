package io.rutile.cli;

import io.rutile.base.clock.Clock;
import io.rutile.base.log.Logging;
import io.rutile.base.log.Redaction;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.release.Build;
import io.rutile.base.release.ReleaseVersion;
import io.rutile.base.thread.Fatal;
import io.rutile.pd.PdImport;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.pd.config.PdFile;
import io.rutile.pd.member.MemberFiles;
import io.rutile.rpc.netty.DirectMemory;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code rutile pd-server}: runs one PD member, with PD's flags and configuration file. Flags
 * override the file.
 */
@Command(
    name = "pd-server",
    mixinStandardHelpOptions = true,
    description = "Runs a Placement Driver (PD) member.")
final class PdServerCommand implements Callable<Integer> {
  private static final Logger LOG = LoggerFactory.getLogger(PdServerCommand.class);

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "Path of the TOML configuration file")
  private @Nullable Path config;

  @Option(names = "--config-check", description = "Validate the configuration and exit")
  private boolean configCheck;

  @Option(names = "--name", paramLabel = "NAME", description = "Name of this PD member")
  private @Nullable String name;

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "Data directory (default: default.NAME)")
  private @Nullable String dataDir;

  @Option(
      names = "--client-urls",
      paramLabel = "URL",
      description = "URLs to listen on for client traffic (default: http://127.0.0.1:2379)")
  private @Nullable String clientUrls;

  @Option(
      names = "--advertise-client-urls",
      paramLabel = "URL",
      description = "URLs advertised to clients (default: --client-urls)")
  private @Nullable String advertiseClientUrls;

  @Option(
      names = "--peer-urls",
      paramLabel = "URL",
      description =
          "URLs to listen on for traffic between PD members (default: http://127.0.0.1:2380)")
  private @Nullable String peerUrls;

  @Option(
      names = "--advertise-peer-urls",
      paramLabel = "URL",
      description = "URLs advertised to other PD members (default: --peer-urls)")
  private @Nullable String advertisePeerUrls;

  @Option(
      names = "--initial-cluster",
      paramLabel = "NAME=URL,...",
      description =
          "Names and peer URLs of the members that bootstrap the cluster (default: only"
              + " this member)")
  private @Nullable String initialCluster;

  @Option(
      names = "--initial-cluster-state",
      paramLabel = "new|existing",
      description =
          "With existing, a member without data joins the cluster or exits, and never"
              + " bootstraps a new one (default: new)")
  private @Nullable String initialClusterState;

  @Option(
      names = "--force-new-cluster",
      description =
          "Force a new one-member cluster from this member's data, after all other"
              + " members are permanently lost")
  private boolean forceNewCluster;

  @Option(
      names = "--join",
      paramLabel = "URL,...",
      description = "Client URLs of an existing PD cluster to join")
  private @Nullable String join;

  @Option(
      names = "--take-over",
      paramLabel = "URL,...",
      description =
          "Client URLs of a TiKV cluster's PD to take the cluster over from (one-time"
              + " migration)")
  private @Nullable String takeOver;

  @Option(
      names = "--rebuild-from",
      paramLabel = "ADDRESS,...",
      description =
          "Status address of at least one running store to rebuild PD from, after the data of all"
              + " members is lost")
  private @Nullable String rebuildFrom;

  @Option(
      names = "--cacert",
      paramLabel = "FILE",
      description = "PEM file of trusted CA certificates (sets security.cacert-path)")
  private @Nullable String cacert;

  @Option(
      names = "--cert",
      paramLabel = "FILE",
      description = "PEM file of this member's certificate (sets security.cert-path)")
  private @Nullable String cert;

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description = "PEM file of this member's private key (sets security.key-path)")
  private @Nullable String key;

  @Option(
      names = "--metrics-addr",
      paramLabel = "ADDRESS",
      description = "Ignored; Prometheus scrapes metrics from /metrics")
  @SuppressWarnings("UnusedVariable")
  private @Nullable String metricsAddress;

  @Option(
      names = {"-L", "--log-level"},
      paramLabel = "LEVEL",
      description = "Log level (sets log.level)")
  private @Nullable String logLevel;

  @Option(
      names = "--log-file",
      paramLabel = "FILE",
      description = "File to log to instead of standard error (sets log.file.filename)")
  private @Nullable String logFile;

  /** Deployment tools pass {@code services api} here for a cluster with microservices. */
  @Parameters(
      hidden = true,
      paramLabel = "services",
      description = "Rejected: PD microservices are not supported")
  private List<String> positionalArguments = List.of();

  @Spec CommandSpec spec;

  @Override
  public Integer call() throws InterruptedException {
    if (!positionalArguments.isEmpty()) {
      throw new ParameterException(
          spec.commandLine(),
          positionalArguments.getFirst().equals("services")
              ? "PD microservices are not supported: deploy PD in its default mode"
              : "unexpected argument: " + positionalArguments.getFirst());
    }
    if (rebuildFrom != null && (takeOver != null || forceNewCluster)) {
      throw new ParameterException(
          spec.commandLine(),
          "--rebuild-from cannot be combined with --take-over or --force-new-cluster");
    }
    if (configCheck) {
      PdFile.load(config, configOverrides(), hostName()); // This overload rejects unknown settings.
    }
    List<String> warnings = new ArrayList<>();
    PdFile loaded = PdFile.load(config, configOverrides(), hostName(), warnings::add);
    String directory = Objects.requireNonNull(loaded.dataDir());
    DataDirectories.rejectEmpty(
        "data-dir",
        directory,
        MemberFiles.raftLog(MemberFiles.memberDirectory(Path.of(directory))));
    if (configCheck) {
      warnings.forEach(spec.commandLine().getErr()::println);
      spec.commandLine().getOut().println("config check successful");
      return 0;
    }
    Logging.start(loaded.log());
    for (String warning :
        warnings) { // With a method reference, the log would name ArrayList as the caller.
      LOG.warn(warning);
    }
    Redaction.set(Redaction.Mode.of(loaded.security().redactInfoLog()));
    DirectMemory.markServerProcess();
    PdServerConfig member = PdServerConfig.of(loaded);
    LOG.atInfo()
        .addKeyValue("version", Build.VERSION)
        .addKeyValue("compatible_tikv", ReleaseVersion.CURRENT)
        .addKeyValue("java", Runtime.version())
        .addKeyValue("pid", ProcessHandle.current().pid())
        .addKeyValue("name", member.name())
        .addKeyValue("data_dir", member.dataDir())
        .addKeyValue("client_url", member.clientUrl())
        .addKeyValue("peer_url", member.peerUrl())
        .addKeyValue("initial_cluster", member.initialCluster())
        .addKeyValue("join", member.join())
        .log("starting PD member; it serves requests once a majority of members is up");
    if (rebuildFrom != null) {
      PdImport.rebuild(member, List.of(rebuildFrom.split(",")));
    }
    if (takeOver != null) {
      PdImport.takeOver(member, List.of(takeOver.split(",")));
      PortWaiter.awaitFree(member.clientUrl());
    }
    return ForegroundProcess.run(process ->
        process.register(
            PdServer.start(
                member,
                Clock.system(),
                new MetricRegistry(),
                PdServer.lingerIfRemoved(Fatal.haltProcess()))));
  }

  private Map<String, String> configOverrides() {
    Map<String, String> items = new LinkedHashMap<>();
    putIfSet(items, "name", name);
    putIfSet(items, "data-dir", dataDir);
    putIfSet(items, "client-urls", clientUrls);
    putIfSet(items, "advertise-client-urls", advertiseClientUrls);
    putIfSet(items, "peer-urls", peerUrls);
    putIfSet(items, "advertise-peer-urls", advertisePeerUrls);
    putIfSet(items, "initial-cluster", initialCluster);
    putIfSet(items, "initial-cluster-state", initialClusterState);
    putIfSet(items, "force-new-cluster", forceNewCluster ? "true" : null);
    putIfSet(items, "join", join);
    putIfSet(items, "security.cacert-path", cacert);
    putIfSet(items, "security.cert-path", cert);
    putIfSet(items, "security.key-path", key);
    putIfSet(items, "log.level", logLevel);
    putIfSet(items, "log.file.filename", logFile);
    return items;
  }

  private static void putIfSet(Map<String, String> items, String key, @Nullable String value) {
    if (value != null) {
      items.put(key, value);
    }
  }

  private static String hostName() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return "localhost";
    }
  }
}
