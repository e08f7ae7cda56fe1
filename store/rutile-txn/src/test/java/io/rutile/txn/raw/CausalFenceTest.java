package io.rutile.txn.raw;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualTimers;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class CausalFenceTest {
  private final ManualTimers timers = new ManualTimers(0);
  private final AtomicLong oracle = new AtomicLong();
  private final CausalFence fence =
      new CausalFence(
          new CausalTimestamps(
              count -> CompletableFuture.completedFuture(oracle.addAndGet(count)), timers, timers));

  private long nextTimestamp(long term, long rangeVersion) {
    return fence.next(1, term, rangeVersion).toCompletableFuture().join();
  }

  @Test
  void timestampsExceedThoseOfAnEarlierLeader() {
    nextTimestamp(1, 1);
    long otherTs = oracle.incrementAndGet();
    assertThat(nextTimestamp(3, 1)).isGreaterThan(otherTs);
  }

  @Test
  void timestampsExceedThoseOfAMergedRegion() {
    nextTimestamp(1, 1);
    long otherTs = oracle.incrementAndGet();
    assertThat(nextTimestamp(1, 2)).isGreaterThan(otherTs);
  }

  @Test
  void timestampsExceedTheResolvedTs() {
    nextTimestamp(1, 1);
    long now = oracle.incrementAndGet();
    assertThat(fence.resolve(now)).isEqualTo(now);
    assertThat(nextTimestamp(1, 1)).isGreaterThan(now);
  }

  @Test
  void aWriteInFlightHoldsBackTheResolvedTs() {
    CompletableFuture<Void> write = new CompletableFuture<>();
    fence.track(() -> write);
    long writeTs = nextTimestamp(1, 1);
    long now = oracle.incrementAndGet();
    assertThat(fence.resolve(now)).isLessThan(writeTs);
    write.completeExceptionally(new IllegalStateException("refused"));
    assertThat(fence.resolve(now)).isEqualTo(now);
  }
}
