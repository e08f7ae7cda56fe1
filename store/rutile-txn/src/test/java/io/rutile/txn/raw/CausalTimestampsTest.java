package io.rutile.txn.raw;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.ManualTimers;
import io.rutile.region.RegionErrorException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CausalTimestampsTest {
  private final ManualTimers timers = new ManualTimers(0);
  private CompletableFuture<Long> request = new CompletableFuture<>();
  private final CausalTimestamps timestamps =
      new CausalTimestamps(_ -> request = new CompletableFuture<>(), timers, timers);

  @Test
  void aWriteWaitsForASlowPd() {
    CompletableFuture<Long> write = next();
    timers.advanceNanos(Duration.ofMillis(900).toNanos());
    request.complete(1000L);
    timers.advanceNanos(Duration.ofMillis(900).toNanos());

    assertThat(write).isCompletedWithValue(901L);
    assertThat(next()).isCompletedWithValue(902L);
  }

  @Test
  void writesAreRefusedAtOnceUntilAFrozenPdAnswers() {
    CompletableFuture<Long> write = next();
    timers.advanceNanos(Duration.ofSeconds(1).toNanos());
    assertRefused(write);
    assertRefused(next());

    request.completeExceptionally(new IllegalStateException("no leader"));
    assertRefused(next());

    request.complete(1000L);
    assertThat(next()).isCompletedWithValue(901L);
  }

  private CompletableFuture<Long> next() {
    return timestamps.next().toCompletableFuture();
  }

  private static void assertRefused(CompletableFuture<Long> write) {
    assertThatThrownBy(() -> write.getNow(0L))
        .cause()
        .isInstanceOfSatisfying(
            RegionErrorException.class,
            e -> assertThat(e.error().hasMaxTimestampNotSynced()).isTrue());
  }
}
