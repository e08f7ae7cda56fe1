package io.rutile.rpc.server;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * A response stream with backpressure: sending blocks until the client has read enough. Create it
 * on the transport's thread.
 *
 * @param <R> the response type
 */
public final class ReadyStream<R> {
  private final ServerCallStreamObserver<R> call;
  private final Semaphore signals = new Semaphore(0);

  public ReadyStream(StreamObserver<R> call) {
    this.call = (ServerCallStreamObserver<R>) call;
    this.call.setOnReadyHandler(signals::release);
    this.call.setOnCancelHandler(signals::release);
  }

  /** Blocks until the transport has room, then sends. Returns false if the client has cancelled. */
  public boolean send(R response) {
    while (!call.isReady() && !call.isCancelled()) {
      signals.acquireUninterruptibly();
    }
    if (!call.isCancelled()) {
      call.onNext(response);
    }
    return !call.isCancelled();
  }

  /** Returns false if the client has neither caught up nor cancelled within the timeout. */
  public boolean awaitReady(Duration timeout) {
    while (!call.isReady() && !call.isCancelled()) {
      try {
        if (!signals.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
          return false;
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted while waiting for the client", e);
      }
    }
    return true;
  }

  public void complete() {
    if (!call.isCancelled()) {
      call.onCompleted();
    }
  }

  public void fail(StatusRuntimeException status) {
    if (!call.isCancelled()) {
      call.onError(status);
    }
  }
}
