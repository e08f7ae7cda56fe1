package io.rutile.profiler;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Profiles of a given length, as a server takes them when somebody asks. The caller waits until its
 * profile is done. Any thread may ask; one profile runs at a time.
 */
public final class ProfileTaker implements AutoCloseable {
  private final CountDownLatch closed = new CountDownLatch(1);

  /** A profile of processor time; see {@link #take(ProfileEvent, long, int)}. */
  public @Nullable ProfileReport take(long seconds, int samplesPerSecond)
      throws InterruptedException {
    return take(ProfileEvent.CPU, seconds, samplesPerSecond);
  }

  /**
   * Lets the program work for that long and says where it spent its time.
   *
   * @param samplesPerSecond see {@link ProfilerGuard#start}
   * @return null when the taker was closed before
   * @throws ProfilerException when no profile can be taken now, or with that frequency
   */
  public @Nullable ProfileReport take(ProfileEvent event, long seconds, int samplesPerSecond)
      throws InterruptedException {
    try (ProfilerGuard guard = ProfilerGuard.start(event, samplesPerSecond)) {
      return closed.await(seconds, TimeUnit.SECONDS) ? null : guard.stop();
    }
  }

  /** Ends a running profile early, so that it does not hold up the server's stop. */
  @Override
  public void close() {
    closed.countDown();
  }
}
