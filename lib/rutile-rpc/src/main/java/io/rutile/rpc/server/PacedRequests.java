package io.rutile.rpc.server;

import io.grpc.stub.ServerCallStreamObserver;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Reads the requests of a stream one at a time, and only while the client reads its responses.
 * Without this, gRPC buffers responses without limit. Thread-safe.
 */
public final class PacedRequests {
  private final ServerCallStreamObserver<?> call;
  private final AtomicBoolean paused = new AtomicBoolean();

  /** Asks for the first request. Must be called before the service method returns. */
  public PacedRequests(ServerCallStreamObserver<?> call) {
    this.call = call;
    call.disableAutoRequest();
    call.setOnReadyHandler(this::resume);
    call.request(1);
  }

  /** Asks for the next request, as soon as the transport has room for its response. */
  public void next() {
    if (call.isReady()) {
      call.request(1);
    } else {
      paused.set(true);
      resume(); // the transport may have drained since the check
    }
  }

  private void resume() {
    if (call.isReady() && paused.compareAndSet(true, false)) {
      call.request(1);
    }
  }
}
