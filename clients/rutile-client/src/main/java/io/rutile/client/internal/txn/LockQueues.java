package io.rutile.client.internal.txn;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Router;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Limits how many of a client's transactions queue at a store for one key; the others wait here, in
 * order of arrival. A store times out a waiter after at most a second, so a long queue there would
 * cost each transaction one more request for every second that it waits.
 *
 * <p>The stores' deadlock detection cannot see these waits, so only a transaction that holds no
 * lock may wait here. Thread-safe.
 */
final class LockQueues {
  /** Large enough that the store always has a waiter ready when a key's lock is released. */
  private static final int MAX_ADMITTED = 4;

  private static final class KeyQueue {
    private final Set<CompletableFuture<Void>> waiting = new LinkedHashSet<>();
    private int admitted;
  }

  private final Router router;
  private final BiConsumer<byte[], Duration> onWait;

  /** The keys that are being locked. Guarded by {@code this}. */
  private final Map<ByteString, KeyQueue> queues = new HashMap<>();

  /**
   * @param onWait receives the user key and the duration of each wait, whether in this client or at
   *     a store
   */
  LockQueues(Router router, BiConsumer<byte[], Duration> onWait) {
    this.router = router;
    this.onWait = onWait;
  }

  /** Runs {@code lock} once the caller is admitted, and frees the slot when it completes. */
  CompletableFuture<Void> admit(
      ByteString key, Backoff backoff, Supplier<CompletableFuture<Void>> lock) {
    CompletableFuture<Void> admission = enter(key);
    return (admission.isDone() ? admission : await(key, admission, backoff))
        .thenCompose(admitted -> lock.get())
        .whenComplete((locked, failure) -> leave(key, admission));
  }

  private CompletableFuture<Void> await(
      ByteString key, CompletableFuture<Void> admission, Backoff backoff) {
    long startNanos = nowNanos();
    String reason = "other transactions are waiting for key " + router.keyspace().describe(key);
    return backoff
        .awaitLock(admission, reason, router.keyspace().fromResponse(key))
        .whenComplete((admitted, failure) -> reportWait(key, startNanos));
  }

  private synchronized CompletableFuture<Void> enter(ByteString key) {
    KeyQueue queue = queues.computeIfAbsent(key, k -> new KeyQueue());
    CompletableFuture<Void> admission = new CompletableFuture<>();
    if (queue.admitted < MAX_ADMITTED) {
      queue.admitted++;
      admission.complete(null);
    } else {
      queue.waiting.add(admission);
    }
    return admission;
  }

  private synchronized void leave(ByteString key, CompletableFuture<Void> admission) {
    KeyQueue queue = requireNonNull(queues.get(key));
    if (queue.waiting.remove(admission)) {
      return;
    }
    if (!queue.waiting.isEmpty()) {
      CompletableFuture<Void> next = queue.waiting.iterator().next();
      queue.waiting.remove(next);
      // Complete on another thread. Otherwise, waiters that fail immediately would recurse through
      // the whole queue.
      router.cluster().watchdog().schedule(() -> next.complete(null), 0);
    } else if (--queue.admitted == 0) {
      queues.remove(key);
    }
  }

  void reportWait(ByteString key, long startNanos) {
    onWait.accept(router.keyspace().fromResponse(key), Duration.ofNanos(nowNanos() - startNanos));
  }

  private long nowNanos() {
    return router.cluster().clock().monotonicNanos();
  }
}
