package io.rutile.client;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Futures;
import java.util.concurrent.CompletableFuture;

/** Paces the attempts of one {@link Rutile#run}. Its attempts follow one another. */
final class ConflictRetries {
  private final Backoff backoff;
  private int attempts;

  ConflictRetries(Backoff backoff) {
    this.backoff = backoff;
  }

  /** Completes when the next attempt is due, or fails with what to report instead. */
  CompletableFuture<Void> after(Throwable failure) {
    if (!(Futures.unwrap(failure) instanceof ConflictException conflict)) {
      return failedFuture(failure);
    }
    attempts++;
    return backoff
        .pause("conflict")
        .exceptionally(timeout -> {
          ConflictException last =
              new ConflictException(
                  "gave up after " + attempts + " attempts: " + conflict.getMessage());
          last.initCause(conflict);
          throw last;
        });
  }

  static boolean isConflict(Throwable failure) {
    return Futures.unwrap(failure) instanceof ConflictException;
  }
}
