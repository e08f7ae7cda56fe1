package io.rutile.rpc.server;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.rutile.base.memory.MemoryQuota;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Counts the bytes of one unary call, the request's from its arrival and the answer's from when it
 * is written, until the call ends, which is when the transport has passed everything on. Sizes come
 * from the framing, so no message is measured twice. A service with a long-lived stream accounts
 * for its messages itself. Owned by the call; gRPC may end the call from another thread, hence the
 * atomic.
 */
final class MemoryQuotaTracer extends ServerStreamTracer {
  private static final Context.Key<MemoryQuotaTracer> KEY = Context.key("rutile-memory-quota");

  private static final long ENDED = -1;

  private final MemoryQuota quota;
  private final UnsentResponses unsent;
  private final AtomicLong held = new AtomicLong();
  private volatile boolean unary;
  private volatile boolean oneRequest;
  private volatile @Nullable Status refusal;

  private MemoryQuotaTracer(MemoryQuota quota) {
    this.quota = quota;
    this.unsent = StalledStreams.watchNewCall(quota);
  }

  static ServerStreamTracer.Factory factory(MemoryQuota quota) {
    return new ServerStreamTracer.Factory() {
      @Override
      public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
        return new MemoryQuotaTracer(quota);
      }
    };
  }

  /** Why the current call's request was refused, or null. */
  static @Nullable Status currentRefusal() {
    MemoryQuotaTracer tracer = KEY.get();
    return tracer == null ? null : tracer.refusal;
  }

  /** Raises what the current call holds to the decoded size of its request, or refuses the call. */
  static boolean reserveForCurrentCall(long bytes) {
    MemoryQuotaTracer tracer = KEY.get();
    if (tracer == null) {
      return true;
    }
    if (bytes > tracer.quota.messageLimitBytes()) {
      tracer.refusePermanently(bytes);
    } else {
      long encoded = tracer.held.get();
      tracer.reserve(Math.max(0, tracer.quota.messageBytes(encoded, bytes) - encoded));
    }
    return tracer.refusal == null;
  }

  private void reserve(long bytes) {
    if (bytes > quota.limitBytes()) {
      refusePermanently(bytes);
    } else if (quota.tryAcquire(bytes)) {
      hold(bytes);
    } else {
      refusal = Status.RESOURCE_EXHAUSTED.withDescription(quota.refusal());
    }
  }

  /** Not RESOURCE_EXHAUSTED, which clients retry. */
  private void refusePermanently(long bytes) {
    refusal = Status.INVALID_ARGUMENT.withDescription(quota.tooLarge(bytes));
  }

  @Override
  public Context filterContext(Context context) {
    return context.withValues(KEY, this, UnsentResponses.KEY, unsent);
  }

  @Override
  public void serverCallStarted(ServerCallInfo<?, ?> call) {
    unary = call.getMethodDescriptor().getType() == MethodType.UNARY;
    oneRequest = call.getMethodDescriptor().getType().clientSendsOneMessage();
  }

  @Override
  public void inboundUncompressedSize(long bytes) {
    if (oneRequest) {
      reserve(bytes);
    }
  }

  @Override
  public void outboundUncompressedSize(long bytes) {
    if (unary) {
      unsent.charge(bytes);
    }
  }

  /** Keeps what was accounted for until the call ends, or gives it back if it has. */
  private void hold(long bytes) {
    long before = held.getAndUpdate(now -> now == ENDED ? ENDED : now + bytes);
    if (before == ENDED) {
      quota.release(bytes);
    }
  }

  @Override
  public void streamClosed(Status status) {
    unsent.onCallEnded();
    long bytes = held.getAndSet(ENDED);
    if (bytes > 0) {
      quota.release(bytes);
    }
  }
}
