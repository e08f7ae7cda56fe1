package io.rutile.client;

import java.time.Duration;

/**
 * Observes a client's transactions, for metrics and for finding hot keys. Install one with {@link
 * ClientOptions#withListener}.
 *
 * <p>Methods are called concurrently, often on the client's I/O threads, so they must be quick and
 * must not block. What they throw is logged and does not affect the transaction.
 */
public interface TransactionListener {
  /**
   * Called before {@link Rutile#run} runs its body again.
   *
   * @param cause a {@link ConflictException}, which usually has the {@linkplain
   *     RutileClientException#key key}, or an {@link UnavailableException} for a commit that was
   *     lost
   */
  default void onRetry(RutileClientException cause) {}

  /**
   * Called after a transaction has queued for the lock of a key, whether or not it got it. A long
   * wait is reported in several parts.
   */
  default void onLockWait(Bytes key, Duration wait) {}

  /**
   * Called when {@link Rutile#run} is about to return or throw.
   *
   * @param latency the time of all attempts and the pauses between them
   * @param attempts the number of transactions that it started, or tried to start
   */
  default void onFinish(Duration latency, int attempts, boolean succeeded) {}
}
