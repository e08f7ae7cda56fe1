package io.rutile.meta.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ScanLimiterTest {
  private final AtomicBoolean ran = new AtomicBoolean();

  @Test
  void aCancelledCallIsSkipped() {
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      call.cancel(null);
      call.run(() -> ScanLimiter.run(() -> ran.set(true)));
    }
    assertThat(ran).isFalse();
  }

  @Test
  void aPausedScanHoldsNoPermit() {
    Runnable takeBothPermits = () -> ScanLimiter.run(() -> ScanLimiter.run(() -> ran.set(true)));
    ScanLimiter.run(() -> ScanLimiter.runWithoutPermit(takeBothPermits));
    assertThat(ran).isTrue();
  }
}
