package io.rutile.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.rutile.client.internal.route.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Allocates IDs that are unique among all sequences on one key, in any process. They start at 1, or
 * above the {@linkplain Transaction#add counter} that the key already holds.
 *
 * <p>A sequence reserves a block of IDs in a separate transaction, and serves them from memory. So
 * the IDs of one instance increase, those of different instances interleave, and unused IDs are
 * skipped permanently. Keep one instance for each key. It is thread-safe, and may be used inside a
 * transaction unless that transaction locks the sequence's key.
 *
 * <p><b>IDs repeat if the key is rewound</b>, as it is by a flashback, a restore, an import of an
 * older export, or its deletion. Running instances do not notice, and keep serving blocks that will
 * be reserved again. Stop them first, and before creating new ones, {@linkplain Transaction#add
 * add} enough to the key to pass every ID that is still in use anywhere.
 */
public final class Sequence {
  private final Supplier<CompletableFuture<Long>> reserveBlock;
  private final int blockSize;
  private final Calls calls;

  /** The last ID of the newest block, which may still be pending. Guarded by {@code this}. */
  private CompletableFuture<Long> block = completedFuture(0L);

  /** The number of unclaimed IDs in the newest block. Guarded by {@code this}. */
  private int unclaimed;

  /**
   * @param reserveBlock reserves a new block of IDs, and returns its last ID
   */
  Sequence(Supplier<CompletableFuture<Long>> reserveBlock, int blockSize, Calls calls) {
    this.reserveBlock = reserveBlock;
    this.blockSize = blockSize;
    this.calls = calls;
  }

  /**
   * Returns the next ID. It blocks only when a new block is needed.
   *
   * @throws UnavailableException if no block could be reserved in time
   * @throws RejectedException if the key holds something other than a counter, or the IDs run out
   */
  public long next() {
    return Calls.await(claim());
  }

  /** Like {@link #next}, without blocking. */
  public CompletableFuture<Long> nextAsync() {
    return calls.async(claim());
  }

  private synchronized CompletableFuture<Long> claim() {
    if (block.isCompletedExceptionally()) {
      block = completedFuture(0L);
      unclaimed = 0;
    }
    if (unclaimed == 0) {
      block = block.thenCompose(previous -> reserve());
      unclaimed = blockSize;
    }
    int fromEnd = --unclaimed;
    return block.thenApply(last -> last - fromEnd);
  }

  /**
   * Reserves a block. An undetermined reservation at worst leaves a gap in the IDs. It is reported
   * as unavailable, because the caller could mistake its commit token for that of the caller's own
   * transaction.
   */
  private CompletableFuture<Long> reserve() {
    return reserveBlock
        .get()
        .exceptionallyCompose(failure ->
            failedFuture(
                Futures.unwrap(failure) instanceof UndeterminedException undetermined
                    ? new UnavailableException("cannot reserve IDs: " + undetermined.getMessage())
                    : failure));
  }
}
