package io.rutile.pd.service;

import com.google.protobuf.Message;
import io.grpc.BindableService;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.meta.etcd.ConnectionQuota;
import io.rutile.rpc.server.GrpcServerConfig;
import io.rutile.rpc.server.RequestReservation;
import io.rutile.rpc.server.ServiceMethods;
import io.rutile.rpc.server.UnsentResponses;
import java.util.Objects;
import java.util.Set;

/**
 * Accounts for what the server leaves to its services: open calls, the large messages of streams,
 * and the request of a cancelled call whose handler still waits. Thread-safe.
 */
public final class CallQuota implements ServerInterceptor {
  /** The objects of a call and its waiting thread, beyond its metadata. */
  private static final long CALL_BYTES = 4 << 10;

  private static final int HEADER_BYTES = 64;

  /** gRPC's threshold for readiness, so sending this much is always followed by onReady. */
  private static final int LARGE_RESPONSE_BYTES = 32 << 10;

  /** Streams that stop reading requests while their responses are unread. */
  private static final Set<String> PACED =
      Set.of("Tso", "QueryRegion", "LeaseKeepAlive", "AcquireTokenBuckets");

  /** Their responses are tiny, and each takes many times its size in the transport. */
  private static final int PACED_UNSENT_BYTES = 4 << 10;

  /** The requests that the transport buffers for a paused stream. */
  private static final long WINDOW_BYTES = GrpcServerConfig.defaults().streamWindowBytes();

  private static final Status TOO_MANY =
      Status.RESOURCE_EXHAUSTED.withDescription(
          "too many open calls; look for a leak, or increase PD's heap");
  private static final Status NO_ROOM =
      Status.RESOURCE_EXHAUSTED.withDescription(
          "the message does not fit PD's memory quota; retry later or send smaller batches");
  private static final Status UNREAD =
      Status.UNAVAILABLE.withDescription("too many responses are unread; retry later");

  private final MemoryQuota messages;
  private final ConnectionQuota calls;
  private final ConnectionQuota windows;

  /**
   * @param messages the server's request quota
   */
  public CallQuota(MemoryQuota messages) {
    this.messages = messages;
    this.windows = new ConnectionQuota(messages.limitBytes());
    this.calls = new ConnectionQuota(messages.limitBytes() / 2);
  }

  /** Every service that has client streams must be bound through this. */
  public ServerServiceDefinition bind(BindableService service) {
    ServerServiceDefinition bound = service.bindService();
    return ServiceMethods.replace(
        bound,
        bound.getMethods().stream()
            .map(method -> StreamedRequests.install(method, messages))
            .toArray(ServerMethodDefinition<?, ?>[]::new));
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Object connection = ConnectionQuota.connectionOf(call);
    long bytes = callBytes(headers);
    if (!calls.tryAcquire(connection, bytes)) {
      call.close(TOO_MANY, new Metadata());
      return new ServerCall.Listener<>() {};
    }
    Runnable release = () -> calls.release(connection, bytes);
    try {
      ChargedCall<Q, R> charged =
          new ChargedCall<>(call, !chargesItsResponses(call.getMethodDescriptor(), headers));
      return new ChargedListener<>(next.startCall(charged, headers), charged, release);
    } catch (RuntimeException e) {
      release.run();
      throw e;
    }
  }

  private static long callBytes(Metadata headers) {
    long bytes = CALL_BYTES;
    for (byte[] nameOrValue : InternalMetadata.serialize(headers)) {
      bytes += HEADER_BYTES / 2 + nameOrValue.length;
    }
    return bytes;
  }

  /**
   * Watches have their own limits, unless they are forwarded, as a follower's WatchGlobalConfig
   * always is.
   */
  private static boolean chargesItsResponses(MethodDescriptor<?, ?> method, Metadata headers) {
    String name = method.getFullMethodName();
    return method.getType() == MethodDescriptor.MethodType.UNARY
        || ((name.endsWith("/Watch") || name.endsWith("/WatchKeyspaces"))
            && !headers.containsKey(MemberForwarding.FORWARDED_HOST));
  }

  /** Guarded by {@code this}. */
  private final class ChargedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final UnsentResponses unsent = UnsentResponses.ofCurrentCall(messages);
    private final boolean chargesResponses;
    private final boolean paced;
    private long unsentBytes;
    private boolean paused;
    private volatile boolean closed;

    ChargedCall(ServerCall<Q, R> call, boolean chargesResponses) {
      super(call);
      this.chargesResponses = chargesResponses;
      this.paced =
          PACED.contains(Objects.requireNonNull(call.getMethodDescriptor().getBareMethodName()));
      if (paced) {
        call.setOnReadyThreshold(PACED_UNSENT_BYTES);
      }
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!closed) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(R response) {
      if (closed) {
        return;
      }
      int bytes = chargesResponses ? ((Message) response).getSerializedSize() : 0;
      if (bytes >= LARGE_RESPONSE_BYTES) {
        releaseIfSent();
        unsent.charge(bytes);
        if (unsent.isOverShare()) {
          unsent.release(bytes);
          refuse(UNREAD);
          return;
        }
        unsentBytes += bytes;
      }
      super.sendMessage(response);
      if (paced && !paused && !isReady()) {
        paused = windows.tryAcquire(ConnectionQuota.connectionOf(this), WINDOW_BYTES);
        if (!paused) {
          refuse(UNREAD);
        }
      }
    }

    /** The status waits behind unread responses, so further requests are read and discarded. */
    void refuse(Status status) {
      close(status, new Metadata());
      request(Integer.MAX_VALUE);
    }

    synchronized void onEnded() {
      closed = true;
      releaseWindow();
    }

    private void releaseWindow() {
      if (paused) {
        paused = false;
        windows.release(ConnectionQuota.connectionOf(this), WINDOW_BYTES);
      }
    }

    synchronized void releaseIfSent() {
      if ((unsentBytes > 0 || paused) && isReady()) {
        releaseWindow();
        unsent.release(unsentBytes);
        unsentBytes = 0;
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

  /**
   * gRPC runs its callbacks one at a time, so the last one comes after the handler has returned.
   */
  private final class ChargedListener<Q> extends SimpleForwardingServerCallListener<Q> {
    private final ChargedCall<Q, ?> call;
    private final Runnable release;

    ChargedListener(ServerCall.Listener<Q> next, ChargedCall<Q, ?> call, Runnable release) {
      super(next);
      this.call = call;
      this.release = release;
    }

    @Override
    public void onMessage(Q message) {
      Message request = (Message) message;
      if (call.closed) {
        return;
      }
      if (StreamedRequests.isRefused(request)) {
        call.refuse(NO_ROOM);
      } else if (call.getMethodDescriptor().getType().clientSendsOneMessage()
          || request.getSerializedSize() < StreamedRequests.LARGE_BYTES) {
        super.onMessage(message);
      } else {
        long bytes = StreamedRequests.charge(request, request.toByteArray());
        messages.charge(bytes);
        try {
          super.onMessage(message);
        } finally {
          messages.release(bytes);
        }
      }
    }

    @Override
    public void onHalfClose() {
      RequestReservation request = RequestReservation.ofCurrentCall();
      request.retain();
      try {
        super.onHalfClose();
      } finally {
        request.release();
      }
    }

    @Override
    public void onReady() {
      call.releaseIfSent();
      super.onReady();
    }

    @Override
    public void onCancel() {
      call.onEnded();
      release.run();
      super.onCancel();
    }

    @Override
    public void onComplete() {
      call.onEnded();
      release.run();
      super.onComplete();
    }
  }
}
