package io.rutile.coprocessor.eval;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EvalContextTest {
  @Test
  void longWarningsAreCountedButNotAllKept() {
    EvalContext context = new EvalContext(0, 0, Zone.UTC, 4, 64);
    String value = "x".repeat(600_000);
    for (int row = 0; row < 10; row++) {
      context.warn(EvalException.truncated("INTEGER", value));
    }
    assertThat(context.warningCount()).isEqualTo(10);
    assertThat(context.warnings()).hasSize(2);
  }
}
