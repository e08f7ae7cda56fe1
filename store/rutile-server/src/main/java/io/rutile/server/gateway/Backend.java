package io.rutile.server.gateway;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.StreamObserver;
import io.rutile.rpc.channel.CallFailures;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;
import io.rutile.rpc.server.CallProxy;
import io.rutile.rpc.server.UnsentResponses;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A store or PD member that calls are forwarded to.
 *
 * <p>Clients abandon a dead store when its address fails a health check. Behind the gateway, those
 * checks reach the gateway instead and do not identify a store, so the gateway runs the health
 * checks for the clients.
 *
 * <p>Thread-safe, except for {@link #usedBytes}.
 */
final class Backend {
  private static final Logger LOG = LoggerFactory.getLogger(Backend.class);
  private static final long PROBE_TIMEOUT_MILLIS = 2_000;

  final ServerTarget target;

  /** The bytes of the memory quota that requests for this store use. Owned by the event loop. */
  long usedBytes;

  private final ChannelPool channels;
  private final Runnable onSuspectedFailure;
  private final AtomicBoolean probing = new AtomicBoolean();
  private final ConnectionLeases leases = new ConnectionLeases();
  private final IntSupplier maxConnections;
  private volatile boolean respondedDuringProbe;
  private volatile boolean up = true;

  /**
   * @param maxConnections the maximum number of connections; beyond it, clients have to share
   *     connections
   * @param onSuspectedFailure runs when a call fails as if the server had stopped, moved or stepped
   *     down
   */
  Backend(
      ServerTarget target,
      ChannelPool channels,
      IntSupplier maxConnections,
      Runnable onSuspectedFailure) {
    this.target = target;
    this.channels = channels;
    this.maxConnections = maxConnections;
    this.onSuspectedFailure = onSuspectedFailure;
  }

  boolean isUp() {
    return up;
  }

  /** Whether a forwarded call with this status provably had no effect. */
  static boolean wasNotDelivered(Status status) {
    Throwable cause = status.getCause();
    return cause instanceof ConnectException
        || cause instanceof UnknownHostException
        || CallFailures.wasRefused(status);
  }

  /** Forwards a call to this server. Must run in the caller's gRPC context. */
  <Q, R> ServerCall.Listener<Q> forward(ServerCall<Q, R> call, Metadata headers) {
    // Exempt the call from the unsent response quota: its responses are off-heap, and one slow
    // client would otherwise use up the quota of all others.
    UnsentResponses.exemptCurrentCall();
    SocketAddress client =
        Objects.requireNonNull(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    String connection = Integer.toString(leases.acquire(client) % maxConnections.getAsInt());
    Channel channel =
        ClientInterceptors.intercept(
            channels.channel(target, connection), new CallObserver(client));
    return CallProxy.start(call, headers, channel, CallProxy.WINDOW_BYTES);
  }

  private void onCallClosed(SocketAddress client, Status status) {
    leases.release(client);
    boolean isPdFollower =
        target.storeId() == 0 && String.valueOf(status.getDescription()).contains("not leader");
    if (isPdFollower) {
      channels.reconnect(target); // The follower may have taken over the leader's IP address.
    }
    if (isPdFollower || status.getCode() == Status.Code.UNAVAILABLE) {
      onSuspectedFailure.run();
    }
  }

  /** Starts a health check, unless one is in flight. */
  void probe() {
    if (probing.compareAndSet(false, true)) {
      respondedDuringProbe = false;
      HealthGrpc.newStub(channels.channel(target, "probe"))
          .withDeadlineAfter(PROBE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
          .check(HealthCheckRequest.getDefaultInstance(), new Probe());
    }
  }

  void close() {
    up = false;
    channels.closeChannels(target);
  }

  private final class Probe implements StreamObserver<HealthCheckResponse> {
    private boolean serving;

    @Override
    public void onNext(HealthCheckResponse response) {
      serving = response.getStatus() == HealthCheckResponse.ServingStatus.SERVING;
    }

    @Override
    public void onCompleted() {
      finish(serving, "it is starting or stopping");
    }

    /** A store that is busy or rejects the gateway counts as up: it can report that to callers. */
    @Override
    public void onError(Throwable failure) {
      Status.Code code = Status.fromThrowable(failure).getCode();
      boolean unresponsive = code == Status.Code.DEADLINE_EXCEEDED && !respondedDuringProbe;
      finish(code != Status.Code.UNAVAILABLE && !unresponsive, CallFailures.describe(failure));
    }

    private void finish(boolean healthy, String reason) {
      if (healthy != up) {
        if (healthy) {
          channels.reconnect(target); // Idle connections do not notice that a host was replaced.
        }
        up = healthy;
        (healthy ? LOG.atInfo() : LOG.atWarn())
            .addKeyValue("store_id", target.storeId())
            .addKeyValue("address", target.address())
            .log(healthy ? "store is reachable again" : "cannot reach store: " + reason);
      }
      probing.set(false);
    }
  }

  private final class CallObserver implements ClientInterceptor {
    private final SocketAddress client;

    CallObserver(SocketAddress client) {
      this.client = client;
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(ClientCall.Listener<R> listener, Metadata headers) {
          super.start(
              new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onMessage(R response) {
                  respondedDuringProbe = true;
                  super.onMessage(response);
                }

                @Override
                public void onClose(Status status, Metadata trailers) {
                  onCallClosed(client, status);
                  super.onClose(clarifyStatus(status), trailers);
                }
              },
              headers);
        }
      };
    }

    /** Rewords gRPC's errors, which would otherwise seem to concern the caller's connection. */
    private Status clarifyStatus(Status status) {
      String text = String.valueOf(status.getDescription());
      if (text.contains("gRPC message exceeds maximum size")) {
        return Status.OUT_OF_RANGE.withDescription(
            text + "; use smaller requests (the gateway's own limit grows with RUTILE_HEAP)");
      }
      return status.getCause() instanceof IOException
          ? status.withDescription(
              "the gateway's connection to "
                  + target.address()
                  + " failed: "
                  + CallFailures.describe(status.asException()))
          : status;
    }
  }
}
