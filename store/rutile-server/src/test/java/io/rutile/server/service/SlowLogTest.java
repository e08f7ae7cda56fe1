package io.rutile.server.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.server.status.SlowRequest;
import org.junit.jupiter.api.Test;

class SlowLogTest {
  private static final long SECOND = 1_000_000_000;

  private final ManualClock clock = new ManualClock(7_000);
  private final SlowLog log = new SlowLog(clock);

  @Test
  void onlySlowRequestsAreKeptWithTheirContext() {
    Context context = Context.newBuilder().setRegionId(9).setRequestSource("x".repeat(999)).build();
    log.setThresholds(SECOND, 3 * SECOND);
    log.recordIfSlow("kv_get", SECOND - 1, context);
    log.recordIfSlow("coprocessor", 2 * SECOND, context);
    log.recordIfSlow("kv_scan", 2 * SECOND, context);

    assertThat(log.recent())
        .containsExactly(new SlowRequest(7_000, "kv_scan", 2_000, 9, "x".repeat(128) + "…", "", 0));
  }

  @Test
  void logIsBoundedAndCountsOmittedRequests() {
    log.setThresholds(1, 1);
    for (int second = 0; second < 21; second++) {
      for (int i = 0; i < 50; i++) {
        log.recordIfSlow("kv_get", SECOND, Context.getDefaultInstance());
      }
      clock.advanceMillis(1_000);
    }

    assertThat(log.recent()).hasSize(200);
    assertThat(log.recent().get(9).omittedBefore()).isEqualTo(40);
  }
}
