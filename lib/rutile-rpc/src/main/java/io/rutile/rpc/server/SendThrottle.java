package io.rutile.rpc.server;

/**
 * Backpressure for a stream whose responses the request quota does not cover. gRPC's flow control
 * lets each stream buffer one message of any size, so many ready streams can together fill the
 * network buffers. Thread-safe.
 */
@FunctionalInterface
public interface SendThrottle {
  /** To be called before the call's first response. */
  static SendThrottle ofCurrentCall() {
    StalledStreams.Call stream = MemoryQuotaTracer.currentStream();
    return stream == null ? _ -> false : stream.throttle();
  }

  /** Whether the next response has to wait. If so, {@code retry} soon runs on the event loop. */
  boolean defer(Runnable retry);
}
