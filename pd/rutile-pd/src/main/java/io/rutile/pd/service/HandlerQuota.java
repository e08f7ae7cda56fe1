package io.rutile.pd.service;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.rutile.base.clock.Timers;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.server.RequestReservation;
import io.rutile.rpc.server.ServiceMethods;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Charges the request quota while a handler runs, since PD's handlers may wait for a commit or the
 * cluster loop. The server itself does not charge a cancelled call.
 *
 * <p>It also limits the streams that are paused for unread responses, so that their queued requests
 * do not keep the transport's quota from other calls. Thread-safe.
 */
public final class HandlerQuota implements ServerInterceptor {
  /** The objects of a call and its waiting thread. */
  private static final long HANDLER_BYTES = 4 << 10;

  /**
   * When a method's streams pause.
   *
   * @param unsentBytes a few dozen of its smallest responses
   * @param paced whether requests pile up meanwhile; a watch's events wait in a counted queue
   *     instead
   */
  private record Pause(int unsentBytes, boolean paced) {}

  private static final Map<String, Pause> PAUSES =
      Map.of(
          "Tso", new Pause(1 << 10, true),
          "LeaseKeepAlive", new Pause(1 << 10, true),
          "QueryRegion", new Pause(4 << 10, true),
          "AcquireTokenBuckets", new Pause(4 << 10, true),
          "Watch", new Pause(4 << 10, false),
          "WatchGCSafePointV2", new Pause(4 << 10, false),
          "WatchGlobalConfig", new Pause(4 << 10, false),
          "WatchKeyspaces", new Pause(4 << 10, false));

  /** A window of requests, and a margin for the read buffers that they pin. */
  private static final long PAUSED_STREAM_BYTES = 8L * RequestLimits.WINDOW_BYTES;

  /** A healthy stream pauses too, until the event loop has written its responses. */
  private static final long GRACE_NANOS = 1_000_000_000L;

  private static final Status UNREAD =
      Status.UNAVAILABLE.withDescription("too many responses are unread; retry later");

  private final MemoryQuota quota;
  private final Timers timers;

  /** Oldest first, which is the order in which they are ended. Guarded by itself. */
  private final Set<RefusableCall<?, ?>> paused = new LinkedHashSet<>();

  /** Paused ever since the pending check was scheduled. Guarded by {@link #paused}. */
  private final Set<RefusableCall<?, ?>> suspects = new LinkedHashSet<>();

  private boolean checkScheduled;

  /**
   * @param quota the server's request quota
   */
  public HandlerQuota(MemoryQuota quota, Timers timers) {
    this.quota = quota;
    this.timers = timers;
  }

  /**
   * Declares a service's client streams as bidirectional. That is the same on the wire, and makes
   * the server reserve their messages before it decodes them.
   */
  public static ServerServiceDefinition measuringUploads(ServerServiceDefinition service) {
    return ServiceMethods.replace(
        service,
        service.getMethods().stream()
            .filter(method -> method.getMethodDescriptor().getType() == MethodType.CLIENT_STREAMING)
            .map(HandlerQuota::bidirectional)
            .toArray(ServerMethodDefinition<?, ?>[]::new));
  }

  private static <Q, R> ServerMethodDefinition<Q, R> bidirectional(
      ServerMethodDefinition<Q, R> method) {
    return ServerMethodDefinition.create(
        method.getMethodDescriptor().toBuilder().setType(MethodType.BIDI_STREAMING).build(),
        method.getServerCallHandler());
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Pause pause =
        PAUSES.get(Objects.requireNonNullElse(call.getMethodDescriptor().getBareMethodName(), ""));
    if (pause != null) {
      call.setOnReadyThreshold(pause.unsentBytes());
    }
    if (call.getMethodDescriptor().getType().clientSendsOneMessage()) {
      return new SingleRequest<>(next.startCall(call, headers));
    }
    RefusableCall<Q, R> stream = new RefusableCall<>(call, pause != null && pause.paced());
    return new StreamedRequests<>(next.startCall(stream, headers), stream);
  }

