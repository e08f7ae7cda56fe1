package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.pd.cluster.ClusterLoop;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SlowStartTest {
  @Test
  void aSingleMemberMayTakeMinutesToLoadItsRegions(@TempDir Path directory) {
    try (PdHarness first = new PdHarness(directory)) {
      first.bootstrap(1);
    }
    SlowLoadClock clock = new SlowLoadClock();
    PdServerConfig config = PdServerConfig.single("pd", directory, "127.0.0.1", 0);

    try (PdServer pd = PdServer.start(config, clock, new MetricRegistry(), (_, _) -> {})) {
      assertThat(clock.stepsLeft.getCount()).isZero();
      assertThat(pd.isLeader()).isTrue();
    }
  }

  /**
   * Blocks region loading until two minutes have passed on the clock of the thread that starts the
   * member.
   */
  private static final class SlowLoadClock implements Clock {
    private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Thread starter = Thread.currentThread();
    private final CountDownLatch stepsLeft = new CountDownLatch(12);
    private volatile boolean loadStarted;
    private long skippedNanos;

    @Override
    public long wallMillis() {
      return Clock.system().wallMillis();
    }

    @Override
    public long monotonicNanos() {
      if (Thread.currentThread().equals(starter)) {
        if (loadStarted && stepsLeft.getCount() > 0) {
          skippedNanos += STEP_NANOS;
          stepsLeft.countDown();
        }
        return Clock.system().monotonicNanos() + skippedNanos;
      }
      if (StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE).getCallerClass()
          == ClusterLoop.class) {
        loadStarted = true;
        try {
          stepsLeft.await();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        }
      }
      return Clock.system().monotonicNanos();
    }
  }
}
