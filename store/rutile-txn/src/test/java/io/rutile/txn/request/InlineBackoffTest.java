package io.rutile.txn.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import java.util.Random;
import org.junit.jupiter.api.Test;

class InlineBackoffTest {
  private static final int REQUESTS = 100_000;

  private final InlineBackoff inline = new InlineBackoff();
  private final long seed = FirstSeed.get();
  private final Random random = new Random(seed);

  /**
   * Returns the fraction of requests that start inline, when {@code missRate} of the inline
   * attempts are abandoned.
   */
  private double inlineFraction(double missRate) {
    int attempts = 0;
    for (int i = 0; i < REQUESTS; i++) {
      if (inline.shouldSkip()) {
        continue;
      }
      attempts++;
      if (random.nextDouble() < missRate) {
        inline.onAbandoned();
      } else {
        inline.onCompleted();
      }
    }
    return (double) attempts / REQUESTS;
  }

  @Test
  void aWorkloadThatOftenMissesTheCacheStaysOnThePool() {
    assertThat(inlineFraction(0.3)).as("seed %d", seed).isLessThan(0.05);
  }

  @Test
  void aWorkloadReturnsInlineOnceTheCacheIsWarm() {
    inlineFraction(1);

    assertThat(inlineFraction(0.02)).as("seed %d", seed).isGreaterThan(0.97);
  }
}
