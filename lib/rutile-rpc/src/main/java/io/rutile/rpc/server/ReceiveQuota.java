package io.rutile.rpc.server;

import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.util.internal.PlatformDependent;
import io.rutile.base.memory.MemoryQuota;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The network buffers that a server's {@link PartialMessages} may take. It is separate from the
 * request quota, so that arriving requests cannot keep complete ones from being served.
 *
 * <p>The last quarter is kept for small messages and for established streams, whose refusal would
 * fail all the requests they carry. Beyond its first message, a connection may hold as much as it
 * leaves free. Safe for use by any thread.
 */
final class ReceiveQuota {
  private final MemoryQuota requests;
  private final int maxMessageBytes;
  private final Set<String> exemptPaths;
  private final Set<String> singleRequestPaths = ConcurrentHashMap.newKeySet();
  private final AtomicLong used = new AtomicLong();

  ReceiveQuota(MemoryQuota requests, int maxMessageBytes, Set<String> exemptPaths) {
    this.requests = requests;
    this.maxMessageBytes = maxMessageBytes;
    this.exemptPaths = Set.copyOf(exemptPaths);
  }

  void addService(ServerServiceDefinition service) {
    for (MethodDescriptor<?, ?> method : service.getServiceDescriptor().getMethods()) {
      if (method.getType().clientSendsOneMessage()) {
        singleRequestPaths.add("/" + method.getFullMethodName());
      }
    }
  }

  boolean isSingleRequest(@Nullable CharSequence path) {
    return path != null && singleRequestPaths.contains(path.toString());
  }

  /** gRPC itself refuses an oversized message at its prefix, with a more precise error. */
  boolean appliesTo(long bytes) {
    return bytes <= maxMessageBytes;
  }

  boolean isExempt(@Nullable CharSequence path) {
    return path != null && exemptPaths.contains(path.toString());
  }

  boolean tryAcquire(long bytes, long heldByConnection, boolean established) {
    long limit =
        Math.min(requests.messageLimitBytes() / 2 * 3, PlatformDependent.maxDirectMemory() / 8 * 3);
    if (!established && bytes > Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE) {
      limit -= limit / 4;
    }

    while (true) {
      long before = used.get();
      if (before > 0 && !MemoryQuota.fitsShare(heldByConnection, bytes, limit - before)) {
        return false;
      }
      if (used.compareAndSet(before, before + bytes)) {
        return true;
      }
    }
  }

  void release(long bytes) {
    used.addAndGet(-bytes);
  }

  long usedBytes() {
    return used.get();
  }
}
