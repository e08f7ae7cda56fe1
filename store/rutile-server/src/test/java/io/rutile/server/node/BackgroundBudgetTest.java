package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BackgroundBudgetTest {
  private static final long MIN = 8 << 20;
  private static final double BASELINE_P99 = 0.005;

  private final BackgroundBudget budget = new BackgroundBudget();

  private long rateAfter(int seconds, long requests, double p99) {
    long rate = -1;
    for (int i = 0; i < seconds; i++) {
      rate = budget.update(requests, p99, MIN);
    }
    return rate;
  }

  @Test
  void slowRequestsCutTheBudgetUntilTheyAreFastAgain() {
    assertThat(rateAfter(60, 1000, BASELINE_P99)).isEqualTo(BackgroundBudget.UNLIMITED);
    assertThat(rateAfter(2, 1000, 5 * BASELINE_P99)).isEqualTo(MIN);
    assertThat(rateAfter(3, 1000, BASELINE_P99)).isBetween(MIN + 1, 2 * MIN);
    assertThat(rateAfter(20, 1000, BASELINE_P99)).isEqualTo(BackgroundBudget.UNLIMITED);
  }

  @Test
  void aStoreThatStaysSlowGetsItsBudgetBackWithinMinutes() {
    rateAfter(60, 1000, BASELINE_P99);

    assertThat(rateAfter(240, 1000, 5 * BASELINE_P99)).isEqualTo(MIN);
    assertThat(rateAfter(120, 1000, 5 * BASELINE_P99)).isEqualTo(BackgroundBudget.UNLIMITED);
  }

  @Test
  void recurringSpikesDoNotPinTheBudgetToItsMinimum() {
    rateAfter(60, 1000, BASELINE_P99);
    for (int second = 0; second < 3600; second++) {
      long rate = rateAfter(1, 1000, second % 10 == 0 ? 5 * BASELINE_P99 : BASELINE_P99);
      if (second > 600 && rate != BackgroundBudget.UNLIMITED) {
        assertThat(rate).isGreaterThan(8 * MIN);
      }
    }
    rateAfter(300, 1000, BASELINE_P99);

    assertThat(rateAfter(2, 1000, 5 * BASELINE_P99)).as("after a long quiet period").isEqualTo(MIN);
  }

  @Test
  void compactionsAreNotPacedIntoFlowControl() {
    long soft = 192L << 30;

    assertThat(BackgroundPacing.compactionRate(MIN, () -> soft / 100, soft)).isEqualTo(MIN);
    assertThat(BackgroundPacing.compactionRate(MIN, () -> soft / 4, soft))
        .isEqualTo(BackgroundBudget.UNLIMITED);
  }

  @Test
  void aColdStartDoesNotBecomeTheBaseline() {
    rateAfter(5, 1000, 100 * BASELINE_P99);
    rateAfter(30, 1000, BASELINE_P99);

    assertThat(rateAfter(2, 1000, 5 * BASELINE_P99)).isEqualTo(MIN);
  }

  @Test
  void aStoreWithFewRequestsOrNoMinimumIsNotLimited() {
    rateAfter(60, 1000, BASELINE_P99);
    rateAfter(2, 1000, 5 * BASELINE_P99);

    assertThat(rateAfter(2, 10, 5 * BASELINE_P99)).isEqualTo(BackgroundBudget.UNLIMITED);
    assertThat(budget.update(1000, 5 * BASELINE_P99, 0)).isEqualTo(BackgroundBudget.UNLIMITED);
  }
}
