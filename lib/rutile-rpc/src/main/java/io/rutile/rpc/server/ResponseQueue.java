package io.rutile.rpc.server;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The responses of a stream whose producer cannot wait, such as a watch. They are queued, up to a
 * limit in bytes, until the transport has room. On overflow the client still gets everything queued
 * and then an error, so it never sees a gap and always makes progress before it resumes.
 *
 * <p>Guarded by {@code this}; nothing blocks under the lock.
 */
public final class ResponseQueue<R extends MessageLite> {
  static final long MAX_BYTES = 8 << 20;

  /** The objects of a queued response, beyond its serialized size. */
  private static final int OVERHEAD_BYTES = 256;

  private final ServerCallStreamObserver<R> out;
  private final Status overflow;
  private final Queue<R> queue = new ArrayDeque<>();
  private long bytes;
  private @Nullable Status end;
  private boolean closed;

  /**
   * Must be called before the service method returns.
   *
   * @param overflow how the stream ends when the client falls too far behind
   */
  public ResponseQueue(ServerCallStreamObserver<R> out, Status overflow) {
    this.out = out;
    this.overflow = overflow;
    out.setOnReadyHandler(this::drain);
  }

  /** Queues a response; false if the stream is ending and takes no more. */
  public synchronized boolean offer(R response) {
    if (end == null && bytes >= MAX_BYTES) {
      end = overflow;
    }
    boolean accepted = end == null && !out.isCancelled();
    if (accepted) {
      queue.add(response);
      bytes += weight(response);
    }
    drain();
    return accepted;
  }

  /** Ends the stream normally once the queued responses are sent. */
  public synchronized void complete() {
    if (end == null) {
      end = Status.OK;
    }
    drain();
  }

  private synchronized void drain() {
    while (!queue.isEmpty() && out.isReady()) {
      R response = queue.remove();
      bytes -= weight(response);
      out.onNext(response);
    }
    if (queue.isEmpty() && end != null && !closed) {
      closed = true;
      if (end.isOk()) {
        out.onCompleted();
      } else {
        out.onError(end.asRuntimeException());
      }
    }
  }

  private static long weight(MessageLite response) {
    return (long) OVERHEAD_BYTES + response.getSerializedSize();
  }
}
