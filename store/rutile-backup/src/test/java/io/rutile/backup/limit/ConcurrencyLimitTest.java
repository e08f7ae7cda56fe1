package io.rutile.backup.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.Clock;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ConcurrencyLimitTest {
  @Test
  void cancellationNeitherTakesNorFreesASlot() {
    ConcurrencyLimit limit = new ConcurrencyLimit(1, Clock.system());
    CompletableFuture<Boolean> cancelled = new CompletableFuture<>();
    assertThat(limit.acquireUnless(cancelled)).isTrue();
    cancelled.complete(true);
    assertThat(limit.acquireUnless(cancelled)).isFalse();
    limit.release();
    assertThat(limit.acquireUnless(cancelled)).as("the slot is free at once").isTrue();
  }
}
