package io.rutile.txn.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.Clock;
import io.rutile.base.memory.MemoryQuota;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ResponseBackpressureTest {
  private final MemoryQuota memory = new MemoryQuota(100);

  /** Bytes of responses that clients consume during each wait. */
  private long consumedPerWait;

  private long nanos;

  /** Advances only during waits. */
  private final Clock clock =
      new Clock() {
        @Override
        public long wallMillis() {
          return 0;
        }

        @Override
        public long monotonicNanos() {
          return nanos;
        }

        @Override
        public boolean awaitMonotonic(long until) {
          nanos = until;
          memory.release(consumedPerWait);
          return true;
        }
      };

  private final ResponseBackpressure backpressure = new ResponseBackpressure(memory, clock);

  @Test
  void waitsWhileClientsConsumeResponses() {
    memory.charge(50);
    backpressure.await(() -> {});
    assertThat(nanos).isZero();

    consumedPerWait = 1;
    memory.charge(40);
    backpressure.await(() -> {});
    assertThat(memory.usedBytes()).isEqualTo(50);
  }

  @Test
  void stopsWaitingIfClientsDoNotRead() {
    memory.charge(80);
    backpressure.await(() -> {});
    long stallNanos = nanos;
    assertThat(stallNanos)
        .isBetween(
            ResponseBackpressure.STALL_TIMEOUT_NANOS, 2 * ResponseBackpressure.STALL_TIMEOUT_NANOS);
    backpressure.await(() -> {});
    assertThat(nanos).isEqualTo(stallNanos);

    nanos += TimeUnit.SECONDS.toNanos(1);
    consumedPerWait = 1;
    backpressure.await(() -> {});
    assertThat(memory.usedBytes()).isEqualTo(50);
  }
}
