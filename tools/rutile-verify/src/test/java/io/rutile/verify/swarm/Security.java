package io.rutile.verify.swarm;

import io.rutile.base.tls.TlsFiles;
import io.rutile.client.ClientOptions;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.tls.TlsIdentity;
import io.rutile.verify.server.Certificates;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * How the servers, clients and tools of a run connect: with mutual TLS, or in plain text.
 * Thread-safe.
 */
final class Security implements AutoCloseable {
  private static final String COMMON_NAME = "swarm";

  private final Optional<TlsIdentity> identity;

  Security(boolean tls, Path directory) throws IOException {
    try {
      identity =
          tls
              ? Optional.of(TlsIdentity.load(Certificates.create(directory).issue(COMMON_NAME)))
              : Optional.empty();
    } catch (Exception e) {
      throw new IOException("failed to create certificates", e);
    }
  }

  String url(int port) {
    return (identity.isPresent() ? "https" : "http") + "://127.0.0.1:" + port;
  }

  /** TOML for a server. Stores and PD have different keys for the CA. */
  String config(String caKey) {
    return files()
        .map(files ->
"""
security.%s = "%s"
security.cert-path = "%s"
security.key-path = "%s"
security.cert-allowed-cn = ["%s"]
"""
                .formatted(caKey, files.ca(), files.cert(), files.key(), COMMON_NAME))
        .orElse("");
  }

  List<String> flags(String caFlag) {
    return files()
        .map(files ->
            List.of(caFlag + "=" + files.ca(), "--cert=" + files.cert(), "--key=" + files.key()))
        .orElse(List.of());
  }

  ChannelOptions channelOptions() {
    return identity
        .map(tls -> ChannelOptions.DEFAULT.withTls(tls.clientContext()))
        .orElse(ChannelOptions.DEFAULT);
  }

  ClientOptions secure(ClientOptions options) {
    return files()
        .map(files -> options.withTls(files.ca(), files.cert(), files.key()))
        .orElse(options);
  }

  HttpClient newHttpClient() {
    HttpClient.Builder client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    identity.ifPresent(tls -> client.sslContext(tls.httpClientContext()));
    return client.build();
  }

  private Optional<TlsFiles> files() {
    return identity.map(TlsIdentity::files);
  }

  @Override
  public void close() {
    identity.ifPresent(TlsIdentity::close);
  }
}
