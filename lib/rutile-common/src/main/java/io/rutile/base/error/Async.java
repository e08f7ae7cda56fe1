package io.rutile.base.error;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a chain of futures. {@link CompletionStage}'s methods of the same names put a callback's
 * exception into the stage that they return, where it is lost unless that is read. These log it.
 */
public final class Async {
  private static final Logger LOG = LoggerFactory.getLogger(Async.class);

  private Async() {}

  /** The callback is responsible for the stage's failure. */
  public static <T> void whenComplete(
      CompletionStage<T> stage, BiConsumer<? super T, ? super Throwable> callback) {
    stage.handle((value, failure) -> run(callback, value, failure));
  }

  public static <T> void whenCompleteAsync(
      CompletionStage<T> stage,
      BiConsumer<? super T, ? super Throwable> callback,
      Executor executor) {
    thenRun(
        stage.handleAsync((value, failure) -> run(callback, value, failure), executor), () -> {});
  }

  /** For steps that may be skipped: a typed error of the stage is only logged at debug level. */
  public static <T> void thenAccept(CompletionStage<T> stage, Consumer<? super T> callback) {
    whenComplete(
        stage,
        (value, failure) -> {
          if (failure == null) {
            callback.accept(value);
          } else if (unwrap(failure) instanceof RutileException expected) {
            LOG.debug("asynchronous step failed", expected);
          } else {
            log(unwrap(failure));
          }
        });
  }

  public static <T> void thenAcceptAsync(
      CompletionStage<T> stage, Consumer<? super T> callback, Executor executor) {
    thenAccept(stage, value -> executor.execute(() -> callback.accept(value)));
  }

  public static void thenRun(CompletionStage<?> stage, Runnable callback) {
    thenAccept(stage, value -> callback.run());
  }

  private static <T> boolean run(
      BiConsumer<? super T, ? super Throwable> callback, T value, Throwable failure) {
    try {
      callback.accept(value, failure);
      return true;
    } catch (RuntimeException | Error e) {
      log(e);
      return false;
    }
  }

  /** Strips the {@link CompletionException} that stages wrap a failure in. */
  public static Throwable unwrap(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }

  private static void log(Throwable failure) {
    if (failure instanceof RejectedExecutionException || failure instanceof CancellationException) {
      LOG.debug("asynchronous step was cancelled, or its executor has stopped", failure);
    } else {
      LOG.warn("asynchronous step failed", failure);
    }
  }
}
