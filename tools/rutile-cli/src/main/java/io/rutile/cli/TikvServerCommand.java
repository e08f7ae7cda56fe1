package io.rutile.cli;

import io.rutile.base.config.ConfigItem;
import io.rutile.base.config.ConfigMapper;
import io.rutile.base.log.Logging;
import io.rutile.base.log.Redaction;
import io.rutile.base.memory.MemoryBudget;
import io.rutile.base.thread.Fatal;
import io.rutile.rpc.http.IndentedJson;
import io.rutile.rpc.netty.DirectMemory;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.config.Machine;
import io.rutile.server.config.TikvConfig;
import io.rutile.server.node.StoreNode;
import io.rutile.server.service.SlowLog;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code rutile tikv-server}: runs one store, with TiKV's flags and configuration file. Flags
 * override the file.
 */
@Command(
    name = "tikv-server",
    mixinStandardHelpOptions = true,
    description = "Runs a store (TiKV server).")
final class TikvServerCommand implements Callable<Integer> {
  private static final Logger LOG = LoggerFactory.getLogger(TikvServerCommand.class);

  @Option(
      names = {"-C", "--config"},
      paramLabel = "FILE",
      description = "Path of the TOML configuration file")
  private @Nullable Path config;

  @Option(names = "--config-check", description = "Validate the configuration and exit")
  private boolean configCheck;

  @Option(
      names = "--config-info",
      paramLabel = "FORMAT",
      description =
          "Print every configuration item with its default and current value in the"
              + " given format (json) and exit")
  private @Nullable String configInfo;

  @Option(
      names = "--print-sample-config",
      description = "Print a sample configuration file with all defaults and exit")
  private boolean printSampleConfig;

  @Option(
      names = {"-A", "--addr"},
      paramLabel = "ADDR",
      description = "Address to listen on for gRPC (sets server.addr)")
  private @Nullable String addr;

  @Option(
      names = "--advertise-addr",
      paramLabel = "ADDR",
      description =
          "gRPC address that clients and other stores connect to (sets server.advertise-addr)")
  private @Nullable String advertiseAddr;

  @Option(
      names = "--status-addr",
      paramLabel = "ADDR",
      description = "Address to listen on for HTTP status and metrics (sets server.status-addr)")
  private @Nullable String statusAddr;

  @Option(
      names = "--advertise-status-addr",
      paramLabel = "ADDR",
      description =
          "HTTP status address that the store reports to PD (sets server.advertise-status-addr)")
  private @Nullable String advertiseStatusAddr;

  /** Accepted for TiKV's scripts and ignored: metrics are scraped, not pushed to a gateway. */
  @Option(names = "--metrics-addr", paramLabel = "ADDR", hidden = true)
  @SuppressWarnings("UnusedVariable")
  private @Nullable String metricsAddr;

  @Option(
      names = {"-s", "--data-dir", "--store"},
      paramLabel = "DIR",
      description = "Data directory (sets storage.data-dir)")
  private @Nullable String dataDir;

  @Option(
      names = "--capacity",
      paramLabel = "SIZE",
      description = "Disk capacity that the store reports to PD (sets raftstore.capacity)")
  private @Nullable String capacity;

  @Option(
      names = {"--pd", "--pd-endpoints", "--pd-endpoint"},
      paramLabel = "ADDR,...",
      description = "PD endpoints, separated by commas (sets pd.endpoints)")
  private @Nullable List<String> pdEndpoints;

  @Option(
      names = {"--labels", "--label"},
      paramLabel = "KEY=VALUE,...",
      description = "Store labels for placement, as KEY=VALUE pairs (sets server.labels)")
  private @Nullable List<String> labels;

  @Option(
      names = {"-L", "--log-level", "--log"},
      paramLabel = "LEVEL",
      description = "Log level (sets log.level)")
  private @Nullable String logLevel;

  @Option(
      names = {"-f", "--log-file"},
      paramLabel = "FILE",
      description = "File to log to instead of standard error (sets log.file.filename)")
  private @Nullable String logFile;

  @Spec CommandSpec spec;

