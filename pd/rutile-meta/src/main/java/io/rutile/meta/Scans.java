package io.rutile.meta;

import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * Limits the requests whose working memory grows with the stored keys, rules or regions. No quota
 * covers that memory until the response is sent, so without a limit it would grow with the number
 * of cores. The permits belong to the process, as the heap does.
 *
 * <p>Safe for use by any thread that may block. A scan must not start another scan, and must not
 * wait for its client.
 */
public final class Scans {
  private static final Semaphore PERMITS = new Semaphore(2, true);

  private Scans() {}

  public static <T> T call(Supplier<T> scan) {
    PERMITS.acquireUninterruptibly();
    try {
      return scan.get();
    } finally {
      PERMITS.release();
    }
  }

  /** For a gRPC call, {@code scan} includes sending the response, which charges it to a quota. */
  public static void run(Runnable scan) {
    PERMITS.acquireUninterruptibly();
    try {
      scan.run();
    } finally {
      PERMITS.release();
    }
  }

  /** The number of scans that wait for a permit. */
  public static int waiting() {
    return PERMITS.getQueueLength();
  }

  /** Takes a permit only if the request is {@code large}, so that small ones never queue. */
  public static void runIf(boolean large, Runnable scan) {
    if (large) {
      run(scan);
    } else {
      scan.run();
    }
  }
}
