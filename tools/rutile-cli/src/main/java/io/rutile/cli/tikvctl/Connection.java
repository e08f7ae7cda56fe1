package io.rutile.cli.tikvctl;

import io.rutile.base.tls.AllowedNames;
import io.rutile.base.tls.TlsFiles;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.tls.TlsIdentity;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags for connecting to a running store and to PD. */
final class Connection {
  @Option(
      names = "--host",
      paramLabel = "HOST:PORT",
      description =
          "Address of a running store (remote mode); otherwise the files of a stopped"
              + " store are used")
  @Nullable String host;

  @Option(
      names = "--pd",
      split = ",",
      paramLabel = "HOST:PORT,...",
      defaultValue = "${env:RUTILE_PD}",
      description = "PD endpoints (default: the variable RUTILE_PD)")
  @Nullable List<String> pd;

  @Option(names = "--ca-path", paramLabel = "FILE", description = "CA certificate for TLS")
  private @Nullable Path ca;

  @Option(names = "--cert-path", paramLabel = "FILE", description = "Client certificate for TLS")
  private @Nullable Path cert;

  @Option(
      names = "--key-path",
      paramLabel = "FILE",
      description = "Private key of the client certificate")
  private @Nullable Path key;

  /**
   * Runs {@code work} with a channel pool, then closes the pool.
   *
   * @param defaultTls supplies the certificates if no flag names any; null means plaintext
   */
  <T> T withChannels(Supplier<@Nullable TlsFiles> defaultTls, Function<ChannelPool, T> work) {
    TlsFiles files = tlsFromFlags();
    files = files == null ? defaultTls.get() : files;
    try (TlsIdentity tls = files == null ? null : TlsIdentity.load(files);
        ChannelPool channels = new ChannelPool(ChannelOptions.of(tls))) {
      return work.apply(channels);
    }
  }

  private @Nullable TlsFiles tlsFromFlags() {
    if (ca == null && cert == null && key == null) {
      return null;
    }
    if (ca == null || cert == null || key == null) {
      throw new TikvCtlException("--ca-path, --cert-path and --key-path must be given together");
    }
    return new TlsFiles(ca, cert, key, AllowedNames.ANY);
  }
}