  @Override
  public Integer call() throws InterruptedException {
    PrintWriter out = spec.commandLine().getOut();
    if (printSampleConfig) {
      out.print(TikvConfig.mapper().sample());
      return 0;
    }
    if (configInfo != null && !configInfo.equals("json")) {
      throw new ParameterException(
          spec.commandLine(), "--config-info " + configInfo + ": only json is supported");
    }
    if (configCheck) {
      TikvConfig.load(
          config, configOverrides(), Machine.current()); // This overload rejects unknown settings.
    }
    List<String> warnings = new ArrayList<>();
    TikvConfig loaded =
        TikvConfig.load(config, configOverrides(), Machine.current(), warnings::add);
    DataDirectories.rejectEmpty("storage.data-dir", loaded.storage().dataDir(), loaded.engineDir());
    if (configInfo != null) {
      out.println(configInfo(loaded));
      return 0;
    }
    if (configCheck) {
      warnings.forEach(spec.commandLine().getErr()::println);
      out.println("config check successful");
      return 0;
    }
    Logging.start(loaded.log());
    if (!loaded.slowLogFile().isEmpty()) {
      Logging.redirectToFile(SlowLog.LOGGER, loaded.slowLogFile(), loaded.log());
    }
    for (String warning :
        warnings) { // With a method reference, the log would name ArrayList as the caller.
      LOG.warn(warning);
    }
    Redaction.set(Redaction.Mode.of(loaded.security().redactInfoLog()));
    MemoryBudget memory = loaded.memory(Machine.current());
    DirectMemory.limit(memory.directBytes());
    if (memory.fits()) {
      LOG.info("{}", memory);
    } else {
      LOG.warn(
          "{}: the process may run out of memory and be killed; lower the memory settings", memory);
    }
    LiveConfig live = new LiveConfig(loaded, config, Logging::setLevel);
    return ForegroundProcess.run(
        process -> process.register(new RestartingStore(live, Fatal.haltProcess())));
  }

  private Map<String, String> configOverrides() {
    Map<String, String> items = new LinkedHashMap<>();
    putIfSet(items, "server.addr", addr);
    putIfSet(items, "server.advertise-addr", advertiseAddr);
    putIfSet(items, "server.status-addr", statusAddr);
    putIfSet(items, "server.advertise-status-addr", advertiseStatusAddr);
    putIfSet(items, "storage.data-dir", dataDir);
    putIfSet(items, "raftstore.capacity", capacity);
    // TiUP passes --pd "" when it checks a configuration file. In a real start, an empty value is
    // an error.
    if (!(configCheck && "".equals(joined(pdEndpoints)))) {
      putIfSet(items, "pd.endpoints", joined(pdEndpoints));
    }
    putIfSet(items, "server.labels", joined(labels));
    putIfSet(items, "log.level", logLevel);
    putIfSet(items, "log.file.filename", logFile);
    return items;
  }

  private static void putIfSet(Map<String, String> items, String key, @Nullable String value) {
    if (value != null) {
      items.put(key, value);
    }
  }

  private static @Nullable String joined(@Nullable List<String> parts) {
    return parts == null ? null : String.join(",", parts);
  }

  /** Renders {@code --config-info json}: every item with its default and current value. */
  private static String configInfo(TikvConfig config) {
    ConfigMapper<TikvConfig> mapper = TikvConfig.mapper();
    Map<String, @Nullable Object> defaults = mapper.values(mapper.defaults());
    Map<String, @Nullable Object> values = mapper.values(config);
    List<Map<String, @Nullable Object>> parameters = new ArrayList<>();
    for (ConfigItem item : mapper.items()) {
      Map<String, @Nullable Object> parameter = new LinkedHashMap<>();
      parameter.put("Name", item.key());
      parameter.put("DefaultValue", ConfigMapper.toDisplayValue(defaults.get(item.key())));
      parameter.put("ValueInFile", ConfigMapper.toDisplayValue(values.get(item.key())));
      parameters.add(parameter);
    }
    Map<String, Object> info = new LinkedHashMap<>();
    info.put("Version", StoreNode.TIKV_VERSION);
    info.put("Parameters", parameters);
    return IndentedJson.WRITER.writeValueAsString(info);
  }
}
