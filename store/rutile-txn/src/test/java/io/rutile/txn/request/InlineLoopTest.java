package io.rutile.txn.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class InlineLoopTest {
  private static final long REQUEST_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

  private final Queue<Runnable> afterPass = new ArrayDeque<>();
  private final InlineLoop loop = new InlineLoop(Runnable::run, afterPass::add);
  private int inline;

  @Test
  void theMessagesOfOneReadShareABudget() {
    pass(500);
    assertThat(inline).isEqualTo(40);
    pass(500);
    assertThat(inline).isEqualTo(80);
  }

  @Test
  void aLightLoadStaysInline() {
    for (int i = 0; i < 100; i++) {
      pass(1);
      pass(15);
    }
    assertThat(inline).isEqualTo(1600);
  }

  @Test
  void onePreemptedRequestDoesNotSendTheRestToThePools() {
    loop.charge(TimeUnit.MILLISECONDS.toNanos(10));
    pass(500);
    assertThat(inline).isEqualTo(30);
  }

  private void pass(int messages) {
    for (int i = 0; i < messages; i++) {
      RequestScope.run(() -> false, () -> false, loop, this::request);
    }
    assertThat(afterPass).hasSizeLessThan(2);
    while (!afterPass.isEmpty()) {
      afterPass.remove().run();
    }
  }

  private void request() {
    RequestScope scope = RequestScope.current();
    if (scope.hasInlineBudget()) {
      scope.chargeInline(REQUEST_NANOS);
      inline++;
    }
  }
}
