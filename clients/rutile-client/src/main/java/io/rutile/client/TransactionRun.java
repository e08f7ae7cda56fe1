package io.rutile.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.txn.TxnSettings;
import io.rutile.client.internal.txn.Txns;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@link Rutile#run}. It starts a new attempt after a conflict, and after an
 * undetermined commit that turns out not to have happened. Attempts run sequentially, on any
 * thread.
 */
final class TransactionRun {
  private final Txns txns;
  private final Calls calls;
  private final TransactionListener listener;
  private final TxnSettings settings;
  private final Duration settleTimeout;
  private final Backoff backoff;
  private int attempts;

  /** Null until the latest attempt has begun its transaction. */
  private @Nullable Transaction current;

  TransactionRun(
      Txns txns,
      Calls calls,
      TransactionListener listener,
      TransactionOptions options,
      Duration clientTimeout) {
    this.txns = txns;
    this.calls = calls;
    this.listener = listener;
    this.settings = options.toSettings(clientTimeout);
    this.settleTimeout = options.settleTimeout(clientTimeout);
    this.backoff = txns.backoff(options.retryTimeout());
  }

  <T extends @Nullable Object> T run(Function<Transaction, T> body) {
    boolean succeeded = false;
    try {
      T result = retry(body);
      succeeded = true;
      return result;
    } finally {
      listener.onFinish(backoff.elapsed(), attempts, succeeded);
    }
  }

  private <T extends @Nullable Object> T retry(Function<Transaction, T> body) {
    while (true) {
      onAttempt();
      try (Transaction txn = new Transaction(Calls.await(txns.begin(settings)), calls)) {
        current = txn;
        T result = body.apply(txn);
        if (txn.isActive()) {
          txn.commitAndSettle(settleTimeout);
        }
        return result;
      } catch (RuntimeException e) {
        if (!(Futures.unwrap(e) instanceof RutileClientException failure && isRetryable(failure))) {
          throw e;
        }
        Calls.await(backOffAfter(failure));
      }
    }
  }

  <T> CompletableFuture<T> runAsync(Function<Transaction, ? extends CompletionStage<T>> body) {
    return retryAsync(body)
        .whenComplete(
            (result, failure) -> listener.onFinish(backoff.elapsed(), attempts, failure == null));
  }

  private <T> CompletableFuture<T> retryAsync(
      Function<Transaction, ? extends CompletionStage<T>> body) {
    onAttempt();
    return calls
        .async(txns.begin(settings), txn -> attempt(new Transaction(txn, calls), body))
        .thenCompose(Function.identity())
        .exceptionallyCompose(failure ->
            Futures.unwrap(failure) instanceof RutileClientException e && isRetryable(e)
                ? calls.async(backOffAfter(e)).thenCompose(unused -> retryAsync(body))
                : failedFuture(failure));
  }

  private <T> CompletableFuture<T> attempt(
      Transaction txn, Function<Transaction, ? extends CompletionStage<T>> body) {
    current = txn;
    return completedFuture(txn)
        .thenCompose(body)
        .thenCompose(result ->
            txn.isActive()
                ? txn.commitAndSettleAsync(settleTimeout).thenApply(commitTs -> result)
                : completedFuture(result))
        .whenComplete((result, failure) -> txn.close());
  }

  private void onAttempt() {
    attempts++;
    current = null;
  }

  private boolean isRetryable(RutileClientException failure) {
    if (current != null && current.mayHaveCommitted()) {
      return false; // The body committed this transaction, so the failure comes from another one.
    }
    return failure instanceof ConflictException
        || (failure instanceof UnavailableException
            && current != null
            && current.isResolvedAsAborted());
  }

  /** Completes when the next attempt is due, or fails once the retry timeout has passed. */
  private CompletableFuture<Void> backOffAfter(RutileClientException failure) {
    return backoff
        .pause("retry")
        .exceptionally(timeout -> {
          String message = "gave up after " + attempts + " attempts: " + failure.getMessage();
          RutileClientException last =
              failure instanceof ConflictException
                  ? new ConflictException(message)
                  : new UnavailableException(message);
          failure.key().ifPresent(key -> last.setKey(key.array()));
          last.initCause(failure);
          throw last;
        })
        .thenRun(() -> listener.onRetry(failure));
  }
}
