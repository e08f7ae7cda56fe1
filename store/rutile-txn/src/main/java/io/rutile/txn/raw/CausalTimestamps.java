package io.rutile.txn.raw;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import io.rutile.region.RegionErrors;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Strictly increasing timestamps, which order raw writes in API V2. They are fetched from the TSO
 * in batches. A batch is replaced when it runs out, expires or is flushed, and writers wait only
 * for that fetch. The batch size doubles when a batch runs out, and halves when one expires first.
 *
 * <p>If PD gives no timestamps for a second, writes fail with a retryable region error until it
 * does. A write that kept waiting would outlast its client, which would have to report it as
 * undetermined, and would still be applied later.
 *
 * <p>Never blocks. Thread-safe, with one monitor; stages complete outside it. Invariant: timestamps
 * increase in the order in which they were requested.
 */
public final class CausalTimestamps {
  private static final int MIN_BATCH = 100;
  private static final int MAX_BATCH = 8192;

  /** How long a batch may be used after it was fetched. */
  private static final Duration MAX_AGE = Duration.ofSeconds(3);

  private static final Duration MAX_WAIT = Duration.ofSeconds(1);

  private final IntFunction<CompletionStage<Long>> oracle;
  private final Clock clock;
  private final Timers timers;
  private final Queue<CompletableFuture<Long>> waiting = new ArrayDeque<>();
  private int batchSize = MIN_BATCH;
  private long nextTs;
  private int remaining;
  private long fetchedAtNanos;
  private long epoch;
  private boolean fetching;

  /** Whether a fetch has exceeded {@link #MAX_WAIT}, and none has succeeded since. */
  private boolean hasTimedOut;

  /**
   * @param oracle fetches that many consecutive timestamps from the TSO, and returns the last
   */
  public CausalTimestamps(IntFunction<CompletionStage<Long>> oracle, Clock clock, Timers timers) {
    this.timers = timers;
    this.oracle = oracle;
    this.clock = clock;
  }

  /** Returns the next timestamp. The stage is usually already complete. */
  public CompletionStage<Long> next() {
    CompletableFuture<Long> reply = new CompletableFuture<>();
    synchronized (this) {
      if (waiting.isEmpty() && remaining > 0 && !isExpired()) {
        return CompletableFuture.completedFuture(take());
      }
      if (hasTimedOut) {
        reply.completeExceptionally(RegionErrors.noTimestampFromPd());
      } else {
        waiting.add(reply);
      }
      if (fetching) {
        return reply;
      }
      fetching = true;
      resize();
    }
    fetch();
    return reply;
  }

  /** Drops cached timestamps, so that later ones are above any that the TSO has issued so far. */
  public synchronized void flush() {
    remaining = 0;
    epoch++;
  }

  private boolean isExpired() {
    return clock.monotonicNanos() - fetchedAtNanos > MAX_AGE.toNanos();
  }

  private long take() {
    remaining--;
    return nextTs++;
  }

  private void resize() {
    if (remaining > 0) {
      batchSize = Math.max(MIN_BATCH, batchSize / 2);
    } else if (fetchedAtNanos != 0) {
      batchSize = Math.min(MAX_BATCH, batchSize * 2);
    }
  }

  private void fetch() {
    int count;
    long requestEpoch;
    synchronized (this) {
      count = Math.max(batchSize, waiting.size());
      requestEpoch = epoch;
    }
    CompletableFuture<Long> request = oracle.apply(count).toCompletableFuture();
    Timers.Timeout timeout = timers.after(MAX_WAIT.toNanos(), () -> onFetchTimeout(request));
    Async.whenComplete(
        request,
        (last, failure) -> {
          timeout.cancel();
          onFetched(last, failure, count, requestEpoch);
        });
  }

  private void onFetchTimeout(CompletableFuture<Long> request) {
    List<CompletableFuture<Long>> rejected;
    synchronized (this) {
      if (request.isDone()) {
        return;
      }
      hasTimedOut = true;
      rejected = List.copyOf(waiting);
      waiting.clear();
    }
    rejected.forEach(reply -> reply.completeExceptionally(RegionErrors.noTimestampFromPd()));
  }

  private void onFetched(
      @Nullable Long last, @Nullable Throwable failure, int count, long requestEpoch) {
    Queue<CompletableFuture<Long>> served = new ArrayDeque<>();
    Queue<Long> timestamps = new ArrayDeque<>();
    boolean fetchAgain;
    synchronized (this) {
      hasTimedOut &= last == null;
      fetchAgain = last != null && requestEpoch != epoch;
      if (last != null && !fetchAgain) {
        nextTs = last - count + 1;
        remaining = count;
        fetchedAtNanos = clock.monotonicNanos();
        while (remaining > 0 && !waiting.isEmpty()) {
          timestamps.add(take());
          served.add(waiting.remove());
        }
        fetchAgain = !waiting.isEmpty();
      } else if (last == null) {
        served.addAll(waiting);
        waiting.clear();
      }
      fetching = fetchAgain;
    }
    for (CompletableFuture<Long> reply : served) {
      if (failure != null) {
        reply.completeExceptionally(failure);
      } else {
        reply.complete(timestamps.remove());
      }
    }
    if (fetchAgain) {
      fetch();
    }
  }
}
