package io.rutile.store.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class BlockingPdCallsTest {
  private final BlockingPdCalls pd = new BlockingPdCalls(Clock.system());
  private final AtomicInteger calls = new AtomicInteger();

  @Test
  void anUnavailablePdIsRetried() {
    FakePdException unavailable = new FakePdException(ErrorCodes.PD_IO, ErrorCategory.RETRY_LATER);
    assertThat(
            pd.<Integer>await(() ->
                calls.incrementAndGet() == 1
                    ? CompletableFuture.failedFuture(unavailable)
                    : CompletableFuture.completedFuture(7)))
        .isEqualTo(7);
    assertThat(calls).hasValue(2);
  }

  @Test
  void aRejectionIsNotRetried() {
    FakePdException rejection =
        new FakePdException(ErrorCodes.PD_STORE_TOMBSTONE, ErrorCategory.CALLER);
    assertThatThrownBy(() ->
            pd.await(() -> {
              calls.incrementAndGet();
              return CompletableFuture.failedFuture(rejection);
            }))
        .isSameAs(rejection);
    assertThat(calls).hasValue(1);
  }

  private static final class FakePdException extends RutileException {
    FakePdException(String code, ErrorCategory category) {
      super(code, category, "no");
    }
  }
}
