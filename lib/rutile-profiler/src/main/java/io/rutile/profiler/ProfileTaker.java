package io.rutile.profiler;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes fixed-length profiles on demand, as a server does for a request. The caller blocks until
 * its profile is done. Thread-safe; one profile runs at a time.
 */
public final class ProfileTaker implements AutoCloseable {
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Takes a CPU profile; see {@link #take(ProfileEvent, long, int)}. */
  public @Nullable ProfileReport take(long seconds, int samplesPerSecond)
      throws InterruptedException {
    return take(ProfileEvent.CPU, seconds, samplesPerSecond);
  }

  /**
   * Profiles the process for the given time.
   *
   * @param samplesPerSecond see {@link ProfilerGuard#start}
   * @return null if the taker was closed first
   * @throws ProfilerException if no profile can be taken now, or the frequency is invalid
   */
  public @Nullable ProfileReport take(ProfileEvent event, long seconds, int samplesPerSecond)
      throws InterruptedException {
    try (ProfilerGuard guard = ProfilerGuard.start(event, samplesPerSecond)) {
      return closed.await(seconds, TimeUnit.SECONDS) ? null : guard.stop();
    }
  }

  /** Ends a running profile early, so that it does not delay shutdown. */
  @Override
  public void close() {
    closed.countDown();
  }
}
