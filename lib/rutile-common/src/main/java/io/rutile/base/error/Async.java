package io.rutile.base.error;

import io.rutile.base.clock.Clock;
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
 * Attaches the final callback to a chain of futures. The {@link CompletionStage} methods of the
 * same names store a callback's exception in the returned stage, where it is lost if that stage is
 * ignored. The methods here log the exception instead.
 */
public final class Async {
  private static final Logger LOG = LoggerFactory.getLogger(Async.class);

  private Async() {}

  /** Runs the callback on completion. It must handle the stage's failure, which is not logged. */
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

  /**
   * Runs the callback on success. Meant for optional steps: if the stage fails with a {@link
   * RutileException}, that is logged only at debug level.
   */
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

  /** Like {@link Clock#join}, but throws the stage's own exception if it is unchecked. */
  public static <T> T join(Clock clock, CompletionStage<T> stage) {
    try {
      return clock.join(stage);
    } catch (CompletionException e) {
      throw unwrap(e) instanceof RuntimeException cause ? cause : e;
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
