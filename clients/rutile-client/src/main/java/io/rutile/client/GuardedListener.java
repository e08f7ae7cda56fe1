package io.rutile.client;

import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a failure of the application's listener from changing the result of a transaction. */
record GuardedListener(TransactionListener listener) implements TransactionListener {
  private static final Logger LOG = LoggerFactory.getLogger(GuardedListener.class);

  @Override
  public void onRetry(RutileClientException cause) {
    guard(() -> listener.onRetry(cause));
  }

  @Override
  public void onLockWait(Bytes key, Duration wait) {
    guard(() -> listener.onLockWait(key, wait));
  }

  @Override
  public void onFinish(Duration latency, int attempts, boolean succeeded) {
    guard(() -> listener.onFinish(latency, attempts, succeeded));
  }

  private static void guard(Runnable call) {
    try {
      call.run();
    } catch (RuntimeException | AssertionError | LinkageError e) {
      LOG.warn("transaction listener failed", e);
    }
  }
}
