package io.rutile.rpc.server;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.base.memory.MemoryQuota;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Hands the chunks of a client's stream, in order, to a consumer that may block. Small chunks are
 * read ahead, a large one is not. Each counts against the memory quota until it is consumed; a
 * stream whose chunk does not fit fails with {@code RESOURCE_EXHAUSTED}, which clients retry.
 * Called on the transport's thread.
 *
 * @param <Q> the chunks
 * @param <R> the one response
 */
public final class ChunkStream<Q extends MessageLite, R> implements StreamObserver<Q> {
  private static final int WINDOW_CHUNKS = 4;
  private static final int WINDOW_BYTES = 1 << 20;

  /** A parsed chunk, and the copy that its consumer makes. */
  private static final long HEAP_FACTOR = 2;

  /** Takes the chunks. */
  public interface Taker<Q, R> extends AutoCloseable {
    void take(Q chunk);

    /** All chunks have come. */
    R finish();

    /** Called last in any case. */
    @Override
    void close();
  }

  private final Taker<Q, R> taker;
  private final ServerCallStreamObserver<R> call;
  private final Executor executor;
  private final MemoryQuota memory;
  private CompletableFuture<Void> work = CompletableFuture.completedFuture(null);

  // Guarded by the monitor.
  private int queued;
  private long queuedBytes;
  private boolean requested;
  private boolean failed;

  /**
   * @param executor runs what blocks
   */
  public ChunkStream(
      Taker<Q, R> taker, StreamObserver<R> call, Executor executor, MemoryQuota memory) {
    this.taker = taker;
    this.call = (ServerCallStreamObserver<R>) call;
    this.executor = executor;
    this.memory = memory;
    this.call.disableAutoRequest();
    this.call.setOnCancelHandler(() -> {}); // no exception for what is answered then
    onQueueChanged(0, 0);
  }

  @Override
  public void onNext(Q chunk) {
    long bytes = Math.min(HEAP_FACTOR * chunk.getSerializedSize(), memory.limitBytes() / 2);
    if (memory.tryAcquire(bytes)) {
      onQueueChanged(1, bytes);
      work =
          work.thenRunAsync(() -> taker.take(chunk), executor)
              .whenComplete((done, failure) -> memory.release(bytes))
              .thenRun(() -> onQueueChanged(-1, -bytes));
    } else {
      Status refusal = Status.RESOURCE_EXHAUSTED.withDescription(memory.refusal());
      work =
          work.thenComposeAsync(
              done -> CompletableFuture.failedFuture(refusal.asRuntimeException()), executor);
    }
    work.whenComplete((done, failure) -> {
      if (failure != null) {
        fail(failure);
      }
    });
  }

  /** Asks for one more chunk if there is room and none is asked for. */
  private void onQueueChanged(int chunks, long bytes) {
    synchronized (this) {
      queued += chunks;
      queuedBytes += bytes;
      requested &= chunks <= 0;
      if (requested || queued >= WINDOW_CHUNKS || queuedBytes >= WINDOW_BYTES) {
        return;
      }
      requested = true;
    }
    call.request(1);
  }

  /** Answers once; what is still on its way is not looked at any more. */
  private synchronized void fail(Throwable failure) {
    if (!failed) {
      failed = true;
      taker.close();
      call.onError(status(failure));
    }
  }

  @Override
  public void onError(Throwable cancelled) {
    work.whenCompleteAsync(
        (done, failure) -> {
          if (failure == null) {
            taker.close();
          }
        },
        executor);
  }

  @Override
  public void onCompleted() {
    work.thenRunAsync(
            () -> {
              R response;
              try (taker) {
                response = taker.finish();
              }
              call.onNext(response);
              call.onCompleted();
            },
            executor)
        .whenComplete((done, failure) -> {
          if (failure != null) {
            fail(failure);
          }
        });
  }

  /** UNKNOWN, as TiKV answers: clients read the text and try again. */
  public static StatusRuntimeException status(Throwable failure) {
    Throwable cause = failure;
    while (cause instanceof CompletionException && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause instanceof StatusRuntimeException known
        ? known
        : Status.UNKNOWN.withDescription(cause.getMessage()).withCause(cause).asRuntimeException();
  }
}
