package io.rutile.txn.deadlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import io.rutile.proto.deadlock.WaitForEntry;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class WaitForGraphTest {
  @Test
  void waitsThatAreNeverCleanedUpDoNotAccumulate() {
    ManualClock clock = new ManualClock(0);
    WaitForGraph graph = new WaitForGraph(clock, Duration.ofSeconds(3));
    for (long txn = 2; txn < WaitForGraph.SWEEP_BYTES / 150; txn++) {
      assertThat(graph.detect(WaitForEntry.newBuilder().setTxn(txn).setWaitForTxn(1).build()))
          .isEmpty();
      clock.advanceMillis(1);
    }
    assertThat(graph.bytes()).isBetween(1L, 2 * WaitForGraph.SWEEP_BYTES);
  }
}