  private void recount(RefusableCall<?, ?> call) {
    synchronized (paused) {
      if (!call.paced || call.closed || call.isReady()) {
        forget(call);
      } else if (paused.add(call)) {
        scheduleCheck();
      }
    }
  }

  private void forget(RefusableCall<?, ?> call) {
    synchronized (paused) {
      paused.remove(call);
      suspects.remove(call);
      call.probe = null;
    }
  }

  private boolean isOverLimit() {
    return paused.size() * PAUSED_STREAM_BYTES > quota.limitBytes();
  }

  private void scheduleCheck() {
    if (!checkScheduled && isOverLimit()) {
      checkScheduled = true;
      suspects.addAll(paused);
      timers.after(GRACE_NANOS, this::probeSuspects);
    }
  }

  /**
   * Time alone does not tell a stalled client from a busy server. An event queues behind the
   * stream's pending writes and callbacks, so a stream that is still paused when it arrives is
   * waiting for its client.
   */
  private void probeSuspects() {
    List<Runnable> probes = new ArrayList<>();
    synchronized (paused) {
      for (RefusableCall<?, ?> call : suspects) {
        if (call.probe == null) {
          Object probe = new Object();
          call.probe = probe;
          probes.add(() -> call.triggerEvent(probe));
        }
      }
      suspects.clear();
      checkScheduled = false;
      scheduleCheck();
    }
    probes.forEach(Runnable::run);
  }

  private void endIfStalled(RefusableCall<?, ?> call, Object event) {
    synchronized (paused) {
      if (!event.equals(call.probe)) {
        return;
      }
      call.probe = null;
      if (call.isReady() || !isOverLimit()) {
        return;
      }
      forget(call);
    }
    call.refuse(UNREAD);
  }

  private final class SingleRequest<Q> extends SimpleForwardingServerCallListener<Q> {
    SingleRequest(ServerCall.Listener<Q> next) {
      super(next);
    }

    @Override
    public void onHalfClose() {
      RequestReservation request = RequestReservation.ofCurrentCall();
      request.retain();
      quota.charge(HANDLER_BYTES);
      try {
        super.onHalfClose();
      } finally {
        quota.release(HANDLER_BYTES);
        request.release();
      }
    }
  }

  private final class StreamedRequests<Q> extends SimpleForwardingServerCallListener<Q> {
    private final RefusableCall<Q, ?> call;

    StreamedRequests(ServerCall.Listener<Q> next, RefusableCall<Q, ?> call) {
      super(next);
      this.call = call;
    }

    @Override
    public void onMessage(Q message) {
      if (!call.closed) {
        super.onMessage(message);
      }
    }

    @Override
    public void onEvent(Object event) {
      endIfStalled(call, event);
      super.onEvent(event);
    }

    @Override
    public void onReady() {
      forget(call); // it has drained, even if another thread has filled it again
      recount(call);
      super.onReady();
    }

    @Override
    public void onCancel() {
      call.closed = true;
      recount(call);
      super.onCancel();
    }

    @Override
    public void onComplete() {
      recount(call);
      super.onComplete();
    }
  }

  /** Ignores what its service sends after a refusal. Guarded by {@code this}. */
  private final class RefusableCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final boolean paced;
    private volatile boolean closed;

    /** The event in flight for the current pause. Guarded by {@link #paused}. */
    private @Nullable Object probe;

    RefusableCall(ServerCall<Q, R> call, boolean paced) {
      super(call);
      this.paced = paced;
    }

    /** The status waits behind unread responses, so further requests are read and discarded. */
    void refuse(Status status) {
      close(status, new Metadata());
      request(Integer.MAX_VALUE);
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!closed) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public void sendMessage(R response) {
      synchronized (this) {
        if (!closed) {
          super.sendMessage(response);
        }
      }
      if (paced && !isReady()) {
        recount(this);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!closed) {
        closed = true;
        super.close(status, trailers);
      }
    }
  }
}
