package io.rutile.rpc.server;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.base.memory.MemoryQuota;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Queues the responses of a stream whose producer cannot wait, such as a watch. They are queued, up
 * to a limit in bytes, until the transport has room. On overflow the stream ends with an error, but
 * no earlier response is skipped, so the client can resume without a gap.
 *
 * <p>All streams of the process share two more limits: one for queued responses, and one for
 * responses that the transport has serialized but not sent. Neither limit applies to a stream whose
 * responses are small and whose client keeps up, so stalled clients do not affect such a stream.
 *
 * <p>Guarded by {@code this}; nothing blocks under the lock.
 */
public final class ResponseQueue<R extends MessageLite> {
  static final long MAX_BYTES = 8 << 20;

  /** The heap overhead of a queued response, beyond its serialized size. */
  private static final int OVERHEAD_BYTES = 256;

  /** The bytes that a stream may hold even when a shared limit is reached. */
  private static final long RESERVED_BYTES = 16 << 10;

  private static final MemoryQuota QUEUED = new MemoryQuota(Share.PD_WATCH_EVENTS.bytes());

  /** The quota for serialized responses, which are in network buffers outside the heap. */
  private static final MemoryQuota UNSENT = new MemoryQuota(Share.REQUESTS.bytes());

  private final ServerCallStreamObserver<R> out;
  private final Status overflowStatus;
  private final Queue<R> queue = new ArrayDeque<>();
  private long bytes;
  private long unsentBytes;
  private volatile Runnable onClosed = () -> {};
  private @Nullable Status endStatus;
  private boolean closed;

  /**
   * Must be called before the service method returns.
   *
   * @param overflowStatus the status that ends the stream if the client falls too far behind
   */
  public ResponseQueue(ServerCallStreamObserver<R> out, Status overflowStatus) {
    this.out = out;
    this.overflowStatus = overflowStatus;
    out.setOnReadyHandler(this::drain);
    out.setOnCancelHandler(this::release);
    out.setOnCloseHandler(this::release);
  }

  /** Sets what runs once the call ends or is cancelled. Call before the service method returns. */
  public void whenClosed(Runnable action) {
    onClosed = action;
  }

  private void release() {
    synchronized (this) {
      closed = true;
      discardQueued();
      releaseUnsent();
    }
    onClosed.run();
  }

  private void discardQueued() {
    endStatus = overflowStatus;
    queue.clear();
    QUEUED.release(bytes);
    bytes = 0;
  }

  private void releaseUnsent() {
    UNSENT.release(unsentBytes);
    unsentBytes = 0;
  }

  /** Queues a response. Returns false if the stream is ending and accepts no more responses. */
  public synchronized boolean offer(R response) {
    boolean mustQueue = !queue.isEmpty() || !out.isReady();
    boolean noRoom = mustQueue && QUEUED.isExhausted() && bytes + weight(response) > RESERVED_BYTES;
    if (endStatus == null && (bytes >= MAX_BYTES || noRoom)) {
      endStatus = overflowStatus;
    }
    boolean accepted = endStatus == null && !out.isCancelled();
    if (accepted) {
      queue.add(response);
      bytes += weight(response);
      QUEUED.charge(weight(response));
    }
    drain();
    return accepted;
  }

  /** Ends the stream normally once the queued responses are sent. */
  public synchronized void complete() {
    if (endStatus == null) {
      endStatus = Status.OK;
    }
    drain();
  }

  private synchronized void drain() {
    while (!closed && out.isReady()) {
      releaseUnsent();
      R response = queue.poll();
      if (response == null) {
        break;
      }
      long weight = weight(response);
      if (weight > RESERVED_BYTES && UNSENT.isExhausted()) {
        discardQueued();
        break;
      }
      bytes -= weight;
      QUEUED.release(weight);
      unsentBytes = weight;
      UNSENT.charge(weight);
      out.onNext(response);
    }
    if (queue.isEmpty() && endStatus != null && !closed) {
      closed = true;
      if (endStatus.isOk()) {
        out.onCompleted();
      } else {
        out.onError(endStatus.asRuntimeException());
      }
    }
  }

  private static long weight(MessageLite response) {
    return (long) OVERHEAD_BYTES + response.getSerializedSize();
  }
}
