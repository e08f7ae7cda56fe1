package io.rutile.server.gateway;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.ThreadTimers;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.tls.TlsFiles;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.rpc.buffers.NetworkBuffers;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.HostPort;
import io.rutile.rpc.channel.IdentityCheck;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import io.rutile.rpc.netty.EventLoops;
import io.rutile.rpc.server.CallProxy;
import io.rutile.rpc.server.GrpcServerConfig;
import io.rutile.rpc.server.OnePortServer;
import io.rutile.rpc.tls.TlsIdentity;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running gateway, which proxies PD and all stores behind a single address. One event loop serves
 * the connections to both clients and servers, so a request never changes threads, and only one
 * message at a time is on the heap without being charged to the memory quota.
 *
 * <p>Owned by the thread that starts it.
 */
public final class Gateway implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Gateway.class);
  private static final Duration PD_CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final long SHUTDOWN_GRACE_MILLIS = 1_000;

  /**
   * @param listen port 0 picks a free port
   * @param advertised the {@code host:port} to give to clients; null to use the address that each
   *     client dialed
   */
  public record Config(
      HostPort listen,
      @Nullable String advertised,
      List<String> pdEndpoints,
      @Nullable TlsFiles tls) {}

  private final Deque<Runnable> closeActions = new ArrayDeque<>();
  private int port;

  private Gateway() {}

  /** Waits for PD, however long that takes, and only then opens the port. */
  public static Gateway start(Config config) {
    return start(config, new MemoryQuota(GrpcServerConfig.defaults().memoryQuotaBytes()));
  }

  static Gateway start(Config config, MemoryQuota quota) {
    Gateway gateway = new Gateway();
    try {
      gateway.open(config, quota);
      return gateway;
    } catch (RuntimeException e) {
      gateway.close();
      throw e;
    }
  }

  private void open(Config config, MemoryQuota quota) {
    TlsIdentity tls = config.tls() == null ? null : TlsIdentity.load(config.tls());
    if (tls != null) {
      closeActions.push(tls::close);
    }
    EventLoops loop = EventLoops.create("gateway", 1);
    closeActions.push(loop::close);
    ChannelPool pdChannels = new ChannelPool(ChannelOptions.of(tls), loop);
    closeActions.push(pdChannels::close);
    PdClient pd = awaitPd(pdChannels, config.pdEndpoints());
    closeActions.push(pd::close);
    ChannelPool forwardingChannels = ChannelPool.forForwarding(forwardingOptions(tls, quota), loop);
    closeActions.push(forwardingChannels::close);
    ThreadTimers timers = new ThreadTimers("gateway-timer");
    closeActions.push(timers::close);
    Topology topology = Topology.start(pd, forwardingChannels, timers);

    OnePortServer.Builder builder =
        OnePortServer.builder()
            .address(config.listen().host(), config.listen().port())
            .eventLoops(loop)
            .onEventLoop()
            .tls(tls)
            .memoryQuota(quota)
            .networkBuffers(networkBuffers())
            .routes(routes())
            .interceptor(new IdentityCheck(pd::clusterId, () -> 0))
            .interceptor(new CallerHeaders());
    new PdCalls(topology, config.advertised()).services().forEach(builder::service);
    new StoreCalls(topology, quota, loop.current()).services().forEach(builder::service);
    OnePortServer server = builder.start();
    closeActions.push(() -> server.shutdown(SHUTDOWN_GRACE_MILLIS));
    port = server.port();
    LOG.atInfo()
        .addKeyValue("address", config.listen().host() + ":" + port)
        .addKeyValue("cluster_id", pd.clusterId())
        .log("gateway is serving");
  }

  private static PdClient awaitPd(ChannelPool channels, List<String> endpoints) {
    while (true) {
      try {
        return GrpcPdClient.connect(channels, endpoints, Clock.system(), PD_CONNECT_TIMEOUT);
      } catch (PdException e) {
        if (e.kind() != PdException.Kind.UNAVAILABLE) {
          throw e;
        }
        LOG.warn("waiting for PD: {}", e.getMessage());
      }
    }
  }

  private static ChannelOptions forwardingOptions(@Nullable TlsIdentity tls, MemoryQuota quota) {
    ChannelOptions defaults = ChannelOptions.of(tls);
    return new ChannelOptions(
        defaults.keepAliveMillis(),
        defaults.keepAliveTimeoutMillis(),
        CallProxy.WINDOW_BYTES,
        Math.clamp(quota.messageLimitBytes(), 1, Integer.MAX_VALUE),
        defaults.ssl(),
        null);
  }

  /**
   * Limits network buffers to half of the direct memory, which by default equals the heap size.
   * Messages are received into pooled buffers and sent from unpooled buffers, and the pool does not
   * release its memory in between.
   */
  private static NetworkBuffers networkBuffers() {
    return new NetworkBuffers(Runtime.getRuntime().maxMemory() / 2, Clock.system());
  }

  private static Router routes() {
    Router router = new Router().get("/status", _ -> HttpResponse.empty(200));
    for (String method : List.of("GET", "POST", "PUT", "DELETE")) {
      router.route(
          method,
          "/{path...}",
          _ -> HttpResponse.text(501, "the gateway does not forward HTTP; connect to PD itself"));
    }
    return router;
  }

  public int port() {
    return port;
  }

  @Override
  public void close() {
    while (!closeActions.isEmpty()) {
      closeActions.pop().run();
    }
  }
}
