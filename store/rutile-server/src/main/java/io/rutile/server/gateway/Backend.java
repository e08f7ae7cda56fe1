package io.rutile.server.gateway;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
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
import io.rutile.rpc.channel.WrongServerException;
import io.rutile.rpc.server.CallProxy;
import io.rutile.rpc.server.UnsentResponses;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.BitSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A store or PD member that calls are forwarded to.
 *
 * <p>Clients leave a dead store when its address fails a health check, but theirs reach the gateway
 * and name no store. So the gateway checks in their place.
 *
 * <p>Thread-safe, except for {@link #heldBytes}.
 */
final class Backend {
  private static final Logger LOG = LoggerFactory.getLogger(Backend.class);
  private static final long PROBE_TIMEOUT_MILLIS = 2_000;

  /** Well below a server's limit of streams, beyond which calls would wait for others to end. */
  private static final int CALLS_PER_CONNECTION = 64;

  final ServerTarget target;

  /** What requests for this store hold of the quota. Owned by the event loop. */
  long heldBytes;

  private final ChannelPool channels;
  private final Runnable onSuspected;
  private final AtomicBoolean probing = new AtomicBoolean();

  /** A bit for each open call, whose index picks its connection. Guarded by {@code this}. */
  private final BitSet slots = new BitSet();

  private volatile boolean up = true;

  /**
   * @param onSuspected runs when a call fails as if the server had stopped, moved or stepped down
   */
  Backend(ServerTarget target, ChannelPool channels, Runnable onSuspected) {
    this.target = target;
    this.channels = channels;
    this.onSuspected = onSuspected;
  }

  boolean isUp() {
    return up;
  }

  /** Whether a forwarded call with this status provably had no effect. */
  static boolean neverArrived(Status status) {
    Throwable cause = status.getCause();
    return cause instanceof ConnectException
        || cause instanceof UnknownHostException
        || cause instanceof WrongServerException;
  }

  /** Must run in the caller's gRPC context. */
  <Q, R> ServerCall.Listener<Q> forward(ServerCall<Q, R> call, Metadata headers) {
    // They are not on the heap, and a slow link would hold the quota against all other clients.
    UnsentResponses.exemptCurrentCall();
    int slot = takeSlot();
    Channel channel = ClientInterceptors.intercept(connection(slot), new SlotHolder(slot));
    return CallProxy.start(call, headers, channel, CallProxy.WINDOW_BYTES);
  }

  private Channel connection(int slot) {
    return channels.channel(target, Integer.toString(slot / CALLS_PER_CONNECTION));
  }

  private synchronized int takeSlot() {
    int slot = slots.nextClearBit(0);
    slots.set(slot);
    return slot;
  }

  private void onCallClosed(int slot, Status status) {
    synchronized (this) {
      slots.clear(slot);
    }
    boolean follower =
        target.storeId() == 0 && String.valueOf(status.getDescription()).contains("not leader");
    if (follower) {
      channels.reconnect(target); // It may have taken over the leader's IP address.
    }
    if (follower || status.getCode() == Status.Code.UNAVAILABLE) {
      onSuspected.run();
    }
  }

  /** Starts a health check, unless one is in flight. */
  void probe() {
    if (probing.compareAndSet(false, true)) {
      HealthGrpc.newStub(connection(0))
          .withDeadlineAfter(PROBE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
          .check(HealthCheckRequest.getDefaultInstance(), new Probe());
    }
  }

  void retire() {
    up = false;
    channels.forget(target);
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

    /** A store that is busy or refuses the gateway can tell the callers so itself. */
    @Override
    public void onError(Throwable failure) {
      Status.Code code = Status.fromThrowable(failure).getCode();
      finish(
          code != Status.Code.UNAVAILABLE && code != Status.Code.DEADLINE_EXCEEDED,
          CallFailures.describe(failure));
    }

    private void finish(boolean healthy, String reason) {
      if (healthy != up) {
        up = healthy;
        (healthy ? LOG.atInfo() : LOG.atWarn())
            .addKeyValue("store_id", target.storeId())
            .addKeyValue("address", target.address())
            .log(healthy ? "store is reachable again" : "cannot reach store: " + reason);
      }
      probing.set(false);
    }
  }

  private final class SlotHolder implements ClientInterceptor {
    private final int slot;

    SlotHolder(int slot) {
      this.slot = slot;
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
                public void onClose(Status status, Metadata trailers) {
                  onCallClosed(slot, status);
                  super.onClose(explain(status), trailers);
                }
              },
              headers);
        }
      };
    }

    /** gRPC's own descriptions would seem to concern the caller's connection. */
    private Status explain(Status status) {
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
