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
 * Makes blocking PD calls during store startup. The store cannot start without PD, so calls are
 * retried while PD is busy or changing its leader. Used by the thread that opens the store.
 */
public final class BlockingPdCalls {
  private static final Logger LOG = LoggerFactory.getLogger(BlockingPdCalls.class);
  private static final long RETRY_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Clock clock;

  public BlockingPdCalls(Clock clock) {
    this.clock = clock;
  }

  /**
   * Waits for the response.
   *
   * @param call the call, which is repeated while PD is unavailable
   * @throws RutileException if PD rejects the call, or the store closes
   */
  public <T> T await(Supplier<CompletionStage<T>> call) {
    while (true) {
      try {
        return call.get().toCompletableFuture().join();
      } catch (CompletionException e) {
        if (!(e.getCause() instanceof RuntimeException cause)) {
          throw e;
        }
        if (!isUnavailable(cause)) {
          throw cause;
        }
        LOG.atWarn().addKeyValue("error", cause.getMessage()).log("PD is unavailable, retrying");
        if (!clock.awaitMonotonic(clock.monotonicNanos() + RETRY_DELAY_NANOS)) {
          throw cause; // The wait was interrupted.
        }
      }
    }
  }

  private static boolean isUnavailable(RuntimeException failure) {
    return failure instanceof RutileException error
        && error.category() == ErrorCategory.RETRY_LATER
        && error.code().equals(ErrorCodes.PD_IO);
  }
}
