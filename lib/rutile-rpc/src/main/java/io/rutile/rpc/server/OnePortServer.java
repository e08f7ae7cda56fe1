package io.rutile.rpc.server;

import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.access.AccessControl;
import io.rutile.rpc.buffers.NetworkBuffers;
import io.rutile.rpc.channel.CancelledStreams;
import io.rutile.rpc.http.ConnectionLimit;
import io.rutile.rpc.http.HttpPipeline;
import io.rutile.rpc.http.Router;
import io.rutile.rpc.http.TlsHandshakes;
import io.rutile.rpc.netty.EventLoops;
import io.rutile.rpc.netty.ServerStartException;
import io.rutile.rpc.tls.TlsIdentity;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Serves gRPC and HTTP/1.1 on one port, with or without TLS. The first bytes of a connection select
 * the protocol (see {@link ProtocolSniffer}).
 *
 * <p>It also serves reflection and {@code grpc.health.v1.Health}, which reports SERVING for the
 * empty service name, because clients check that before they adopt a leader. Clients may ping up to
 * twice a second, even on connections without calls. Requests are limited by a {@link MemoryQuota},
 * and their buffers by the {@link NetworkBuffers}. Unknown metadata is ignored.
 *
 * <p>By default each gRPC call runs on a virtual thread. A service that never blocks may use {@link
 * Builder#onEventLoop()}, which saves a thread switch per message. HTTP handlers always run on
 * virtual threads.
 *
 * <p>Thread-safe.
 */
public final class OnePortServer implements AutoCloseable {
  private static final long FOREVER_DAYS = 3650;
  private static final int PERMIT_PING_MILLIS = 500;
  private static final int MAX_METADATA_BYTES = 64 << 10;
  private static final int HEAP_BYTES_PER_CONNECTION = 128 << 10;
  private static final int HEAP_BYTES_PER_CALL = 32 << 10;
  private static final int MAX_BODY_BYTES = 8 << 20;
  private static final int MAX_UNROUTED_BODY_BYTES = 4 << 10;

  /** Exceeds the second for which gRPC lets a closing connection drain. */
  private static final long CLOSE_TIMEOUT_MILLIS = 2_000;

  private final Server server;
  private final HealthStatusManager health;
  private final MemoryQuota quota;
  private final LateServices lateServices;
  private final ExecutorService virtualThreads;

  private OnePortServer(
      Server server,
      HealthStatusManager health,
      MemoryQuota quota,
      LateServices lateServices,
      ExecutorService virtualThreads) {
    this.server = server;
    this.health = health;
    this.quota = quota;
    this.lateServices = lateServices;
    this.virtualThreads = virtualThreads;
  }

  public static Builder builder() {
    return new Builder();
  }

  /** The bound port. */
  public int port() {
    return server.getPort();
  }

  public MemoryQuota memoryQuota() {
    return quota;
  }

  /**
   * Sets the health status of the empty service name. Calls to unknown services fail with
   * UNAVAILABLE while the server is not serving, and with UNIMPLEMENTED otherwise.
   */
  public void setServing(boolean serving) {
    lateServices.setServing(serving);
    health.setStatus("", serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING);
  }

  /** Adds a service to the running server. */
  public void addService(BindableService service) {
    lateServices.add(service.bindService());
  }

  /**
   * Stops accepting calls, reports NOT_SERVING, and waits up to {@code graceMillis} for the calls
   * in flight before it ends them with UNAVAILABLE. Idempotent.
   */
  public void shutdown(long graceMillis) {
    if (server.isTerminated()) {
      return;
    }
    health.enterTerminalState();
    server.shutdown();
    try {
      if (!server.awaitTermination(graceMillis, TimeUnit.MILLISECONDS)) {
        server.shutdownNow();
        server.awaitTermination(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      server.shutdownNow();
    }
    virtualThreads.shutdownNow();
  }

  /** {@link #shutdown} without a grace period. */
  @Override
  public void close() {
    shutdown(0);
  }

  /** Configures and starts a server. Not thread-safe. */
  public static final class Builder {
    private String host = "127.0.0.1";
    private int port;
    private @Nullable TlsIdentity tls;
    private @Nullable AccessControl access;
    private @Nullable EventLoops loops;
    private @Nullable MemoryQuota quota;
    private GrpcServerConfig config = GrpcServerConfig.defaults();
    private Router router = new Router();
    private final List<ServerServiceDefinition> services = new ArrayList<>();
    private final List<ServerInterceptor> interceptors = new ArrayList<>();
    private final ExecutorService virtualThreads =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("rpc-", 0).factory());
    private Executor executor = virtualThreads;
    private final Map<String, Executor> executors = new HashMap<>();
    private final Set<String> direct = new HashSet<>();
    private final Set<String> peerPaths = new HashSet<>();
    private int maxRequestBytes = Integer.MAX_VALUE;
    private int maxReadBytes;
    private int maxConnections =
        Math.min(
            ConnectionLimit.shareOfOpenFiles(8),
            ConnectionLimit.shareOfHeap(HEAP_BYTES_PER_CONNECTION));
    private int maxBodyBytes = MAX_UNROUTED_BODY_BYTES;
    private NetworkBuffers buffers = NetworkBuffers.PROCESS;
    private long maxCalls = ConnectionLimit.shareOfHeap(HEAP_BYTES_PER_CALL);
    private @Nullable Duration stallTimeout;
    private boolean serving = true;

    private Builder() {}

    /**
     * @param port the port, or 0 to pick a free one
     */
    public Builder address(String host, int port) {
      this.host = host;
      this.port = port;
      return this;
    }

    /** TLS for both protocols. The caller closes the identity. */
    public Builder tls(@Nullable TlsIdentity identity) {
      this.tls = identity;
      return this;
    }

    /**
     * Checks every call and HTTP request. Runs before the {@linkplain #interceptor added
     * interceptors}, and applies only with TLS.
     */
    public Builder access(AccessControl control) {
      this.access = control;
      return this;
    }

    /** Event loops to share with other servers and channels. The caller closes them. */
    public Builder eventLoops(EventLoops shared) {
      this.loops = shared;
      return this;
    }

    public Builder config(GrpcServerConfig grpc) {
      this.config = grpc;
      return this;
    }

    /** A quota to share with services. By default the server creates one of the configured size. */
    public Builder memoryQuota(MemoryQuota shared) {
      this.quota = shared;
      return this;
    }

    /** Sets the limit on network buffers; by default {@link NetworkBuffers#PROCESS}. */
    public Builder networkBuffers(NetworkBuffers limit) {
      this.buffers = limit;
      return this;
    }

    Builder transportLimits(NetworkBuffers shared, int calls) {
      this.buffers = shared;
      this.maxCalls = calls;
      return this;
    }

    /** Sets how long responses may stay unread; by default the keepalive time plus its timeout. */
    Builder stallTimeout(Duration timeout) {
      this.stallTimeout = timeout;
      return this;
    }

    /**
     * Limits the bytes that an event loop reads from one connection before it serves other
     * connections; by default a megabyte. Ignored by a server with {@linkplain #direct direct}
     * methods.
     */
    public Builder maxReadBytes(int bytes) {
      this.maxReadBytes = bytes;
      return this;
    }

    /**
     * The largest gRPC message accepted; by default {@link MemoryQuota#messageLimitBytes}, but at
     * most the quota.
     */
    public Builder maxRequestBytes(int bytes) {
      this.maxRequestBytes = bytes;
      return this;
    }

    /**
     * See {@link ConnectionLimit}; by default an eighth of the process's open files, or fewer with
     * a small heap.
     */
    public Builder maxConnections(int connections) {
      this.maxConnections = connections;
      return this;
    }

    /** HTTP routes; by default none. */
    public Builder routes(Router routes) {
      this.router = routes;
      this.maxBodyBytes = MAX_BODY_BYTES;
      return this;
    }

    public Builder service(BindableService service) {
      services.add(service.bindService());
      return this;
    }

    public Builder service(ServerServiceDefinition service) {
      services.add(service);
      return this;
    }

    /** Interceptors see calls in the order in which they are added. */
    public Builder interceptor(ServerInterceptor interceptor) {
      interceptors.add(interceptor);
      return this;
    }

    /** Runs gRPC handlers on the event loop. Only for services that never block. */
    public Builder onEventLoop() {
      this.executor = Runnable::run;
      return this;
    }

    /** Runs one method, which must never block, on the event loop. */
    public Builder onEventLoop(MethodDescriptor<?, ?> method) {
      executors.put(method.getFullMethodName(), Runnable::run);
      return this;
    }

    /** Runs one method on virtual threads, because its requests take long to decode or serve. */
    public Builder offEventLoop(MethodDescriptor<?, ?> method) {
      executors.put(method.getFullMethodName(), virtualThreads);
      return this;
    }

    /** Calls of this streaming method get a {@link DirectStream}. */
    public Builder direct(MethodDescriptor<?, ?> method) {
      direct.add(method.getFullMethodName());
      return this;
    }

    /**
     * Exempts a method from eviction and admission control. Meant for methods that only the
     * cluster's own servers call, on a few streams each, and that must work under any client load.
     */
    public Builder peerStream(MethodDescriptor<?, ?> method) {
      peerPaths.add("/" + method.getFullMethodName());
      return this;
    }

    private OnePortNegotiator negotiator(MemoryQuota limit) {
      Duration stall =
          stallTimeout == null ? config.keepAlive().plus(config.keepAliveTimeout()) : stallTimeout;
      return new OnePortNegotiator(
          new HttpPipeline(router, virtualThreads, maxBodyBytes, tls, access),
          tls,
          TlsHandshakes.forPort(tls != null),
          new ConnectionLimit(maxConnections),
          buffers,
          new ConnectionCalls.Limits(
              limit,
              new MemoryQuota(maxCalls),
              Set.copyOf(peerPaths),
              stall,
              maxMessageBytes(limit)),
          this::beforeGrpc);
    }

    private List<ChannelHandler> beforeGrpc(GrpcHttp2ConnectionHandler grpc) {
      List<ChannelHandler> handlers =
          new ArrayList<>(List.of(new CancelledStreams(), new CopiedSlices()));
      if (!direct.isEmpty()) {
        handlers.add(new DirectStreams(grpc.connection(), config.streamWindowBytes()));
      }
      return handlers;
    }

    private <Q, R> @Nullable Executor executorOf(ServerCall<Q, R> call, Metadata headers) {
      return executors.get(call.getMethodDescriptor().getFullMethodName());
    }

    /** The server listens at once, but does not serve until {@link #setServing}. */
    public Builder notServingYet() {
      this.serving = false;
      return this;
    }

    /**
     * Starts listening.
     *
     * @throws ServerStartException if the address cannot be bound
     */
    public OnePortServer start() {
      MalformedRequestLogFilter.install();
      DisconnectLogFilter.install();
      MemoryQuota limit = quota == null ? new MemoryQuota(config.memoryQuotaBytes()) : quota;
      HealthStatusManager health = new HealthStatusManager();
      LateServices late = new LateServices(serving);
      NettyServerBuilder builder =
          NettyServerBuilder.forAddress(new InetSocketAddress(host, port))
              .protocolNegotiator(negotiator(limit))
              .executor(executor)
              .fallbackHandlerRegistry(late)
              .addStreamTracerFactory(ConnectionCalls.TRACERS);
      configureLimits(builder, limit);
      if (!direct.isEmpty()) {
        builder
            .addStreamTracerFactory(DirectStreams.tracers(Set.copyOf(direct)))
            .withChildOption(ChannelOption.RECVBUF_ALLOCATOR, DirectStreams.readBuffers());
      }
      if (!executors.isEmpty()) {
        builder.callExecutor(this::executorOf);
      }
      EventLoops shared = loops;
      if (shared != null) {
        builder
            .bossEventLoopGroup(shared.group())
            .workerEventLoopGroup(shared.group())
            .channelType(shared.serverChannelType());
      }
      // gRPC calls interceptors in reverse order of registration.
      for (ServerInterceptor interceptor : interceptors.reversed()) {
        builder.intercept(interceptor);
      }
      if (tls != null) {
        addAccessChecks(builder, tls);
      }
      if (config.gzip() != null) {
        builder.intercept(config.gzip());
      }
      builder.intercept(new MemoryQuotaInterceptor(limit));
      services.forEach(service -> builder.addService(ReservingMarshaller.install(service)));
      builder.addService(ReservingMarshaller.install(health.getHealthService().bindService()));
      builder.addService(
          ReservingMarshaller.install(ProtoReflectionServiceV1.newInstance().bindService()));
      return listen(builder.build(), health, limit, late);
    }

    private void addAccessChecks(NettyServerBuilder builder, TlsIdentity identity) {
      if (access != null) {
        builder.intercept(access).addService(access.describeService(identity));
      }
      if (!identity.files().allowedNames().isAny()) {
        builder.intercept(new PeerNameInterceptor(identity.files().allowedNames()));
      }
    }

    private OnePortServer listen(
        Server server, HealthStatusManager health, MemoryQuota limit, LateServices late) {
      try {
        server.start();
      } catch (IOException e) {
        virtualThreads.shutdown();
        throw ServerStartException.cannotListen(host, port, e);
      }
      health.setStatus("", serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING);
      return new OnePortServer(server, health, limit, late, virtualThreads);
    }

    /**
     * The maximum message size. It may be below the quota, because a message is already on the heap
     * before it can be refused.
     */
    private int maxMessageBytes(MemoryQuota limit) {
      long maxBytes = Math.min(limit.messageLimitBytes(), limit.limitBytes());
      return Math.clamp(maxBytes, 1, maxRequestBytes);
    }

    private void configureLimits(NettyServerBuilder builder, MemoryQuota limit) {
      builder
          // An HTTP/1.1 connection never completes gRPC's handshake. The sniffer closes silent
          // connections instead.
          .handshakeTimeout(FOREVER_DAYS, TimeUnit.DAYS)
          .permitKeepAliveTime(PERMIT_PING_MILLIS, TimeUnit.MILLISECONDS)
          .permitKeepAliveWithoutCalls(true)
          .keepAliveTime(config.keepAlive().toMillis(), TimeUnit.MILLISECONDS)
          .keepAliveTimeout(config.keepAliveTimeout().toMillis(), TimeUnit.MILLISECONDS)
          .maxConcurrentCallsPerConnection(config.concurrentStreams())
          .flowControlWindow(config.streamWindowBytes())
          .maxInboundMetadataSize(MAX_METADATA_BYTES)
          .maxInboundMessageSize(maxMessageBytes(limit))
          .withOption(ChannelOption.SO_REUSEADDR, true)
          .withChildOption(ChannelOption.TCP_NODELAY, true);
      if (maxReadBytes > 0) {
        builder.withChildOption(
            ChannelOption.RECVBUF_ALLOCATOR,
            new FixedRecvByteBufAllocator(maxReadBytes).maxMessagesPerRead(1));
      }
    }
  }
}
