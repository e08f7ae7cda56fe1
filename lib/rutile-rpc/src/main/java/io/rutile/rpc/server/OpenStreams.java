package io.rutile.rpc.server;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Streams that clients keep open for good. A server that stops would wait for them in vain, so each
 * says here how it is ended: once what it owes its client is answered. Safe for use by any thread.
 */
public final class OpenStreams {
  private final Set<Runnable> ends = ConcurrentHashMap.newKeySet();
  private volatile boolean ending;

  /**
   * Adds a stream.
   *
   * @param end ends it soon, from any thread; run at most once, at once when the server stops
   *     already
   * @return to be run when the stream has ended by itself
   */
  public Runnable add(Runnable end) {
    ends.add(end);
    if (ending) {
      run(end);
    }
    return () -> ends.remove(end);
  }

  /** Ends all streams, and those that are still to come. */
  public void end() {
    ending = true;
    ends.forEach(this::run);
  }

  private void run(Runnable end) {
    if (ends.remove(end)) {
      end.run();
    }
  }
}
