package io.rutile.cli;

import io.rutile.base.file.TempDirectory;
import io.rutile.base.log.LogConfig;
import io.rutile.base.log.Logging;
import io.rutile.cli.pdctl.TlsFlags;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.HostPort;
import io.rutile.rpc.netty.DirectMemory;
import io.rutile.server.gateway.Gateway;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code rutile gateway}: runs a proxy for clients that cannot reach PD and the stores directly.
 */
@Command(
    name = "gateway",
    mixinStandardHelpOptions = true,
    description = "Runs a gateway: one address for clients that cannot reach PD and the stores.")
final class GatewayCommand implements Callable<Integer> {
  @Option(
      names = "--pd",
      paramLabel = "HOST:PORT",
      split = ",",
      defaultValue = "${env:RUTILE_PD:-127.0.0.1:2379}",
      description = "PD endpoints (default: the variable RUTILE_PD, or 127.0.0.1:2379)")
  private List<String> pd = List.of();

  @Option(
      names = "--addr",
      paramLabel = "HOST:PORT",
      description = "Address to listen on (default: 127.0.0.1:2378)")
  private String address = "127.0.0.1:2378";

  @Option(
      names = "--advertise-addr",
      paramLabel = "HOST:PORT",
      description = "Address advertised to clients (default: the one that each client has dialed)")
  private @Nullable String advertised;

  @Mixin private TlsFlags tls = new TlsFlags();

  @Spec CommandSpec spec;

  @Override
  public Integer call() throws InterruptedException {
    if (pd.isEmpty()) {
      throw new ParameterException(spec.commandLine(), "--pd needs at least one endpoint");
    }
    pd.forEach(endpoint -> parse("--pd", ChannelPool.withoutScheme(endpoint)));
    if (advertised != null) {
      parse("--advertise-addr", advertised);
    }
    var config = new Gateway.Config(parse("--addr", address), advertised, pd, tls.files());
    TempDirectory.configureLibraries();
    Logging.start(LogConfig.defaults());
    DirectMemory.markServerProcess();
    return ForegroundProcess.run(process -> process.register(Gateway.start(config)));
  }

  private HostPort parse(String flag, String value) {
    String message = flag + " must be HOST:PORT, not \"" + value + '"';
    try {
      HostPort parsed = HostPort.parse(value);
      if (!value.equals(parsed.host() + ":" + parsed.port())) {
        throw new ParameterException(spec.commandLine(), message);
      }
      return parsed;
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), message, e);
    }
  }
}
