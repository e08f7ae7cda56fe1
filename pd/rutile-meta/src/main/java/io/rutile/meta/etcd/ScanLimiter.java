package io.rutile.meta.etcd;

import io.grpc.Context;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * Limits the number of concurrent requests whose working memory grows with the stored keys, rules
 * or regions. No quota covers that memory until the response is sent, so without a limit it would
 * grow with the number of cores. The permits are process-wide, like the heap.
 *
 * <p>Thread-safe, but call it only from threads that may block. A scan must not start another scan,
 * and must not wait for its client.
 */
public final class ScanLimiter {
  private static final Semaphore PERMITS = new Semaphore(2, true);

  private static final ScopedValue<Boolean> HOLDS_PERMIT = ScopedValue.newInstance();

  private ScanLimiter() {}

  public static <T> T call(Supplier<T> scan) {
    PERMITS.acquireUninterruptibly();
    try {
      return scan.get();
    } finally {
      PERMITS.release();
    }
  }

  /**
   * Runs {@code scan} with a permit. For a gRPC call, {@code scan} includes sending the response,
   * which charges the response to a quota. The scan is skipped if the call has been cancelled by
   * the time it gets a permit.
   */
  public static void run(Runnable scan) {
    PERMITS.acquireUninterruptibly();
    try {
      if (!Context.current().isCancelled()) {
        ScopedValue.where(HOLDS_PERMIT, true).run(scan);
      }
    } finally {
      PERMITS.release();
    }
  }

  /**
   * Runs {@code wait}, releasing the permit meanwhile if called within {@link #run}. The caller
   * must hold no scan results during the wait.
   */
  public static void runWithoutPermit(Runnable wait) {
    if (!HOLDS_PERMIT.isBound()) {
      wait.run();
      return;
    }
    PERMITS.release();
    try {
      wait.run();
    } finally {
      PERMITS.acquireUninterruptibly();
    }
  }

  public static int waitingCount() {
    return PERMITS.getQueueLength();
  }

  /**
   * Runs {@code scan}, with a permit only if it is {@code large}, so small requests never queue.
   */
  public static void runLimitedIf(boolean large, Runnable scan) {
    if (large) {
      run(scan);
    } else {
      scan.run();
    }
  }
}
