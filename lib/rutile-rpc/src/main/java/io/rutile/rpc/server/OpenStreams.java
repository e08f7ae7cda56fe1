package io.rutile.rpc.server;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the streams that clients keep open indefinitely, which would otherwise hold up a graceful
 * shutdown. Each registers a callback that ends it once its pending responses are sent.
 * Thread-safe.
 */
public final class OpenStreams {
  private final Set<Runnable> endCallbacks = ConcurrentHashMap.newKeySet();
  private volatile boolean stopping;

  /**
   * Registers a stream.
   *
   * @param end a callback that schedules the end of the stream. It runs at most once, on any
   *     thread, and immediately if the server is already stopping
   * @return a callback that unregisters the stream, for when it ends on its own
   */
  public Runnable add(Runnable end) {
    endCallbacks.add(end);
    if (stopping) {
      run(end);
    }
    return () -> endCallbacks.remove(end);
  }

  /** Ends all current and future streams. */
  public void end() {
    stopping = true;
    endCallbacks.forEach(this::run);
  }

  private void run(Runnable end) {
    if (endCallbacks.remove(end)) {
      end.run();
    }
  }
}
