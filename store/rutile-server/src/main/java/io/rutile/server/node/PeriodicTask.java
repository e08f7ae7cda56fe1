package io.rutile.server.node;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.LogThrottle;
import io.rutile.base.error.RutileException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a periodic step that may block on PD or the disk, on its own thread. A failed step is logged
 * and retried at the next interval.
 */
final class PeriodicTask implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

  /** How long the last step may delay a shutdown. */
  private static final Duration LAST_STEP_TIMEOUT = Duration.ofSeconds(1);

  interface Step {
    /** Runs the step. {@code last} is true if the store is stopping. */
    void run(boolean last) throws IOException;
  }

  private final String failureMessage;
  private final Step step;
  private final LogThrottle failures;
  private final CountDownLatch closing = new CountDownLatch(1);
  private final Thread thread;

  /** {@code failureMessage} is logged when a step fails. */
  PeriodicTask(String name, String failureMessage, Duration interval, Clock clock, Step step) {
    this.failureMessage = failureMessage;
    this.step = step;
    this.failures = new LogThrottle(clock, Duration.ofMinutes(1));
    this.thread = Thread.ofPlatform().daemon().name(name).start(() -> repeat(interval));
  }

  private void repeat(Duration interval) {
    try {
      boolean last = false;
      while (!last) {
        last = closing.await(interval.toNanos(), TimeUnit.NANOSECONDS);
        run(last);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run(boolean last) {
    try {
      step.run(last);
    } catch (IOException | RutileException e) {
      if (closing.getCount() > 0 && failures.record() > 0) {
        LOG.atWarn().addKeyValue("error", e.getMessage()).log(failureMessage);
      }
    } catch (RuntimeException e) {
      if (failures.record() > 0) {
        LOG.error(failureMessage, e);
      }
    }
  }

  @Override
  public void close() {
    closing.countDown();
    try {
      if (!thread.join(LAST_STEP_TIMEOUT)) {
        thread.interrupt();
        thread.join(LAST_STEP_TIMEOUT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
