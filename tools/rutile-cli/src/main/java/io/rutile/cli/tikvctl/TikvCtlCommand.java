package io.rutile.cli.tikvctl;

import io.rutile.base.clock.Clock;
import io.rutile.cli.command.PdEndpoints;
import io.rutile.client.debug.DebugClient;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.server.config.Machine;
import io.rutile.server.config.TikvConfig;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code rutile tikv-ctl}: inspects and repairs a stopped store ({@code --data-dir}) or a running
 * one ({@code --host}). The exit code is 0 on success, 1 on failure, and 2 on a usage error. As in
 * TiKV, {@code bad-regions} succeeds even if it lists regions; {@code bad-ssts} fails if it lists
 * files.
 */
@Command(
    name = "tikv-ctl",
    mixinStandardHelpOptions = true,
    description = "Inspects and repairs a running or stopped store.",
    synopsisSubcommandLabel = "COMMAND")
public final class TikvCtlCommand implements Callable<Integer> {
  /** The subcommands, in the order that the help lists them. */
  public static final List<Class<?>> SUBCOMMANDS =
      List.of(
          RaftCommands.class,
          DataCommands.Size.class,
          DataCommands.Print.class,
          DataCommands.RawScan.class,
          CompactCommands.Compact.class,
          CompactCommands.CompactCluster.class,
          MvccCommands.Scan.class,
          MvccCommands.Mvcc.class,
          DiffCommand.class,
          RecoverMvccCommand.class,
          PropertyCommands.RegionPropertiesCommand.class,
          PropertyCommands.RangePropertiesCommand.class,
          PropertyCommands.ReadProgressCommand.class,
          FlashbackCommands.Flashback.class,
          FlashbackCommands.ResetToVersion.class,
          RecoveryCommands.Tombstone.class,
          RecoveryCommands.UnsafeRecover.class,
          RecoveryCommands.RecreateRegion.class,
          IdentityCommands.BadRegions.class,
          IdentityCommands.BadSsts.class,
          IdentityCommands.ShowClusterId.class,
          IdentityCommands.StoreId.class,
          OnlineCommands.Metrics.class,
          OnlineCommands.ModifyConfig.class,
          OnlineCommands.ConsistencyCheck.class,
          OnlineCommands.SplitRegion.class);

  private static final Duration PD_TIMEOUT = Duration.ofSeconds(20);

  @Option(
      names = {"-d", "--data-dir"},
      paramLabel = "DIR",
      description = "Data directory of a stopped store (local mode)")
  private @Nullable String dataDir;

  @Option(
      names = {"-c", "--config"},
      paramLabel = "FILE",
      description = "Path of the store's configuration file")
  private @Nullable Path config;

  @Mixin Connection connection;

  @Option(names = "--to-hex", paramLabel = "KEY", description = "Convert an escaped key to hex")
  private @Nullable String toHex;

  @Option(
      names = "--to-escaped",
      paramLabel = "HEX",
      description = "Convert a hex key to escaped form")
  private @Nullable String toEscaped;

  @Option(
      names = "--encode",
      paramLabel = "KEY",
      description = "Encode an escaped key in the memcomparable format of region boundaries")
  private @Nullable String encode;

  @Option(
      names = "--decode",
      paramLabel = "KEY",
      description = "Decode an escaped engine key to the user key")
  private @Nullable String decode;

  @Spec CommandSpec spec;

  @Override
  public Integer call() {
    boolean done =
        printConversion(toHex, key -> HexFormat.of().withUpperCase().formatHex(unescape(key)));
    done |= printConversion(toEscaped, hex -> KeyText.escape(KeyText.ofHex(hex)));
    done |= printConversion(encode, key -> KeyText.escape(EngineKeys.encode(unescape(key))));
    done |= printConversion(decode, key -> KeyText.escape(EngineKeys.decode(unescape(key))));
    if (!done) {
      throw new ParameterException(spec.commandLine(), "no command given");
    }
    return 0;
  }

  private boolean printConversion(@Nullable String argument, Function<String, String> converter) {
    if (argument != null) {
      print(converter.apply(argument));
    }
    return argument != null;
  }

  private static byte[] unescape(String key) {
    return KeyText.unescape(key);
  }

  void print(String line) {
    PrintWriter out = spec.commandLine().getOut();
    out.println(line);
    out.flush();
  }

  TikvConfig requireConfig() {
    if (dataDir == null && config == null) {
      throw new ParameterException(spec.commandLine(), "--data-dir or --config is required");
    }
    return loadConfig();
  }

  private TikvConfig loadConfig() {
    Map<String, String> items = new LinkedHashMap<>();
    if (dataDir != null) {
      items.put("storage.data-dir", dataDir);
    }
    return TikvConfig.load(config, items, Machine.current());
  }

  /** Runs {@code work} on the running store at {@code --host}, or else on the stopped one. */
  int withAnyStore(Consumer<? super StoreView> work) {
    return connection.host == null ? withLocalStore(work) : withRemoteStore(work);
  }

  /** Runs {@code work} on the store at {@code --host}. */
  int withRemoteStore(Consumer<? super RemoteStore> work) {
    String host = connection.host;
    if (host == null) {
      throw new ParameterException(
          spec.commandLine(), "--host is required: this command needs a running store");
    }
    return withChannels(channels -> {
      work.accept(new RemoteStore(new DebugClient(channels, host)));
      return 0;
    });
  }

  <T> T withChannels(Function<ChannelPool, T> work) {
    return connection.withChannels(
        () -> config == null ? null : loadConfig().security().tls().orElse(null), work);
  }

  /** Opens the stopped store, runs {@code work} on it, and closes it. */
  int withLocalStore(Consumer<? super LocalStore> work) {
    try (LocalStore store = LocalStore.open(requireConfig())) {
      work.accept(store);
    }
    return 0;
  }

  <T> T withPd(List<String> endpoints, Function<PdClient, T> work) {
    PdEndpoints.requireReachable(endpoints);
    return withChannels(channels -> {
      try (PdClient pd = GrpcPdClient.connect(channels, endpoints, Clock.system(), PD_TIMEOUT)) {
        return work.apply(pd);
      }
    });
  }

  /** Runs {@code work} with a client of the PD at {@code --pd}. */
  <T> T withPd(Function<PdClient, T> work) {
    if (connection.pd == null) {
      throw new ParameterException(spec.commandLine(), "--pd is required");
    }
    return withPd(connection.pd, work);
  }
}
