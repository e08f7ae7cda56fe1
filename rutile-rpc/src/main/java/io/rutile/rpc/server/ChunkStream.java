package io.rutile.rpc.server;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Gives the chunks of a client's stream to somebody who may block, one after the other, away from
 * the transport. A few chunks are on their way meanwhile, no more. Called on the transport's
 * thread.
 *
 * @param <Q> the chunks
 * @param <R> the one response
 */
public final class ChunkStream<Q, R> implements StreamObserver<Q> {
  private static final int WINDOW = 4;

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
  private CompletableFuture<Void> work = CompletableFuture.completedFuture(null);

  /**
   * @param executor runs what blocks
   */
  public ChunkStream(Taker<Q, R> taker, StreamObserver<R> call, Executor executor) {
    this.taker = taker;
    this.call = (ServerCallStreamObserver<R>) call;
    this.executor = executor;
    this.call.disableAutoRequest();
    this.call.request(WINDOW);
    this.call.setOnCancelHandler(() -> {}); // no exception for what is answered then
  }

  @Override
  public void onNext(Q chunk) {
    work =
        work.thenRunAsync(
            () -> {
              taker.take(chunk);
              call.request(1);
            },
            executor);
    work.whenComplete((done, failure) -> {
      if (failure != null) {
        fail(failure);
      }
    });
  }

  private boolean failed;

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
