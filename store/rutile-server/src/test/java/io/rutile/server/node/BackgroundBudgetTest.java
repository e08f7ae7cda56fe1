package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BackgroundBudgetTest {
  private static final long MIN = 8 << 20;
  private static final double QUIET = 0.005;

  private final BackgroundBudget budget = new BackgroundBudget();

  private long after(int seconds, long requests, double p99) {
    long rate = -1;
    for (int i = 0; i < seconds; i++) {
      rate = budget.review(requests, p99, MIN);
    }
    return rate;
  }

  @Test
  void slowRequestsCutTheBudgetUntilTheyAreFastAgain() {
    assertThat(after(60, 1000, QUIET)).isEqualTo(BackgroundBudget.UNLIMITED);
    assertThat(after(2, 1000, 5 * QUIET)).isEqualTo(MIN);
    assertThat(after(3, 1000, QUIET)).isBetween(MIN + 1, 2 * MIN);
    assertThat(after(20, 1000, QUIET)).isEqualTo(BackgroundBudget.UNLIMITED);
  }

  @Test
  void aStoreThatStaysSlowGetsItsBudgetBackWithinMinutes() {
    after(60, 1000, QUIET);

    assertThat(after(240, 1000, 5 * QUIET)).isEqualTo(MIN);
    assertThat(after(120, 1000, 5 * QUIET)).isEqualTo(BackgroundBudget.UNLIMITED);
  }

  @Test
  void recurringSpikesDoNotPinTheBudgetToItsMinimum() {
    after(60, 1000, QUIET);
    for (int second = 0; second < 3600; second++) {
      long rate = after(1, 1000, second % 10 == 0 ? 5 * QUIET : QUIET);
      if (second > 600 && rate != BackgroundBudget.UNLIMITED) {
        assertThat(rate).isGreaterThan(8 * MIN);
      }
    }
    after(300, 1000, QUIET);

    assertThat(after(2, 1000, 5 * QUIET)).as("after a long quiet period").isEqualTo(MIN);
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
    after(5, 1000, 100 * QUIET);
    after(30, 1000, QUIET);

    assertThat(after(2, 1000, 5 * QUIET)).isEqualTo(MIN);
  }

  @Test
  void aStoreWithFewRequestsOrNoMinimumIsNotLimited() {
    after(60, 1000, QUIET);
    after(2, 1000, 5 * QUIET);

    assertThat(after(2, 10, 5 * QUIET)).isEqualTo(BackgroundBudget.UNLIMITED);
    assertThat(budget.review(1000, 5 * QUIET, 0)).isEqualTo(BackgroundBudget.UNLIMITED);
  }
}
