package io.rutile.raft.readonly;

import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * ReadIndex requests that wait for a heartbeat round (one numbered broadcast of heartbeats) to
 * confirm leadership. All requests that arrive between two rounds share the later round, so that
 * the cost of a confirmation does not grow with the number of reads.
 *
 * <p>A request's read index is the commit index at its arrival. A request is deferred until the
 * leader has committed an entry of its own term, since until then the commit index may miss writes
 * that an earlier leader acknowledged.
 */
public final class ReadIndexQueue {
  /** The most requests that may wait for the term's first commit. Further ones are dropped. */
  public static final int MAX_DEFERRED = 4096;

  /** The maximum number of requests waiting for a heartbeat round. Further requests are dropped. */
  public static final int MAX_WAITING = 1 << 16;

  private record Waiting(ReadRequest request, long index, long round) {}

  /** A request and the index that it may read at. */
  public record Confirmed(ReadRequest request, long index) {}

  private final ArrayDeque<ReadRequest> deferred = new ArrayDeque<>(1);
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(1);

  public void defer(ReadRequest request) {
    if (deferred.size() < MAX_DEFERRED) {
      deferred.add(request);
    }
  }

  public @Nullable ReadRequest pollDeferred() {
    return deferred.poll();
  }

  /** Queues a request, which may read at {@code index} once {@code round} is confirmed. */
  public void add(ReadRequest request, long index, long round) {
    if (waiting.size() < MAX_WAITING) {
      waiting.add(new Waiting(request, index, round));
    }
  }

  /** Removes and returns the next request that is confirmed by {@code round}, or null. */
  public @Nullable Confirmed poll(long round) {
    Waiting first = waiting.peek();
    if (first == null || first.round > round) {
      return null;
    }
    waiting.remove();
    return new Confirmed(first.request, first.index);
  }
}
