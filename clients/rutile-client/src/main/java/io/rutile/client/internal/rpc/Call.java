package io.rutile.client.internal.rpc;

import io.grpc.Status;
import java.util.concurrent.CompletableFuture;

/**
 * A request in flight. It normally completes on an event loop, and fails only with a {@link
 * StatusRuntimeException}. It has no deadline of its own; the sender calls {@link #abandon} to time
 * it out.
 */
public abstract class Call<R> extends CompletableFuture<R> {
  private volatile boolean sent;
  private volatile boolean inFlightWhenStreamEnded;

  /**
   * Returns whether the request was handed to a connection. If not, a failed call had no effect.
   */
  public final boolean wasSent() {
    return sent;
  }

  final void markSent() {
    sent = true;
  }

  /**
   * Returns whether the request was in flight on a stream that ended. The request may then have
   * taken effect even if its status is PERMISSION_DENIED, because a store can end a stream with
   * that status at any time.
   */
  public final boolean wasInFlightWhenStreamEnded() {
    return inFlightWhenStreamEnded;
  }

  final void markInFlightWhenStreamEnded() {
    inFlightWhenStreamEnded = true;
  }

  final void fail(Status status) {
    completeExceptionally(status.asRuntimeException());
  }

  /** Stops waiting for the response: the call fails with CANCELLED, unless it is complete. */
  public abstract void abandon(String reason);
}
