package io.rutile.txn.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class InlineLoopTest {
  private static final long REQUEST_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

  private final Queue<Runnable> afterIteration = new ArrayDeque<>();
  private final InlineLoop loop = new InlineLoop(Runnable::run, afterIteration::add);
  private int inlineCount;

  @Test
  void theMessagesOfOneReadShareABudget() {
    runIteration(500);
    assertThat(inlineCount).isEqualTo(40);
    runIteration(500);
    assertThat(inlineCount).isEqualTo(80);
  }

  @Test
  void aLightLoadStaysInline() {
    for (int i = 0; i < 100; i++) {
      runIteration(1);
      runIteration(15);
    }
    assertThat(inlineCount).isEqualTo(1600);
  }

  @Test
  void onePreemptedRequestDoesNotSendTheRestToThePools() {
    loop.charge(TimeUnit.MILLISECONDS.toNanos(10));
    runIteration(500);
    assertThat(inlineCount).isEqualTo(30);
  }

  private void runIteration(int messages) {
    for (int i = 0; i < messages; i++) {
      RequestScope.run(() -> false, () -> false, loop, this::request);
    }
    assertThat(afterIteration).hasSizeLessThan(2);
    while (!afterIteration.isEmpty()) {
      afterIteration.remove().run();
    }
  }

  private void request() {
    RequestScope scope = RequestScope.current();
    if (scope.hasInlineBudget()) {
      scope.chargeInline(REQUEST_NANOS);
      inlineCount++;
    }
  }
}
