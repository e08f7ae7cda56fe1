package io.rutile.rpc.server;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.base.error.Async;
import java.util.concurrent.CompletableFuture;

/**
 * The response side of a stream that its service, its client or a server shutdown can end, each
 * from a different thread. Only the first attempt to end it takes effect. Later responses and
 * attempts to end the call are dropped, since gRPC would throw for them.
 *
 * <p>Writes to the call are guarded by {@code this}; nothing blocks under the lock.
 */
public final class LongLivedCall<R> {
  private static final Status SHUTTING_DOWN =
      Status.UNAVAILABLE.withDescription("the store is shutting down");

  private final ServerCallStreamObserver<R> call;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile boolean open = true;

  private LongLivedCall(StreamObserver<R> call) {
    this.call = (ServerCallStreamObserver<R>) call;
  }

  /** Opens a call that ends with {@code UNAVAILABLE} at shutdown. */
  public static <R> LongLivedCall<R> open(StreamObserver<R> observer, OpenStreams streams) {
    return open(observer, streams, SHUTTING_DOWN);
  }

  /** Sets the call's cancel handler, so it must be called before the service method returns. */
  public static <R> LongLivedCall<R> open(
      StreamObserver<R> observer, OpenStreams streams, Status shutdownStatus) {
    LongLivedCall<R> opened = new LongLivedCall<>(observer);
    opened.call.setOnCancelHandler(() -> opened.close(() -> {}));
    opened.whenEnded(streams.add(() -> opened.end(shutdownStatus)));
    return opened;
  }

  public boolean isOpen() {
    return open;
  }

  /** Whether the transport has room for another response. */
  public boolean isReady() {
    return open && call.isReady();
  }

  /** Runs {@code cleanup} once the call has ended for any reason, at once if it already has. */
  public void whenEnded(Runnable cleanup) {
    Async.thenRun(ended, cleanup);
  }

  public synchronized void send(R response) {
    if (open) {
      call.onNext(response);
    }
  }

  /** Sends a last response and ends with {@code OK}. */
  public void finish(R response) {
    close(() -> {
      call.onNext(response);
      call.onCompleted();
    });
  }

  public void end(Status status) {
    close(status.isOk() ? call::onCompleted : () -> call.onError(status.asRuntimeException()));
  }

  private void close(Runnable lastWrite) {
    synchronized (this) {
      if (!open) {
        return;
      }
      open = false;
      lastWrite.run();
    }
    ended.complete(null);
  }
}
