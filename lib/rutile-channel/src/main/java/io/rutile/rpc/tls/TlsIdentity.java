package io.rutile.rpc.tls;

import io.grpc.netty.GrpcSslContexts;
import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.rutile.base.clock.DaemonThreads;
import io.rutile.base.tls.TlsFiles;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * A process's certificate, private key and trusted CAs. A daemon thread polls the files about once
 * a second. After a change, new connections use the new files and existing ones are unaffected.
 * Unusable files are ignored until they are fixed.
 *
 * <p>It uses the JDK's TLS engine. Netty's BoringSSL saves about 2 microseconds per small record,
 * but refuses peers with Ed25519 or P-521 keys, and has no setting to accept them.
 *
 * <p>Thread-safe. Its creator closes it after the servers and channels that use it.
 */
public final class TlsIdentity implements AutoCloseable {
  /** The default interval between checks of the files. */
  public static final long RELOAD_MILLIS = 1_000;

  /**
   * The session timeout. A resumed session does not recheck its certificates, even if they were
   * replaced or have expired. The JDK cannot disable resumption, so the shortest timeout is used
   * instead. Other clients may ignore the timeout, and resume sessions until this server's files
   * change.
   */
  private static final int SESSION_TIMEOUT_SECONDS = 1;

  private final TlsFiles files;
  private final ScheduledExecutorService reloader;
  private final AdvancedTlsX509KeyManager keyManager;
  private final AdvancedTlsX509TrustManager trustManager;
  private final SslContext client;
  private final SSLContext httpClient;
  private final Set<String> names = new CopyOnWriteArraySet<>();
  private volatile SslContext server;
  private volatile SslContext httpServer;

  private TlsIdentity(
      TlsFiles files,
      ScheduledExecutorService reloader,
      AdvancedTlsX509KeyManager keyManager,
      AdvancedTlsX509TrustManager trustManager)
      throws IOException, GeneralSecurityException {
    this.files = files;
    this.reloader = reloader;
    this.keyManager = keyManager;
    this.trustManager = trustManager;
    this.client =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
            .sessionTimeout(SESSION_TIMEOUT_SECONDS)
            .keyManager(keyManager)
            .trustManager(trustManager)
            .build();
    this.httpClient = SSLContext.getInstance("TLS");
    httpClient.init(new KeyManager[] {keyManager}, new TrustManager[] {trustManager}, null);
    httpClient.getClientSessionContext().setSessionTimeout(SESSION_TIMEOUT_SECONDS);
    onLoaded();
  }

  /**
   * Rebuilds the server contexts. New contexts have new ticket keys, so that clients cannot resume
   * sessions established with the old files.
   */
  private void onLoaded() throws IOException {
    names.add(name());
    // gRPC clients offer only HTTP/2. A client that also offers HTTP/1.1 wants the HTTP API.
    server =
        GrpcSslContexts.configure(SslContextBuilder.forServer(keyManager), SslProvider.JDK)
            .sessionTimeout(SESSION_TIMEOUT_SECONDS)
            .trustManager(trustManager)
            .clientAuth(ClientAuth.REQUIRE)
            .applicationProtocolConfig(
                alpnConfig(ApplicationProtocolNames.HTTP_1_1, ApplicationProtocolNames.HTTP_2))
            .build();
    httpServer =
        SslContextBuilder.forServer(keyManager)
            .sslProvider(SslProvider.JDK)
            .sessionTimeout(SESSION_TIMEOUT_SECONDS)
            .trustManager(trustManager)
            .clientAuth(files.allowedNames().isAny() ? ClientAuth.OPTIONAL : ClientAuth.REQUIRE)
            .applicationProtocolConfig(alpnConfig(ApplicationProtocolNames.HTTP_1_1))
            .build();
  }

  /**
   * @throws TlsException if a file is missing or malformed, or the key does not match
   */
  public static TlsIdentity load(TlsFiles files) {
    return load(files, RELOAD_MILLIS);
  }

  /**
   * @param reloadMillis the interval between checks of the files
   * @throws TlsException if a file is missing or malformed, or the key does not match
   */
  public static TlsIdentity load(TlsFiles files, long reloadMillis) {
    ScheduledExecutorService reloader =
        Executors.newSingleThreadScheduledExecutor(new DaemonThreads("tls-reload"));
    try {
      AdvancedTlsX509KeyManager keyManager = new AdvancedTlsX509KeyManager();
      AdvancedTlsX509TrustManager trustManager = AdvancedTlsX509TrustManager.newBuilder().build();
      TlsReload reload = new TlsReload(files, keyManager, trustManager);
      reload.load();
      TlsIdentity identity = new TlsIdentity(files, reloader, keyManager, trustManager);
      reloader.scheduleWithFixedDelay(
          () -> reload.reloadIfChanged(identity::onLoaded),
          reloadMillis,
          reloadMillis,
          TimeUnit.MILLISECONDS);
      return identity;
    } catch (TlsException e) {
      reloader.shutdownNow();
      throw e;
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      reloader.shutdownNow();
      throw new TlsException(
          "failed to set up TLS with "
              + files.cert()
              + ", "
              + files.key()
              + " and "
              + files.ca()
              + ": "
              + e.getMessage(),
          e);
    }
  }

  public TlsFiles files() {
    return files;
  }

  /** This process's name for access rules. */
  public String name() {
    return PeerNames.name(
        keyManager.getCertificateChain(keyManager.chooseServerAlias("", null, null))[0]);
  }

  /** Every name used since startup. A connection keeps the name that it was opened with. */
  public List<String> usedNames() {
    return List.copyOf(names);
  }

  /** The context for a new connection to a port with both gRPC and HTTP. Requires mutual TLS. */
  public SslContext serverContext() {
    return server;
  }

  /**
   * The context for a new connection to an HTTP-only port. As on TiKV's status port, a client
   * certificate is required only if allowed names are configured. It is always requested, for
   * access control.
   */
  public SslContext httpServerContext() {
    return httpServer;
  }

  /** Selects the first of these protocols that the client offers. */
  private static ApplicationProtocolConfig alpnConfig(String... protocols) {
    return new ApplicationProtocolConfig(
        ApplicationProtocolConfig.Protocol.ALPN,
        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
        protocols);
  }

  public SslContext clientContext() {
    return client;
  }

  /** The client context for {@code java.net.http}. */
  public SSLContext httpClientContext() {
    return httpClient;
  }

  @Override
  public void close() {
    reloader.shutdownNow();
  }
}
