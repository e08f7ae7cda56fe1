package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.function.IntToDoubleFunction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MoveBudgetTest {
  private static final long MIN = 8 << 20;
  private static final long LIMIT = 100 << 20;
  private static final double BASELINE_P99 = 0.005;

  private final MoveBudget budget = new MoveBudget();
  private long rate;
  private long now = 10;

  @BeforeEach
  void serveWithoutMoves() {
    for (int second = 0; second < 61; second++) {
      rate = budget.update(now++, 1000, BASELINE_P99, 0, MIN);
    }
  }

  /** Simulates moves at the allowed rate for the given time, and returns the mean rate. */
  private long move(int seconds, IntToDoubleFunction p99) {
    long total = 0;
    for (int second = 0; second < seconds; second++) {
      total += rate;
      rate = Math.min(LIMIT, budget.update(now++, 1000, p99.applyAsDouble(second), rate, MIN));
    }
    return total / seconds;
  }

  @Test
  void rateReachesTheLimitQuicklyIfLatencyStaysLow() {
    assertThat(rate).isEqualTo(MIN);
    move(15, _ -> 1.3 * BASELINE_P99);

    assertThat(rate).isEqualTo(LIMIT);
  }

  @ParameterizedTest
  @ValueSource(longs = {9 << 20, 12 << 20, 40 << 20})
  void movesStayBelowTheRateThatDoublesP99ForHours(long doublingRate) {
    long mean =
        move(
            7_200,
            _ -> {
              assertThat(rate).isLessThan(doublingRate);
              return BASELINE_P99 * (1 + rate / (double) doublingRate);
            });

    assertThat(mean).isGreaterThan(doublingRate * 45 / 100);
  }

  @Test
  void sendersSharingABottleneckDoNotDoubleP99() {
    MoveBudget[] senders = {new MoveBudget(), new MoveBudget(), new MoveBudget()};
    long[] rates = new long[senders.length];
    for (int second = 0; second < 61 * 60; second++) {
      double p99 = BASELINE_P99 * (1 + Arrays.stream(rates).sum() / (double) LIMIT);
      assertThat(p99).isLessThan(2 * BASELINE_P99);
      for (int i = 0; i < senders.length && second >= 17 * i; i++) {
        rates[i] = senders[i].update(second, 1000, p99, rates[i], MIN);
      }
    }
    assertThat(Arrays.stream(rates).sum()).isGreaterThan(LIMIT / 2);
  }

  @Test
  void laterMovesStartSlowlyAgain() {
    move(20, _ -> BASELINE_P99);
    serveWithoutMoves();

    assertThat(rate).isEqualTo(MIN);
  }

  @Test
  void unrelatedSpikesCostLittle() {
    assertThat(move(600, second -> second % 10 == 0 ? 5 * BASELINE_P99 : BASELINE_P99))
        .isGreaterThan(LIMIT * 3 / 4);
  }

  @Test
  void aHeavierForegroundLoadBecomesTheBaseline() {
    assertThat(move(50, _ -> 5 * BASELINE_P99)).isEqualTo(MIN);
    move(100, _ -> 5 * BASELINE_P99);

    assertThat(rate).isEqualTo(LIMIT);
  }

  @Test
  void anIdleStoreIsNotLimitedButAStalledOneIs() {
    for (int second = 0; second < 4; second++) {
      assertThat(budget.update(now++, 0, 0, MIN, MIN)).isEqualTo(MIN);
    }
    assertThat(budget.update(now++, 0, 0, MIN, MIN)).isEqualTo(BackgroundBudget.UNLIMITED);
  }

  @Test
  void slowRequestsLimitMovesEvenAtALowRequestRate() {
    for (int second = 0; second < 30; second++) {
      assertThat(budget.update(now++, 30, 50 * BASELINE_P99, MIN, MIN)).isEqualTo(MIN);
    }
  }

  @Test
  void zeroMinimumDisablesPacing() {
    assertThat(budget.update(now++, 1000, 5 * BASELINE_P99, MIN, 0))
        .isEqualTo(BackgroundBudget.UNLIMITED);
  }
}
