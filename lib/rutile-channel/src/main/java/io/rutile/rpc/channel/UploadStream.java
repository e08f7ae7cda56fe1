package io.rutile.rpc.channel;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A client-streaming call that sends no faster than the receiver reads. Closing it cancels a call
 * that has not finished. Used by one thread, which it blocks.
 *
 * @param <Q> the chunk message type
 */
public final class UploadStream<Q> implements AutoCloseable {
  private final ClientCall<Q, ?> call;
  private final Duration stallTimeout;
  private final Semaphore signals = new Semaphore(0);
  private final CompletableFuture<Boolean> done = new CompletableFuture<>();

  /**
   * Starts the call.
   *
   * @param stallTimeout how long {@link #send} waits for the receiver to accept more data
   */
  public <R> UploadStream(ClientCall<Q, R> call, Duration stallTimeout) {
    this.call = call;
    this.stallTimeout = stallTimeout;
    call.start(
        new ClientCall.Listener<R>() {
          @Override
          public void onReady() {
            signals.release();
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (status.isOk()) {
              done.complete(true);
            } else {
              done.completeExceptionally(status.asRuntimeException(trailers));
            }
            signals.release();
          }
        },
        new Metadata());
    call.request(1);
  }

  /**
   * @throws ExecutionException with the status, if the call has failed
   */
  public void send(Q chunk) throws InterruptedException, ExecutionException, TimeoutException {
    while (!done.isDone() && !call.isReady()) {
      if (!signals.tryAcquire(stallTimeout.toNanos(), TimeUnit.NANOSECONDS)) {
        throw new TimeoutException(
            "the receiver has not accepted any data for " + stallTimeout.toSeconds() + " s");
      }
    }
    if (done.isDone()) {
      done.get();
      throw new ExecutionException("the receiver ended the stream early", null);
    }
    call.sendMessage(chunk);
  }

  /**
   * Ends the stream and waits for the receiver to confirm it.
   *
   * @throws ExecutionException with the status, if the call has failed
   */
  public void finish(Duration timeout)
      throws InterruptedException, ExecutionException, TimeoutException {
    call.halfClose();
    done.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  @Override
  public void close() {
    if (!done.isDone()) {
      call.cancel("cancelled by the sender", null);
    }
  }
}
