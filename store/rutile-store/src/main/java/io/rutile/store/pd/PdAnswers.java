package io.rutile.store.pd;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a store asks the placement driver while it starts. Without answers it cannot go on, and a
 * driver that is busy or changes its leader answers later: so the store asks until it does. Used by
 * the thread that opens the store, which may block.
 */
public final class PdAnswers {
  private static final Logger LOG = LoggerFactory.getLogger(PdAnswers.class);
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Clock clock;

  public PdAnswers(Clock clock) {
    this.clock = clock;
  }

  /**
   * Waits for an answer.
   *
   * @param call may be made again after nobody answered it
   * @throws RutileException when the placement driver refuses, or the store closes
   */
  public <T> T await(Supplier<CompletionStage<T>> call) {
    while (true) {
      try {
        return call.get().toCompletableFuture().join();
      } catch (CompletionException e) {
        if (!(e.getCause() instanceof RuntimeException cause)) {
          throw e;
        }
        if (!isSilence(cause)) {
          throw cause;
        }
        LOG.atWarn().addKeyValue("error", cause.getMessage()).log("PD is unavailable, retrying");
        if (!clock.awaitMonotonic(clock.monotonicNanos() + PAUSE_NANOS)) {
          throw cause; // interrupted
        }
      }
    }
  }

  private static boolean isSilence(RuntimeException failure) {
    return failure instanceof RutileException known
        && known.category() == ErrorCategory.RETRY_LATER
        && known.code().equals(ErrorCodes.PD_IO);
  }
}
