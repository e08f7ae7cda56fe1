package io.rutile.client.internal.route;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;

/** Control flow over {@link CompletableFuture}. */
public final class Futures {
  private Futures() {}

  /** Runs {@code step} until it yields a value or fails. */
  public static <T> CompletableFuture<T> retry(Supplier<CompletableFuture<Optional<T>>> step) {
    return step.get()
        .thenCompose(result -> result.isPresent() ? completedFuture(result.get()) : retry(step));
  }

  /** Makes {@link #retry} run another iteration once {@code backoff} is complete. */
  public static <T> CompletableFuture<Optional<T>> retryAfter(CompletableFuture<?> backoff) {
    return backoff.thenApply(done -> Optional.empty());
  }

  /** Makes {@link #retry} end with {@code value}. */
  public static <T> CompletableFuture<Optional<T>> finish(T value) {
    return completedFuture(Optional.of(value));
  }

  /** In a {@link #retry} step, applies {@code handler} to the response, or retries without one. */
  public static <R, T> CompletableFuture<Optional<T>> ifPresent(
      Optional<R> response, Function<R, CompletableFuture<Optional<T>>> handler) {
    return response.isPresent() ? handler.apply(response.get()) : completedFuture(Optional.empty());
  }

  /** Runs {@code step} until it yields true or fails. */
  public static CompletableFuture<Void> repeat(Supplier<CompletableFuture<Boolean>> step) {
    return step.get().thenCompose(done -> done ? completedFuture(null) : repeat(step));
  }

  /** Returns the exception that a future failed with, without the wrappers of dependent stages. */
  public static Throwable unwrap(Throwable failure) {
    Throwable cause = failure.getCause();
    boolean wrapper =
        failure instanceof CompletionException || failure instanceof ExecutionException;
    return wrapper && cause != null ? unwrap(cause) : failure;
  }

  /** Blocks until a read completes. If the read failed, throws its exception, unwrapped. */
  public static <T> T await(CompletableFuture<T> read) {
    return await(read, RequestException.Kind.INTERRUPTED);
  }

  /** Blocks for a write. After an interrupt, the write continues and its result is undetermined. */
  public static <T> T awaitWrite(CompletableFuture<T> write) {
    return await(write, RequestException.Kind.UNDETERMINED);
  }

  private static <T> T await(CompletableFuture<T> future, RequestException.Kind ifInterrupted) {
    try {
      return future.get();
    } catch (ExecutionException e) {
      Throwable cause = unwrap(e);
      throw cause instanceof RuntimeException failure ? failure : new CompletionException(cause);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RequestException(ifInterrupted, "interrupted while waiting for the cluster", e);
    }
  }
}
