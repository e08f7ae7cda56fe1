package io.rutile.meta;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * This member's proposals in flight. Each completes exactly once: as applied, as rejected, or with
 * an unknown outcome if leadership is lost first.
 *
 * <p>Owned by: the store's thread.
 */
final class PendingWrites {
  private final Map<Long, CompletableFuture<Object>> waiting = new HashMap<>();

  private long lastSequence;

  /**
   * @param start the first sequence number. It must be random, since entries from before a restart
   *     may still be applied and must not complete a new write
   */
  PendingWrites(long start) {
    this.lastSequence = start;
  }

  long add(CompletableFuture<Object> done) {
    lastSequence++;
    waiting.put(lastSequence, done);
    return lastSequence;
  }

  void complete(long sequence, @Nullable Object response) {
    CompletableFuture<Object> done = waiting.remove(sequence);
    if (done != null) {
      done.complete(response == null ? Boolean.TRUE : response);
    }
  }

  void fail(long sequence, MetaStoreException error) {
    CompletableFuture<Object> done = waiting.remove(sequence);
    if (done != null) {
      done.completeExceptionally(error);
    }
  }

  void failAll(String reason) {
    List<CompletableFuture<Object>> all = List.copyOf(waiting.values());
    waiting.clear();
    MetaStoreException unknown =
        new MetaStoreException(MetaStoreException.Kind.UNKNOWN_OUTCOME, reason);
    all.forEach(done -> done.completeExceptionally(unknown));
  }
}
