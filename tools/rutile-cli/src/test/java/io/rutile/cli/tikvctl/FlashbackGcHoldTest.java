package io.rutile.cli.tikvctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import io.rutile.client.pd.PdClient;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class FlashbackGcHoldTest {
  private static final long DAY_SECONDS = 86_400;

  private final ManualClock clock = new ManualClock(0);
  private final List<Long> writtenTtls = new ArrayList<>();
  private final FlashbackGcHold hold = new FlashbackGcHold(fakePd(), clock);
  private long gcSafePoint;

  @Test
  void isRenewedOnceAMinute() {
    for (int second = 0; second < 100; second++) {
      hold.tryHold(10);
      clock.advanceMillis(1000);
    }
    assertThat(writtenTtls).containsExactly(DAY_SECONDS, DAY_SECONDS);
  }

  @Test
  void isWrittenAgainAfterARelease() {
    hold.tryHold(10);
    hold.release(10);
    hold.tryHold(10);
    assertThat(writtenTtls).containsExactly(DAY_SECONDS, 0L, DAY_SECONDS);
  }

  @Test
  void noticesGcBetweenRenewals() {
    hold.tryHold(10);
    gcSafePoint = 11;
    assertThat(hold.tryHold(10)).isEqualTo(11);
    assertThat(writtenTtls).containsExactly(DAY_SECONDS, 0L);
  }

  private PdClient fakePd() {
    return (PdClient)
        Proxy.newProxyInstance(
            PdClient.class.getClassLoader(),
            new Class<?>[] {PdClient.class},
            (_, method, arguments) -> {
              if (method.getName().equals("updateServiceGcSafePoint")) {
                writtenTtls.add((Long) arguments[1]);
              }
              return CompletableFuture.completedFuture(gcSafePoint);
            });
  }
}
