package io.rutile.store.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualTimers;
import io.rutile.base.testing.Seeds;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TickQueueTest {
  private static final long INTERVAL = 1_000_000;

  @Seeds(10)
  void ticksAreNeverEarlyAndBatchesAreBounded(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    ManualTimers clock = new ManualTimers(0);
    TickQueue<Long> queue = new TickQueue<>(clock, Duration.ofNanos(INTERVAL));
    int outstanding = 0;
    for (int step = 0; step < 200; step++) {
      for (int i = random.nextInt(random.nextInt(10) == 0 ? 500 : 3); i > 0; i--, outstanding++) {
        queue.add(clock.monotonicNanos());
      }
      clock.advanceNanos(random.nextLong(INTERVAL / 20));
      long now = clock.monotonicNanos();
      for (List<Long> due = queue.takeDue(now); !due.isEmpty(); due = queue.takeDue(now)) {
        outstanding -= due.size();
        assertThat(due)
            .hasSizeLessThanOrEqualTo(TickQueue.MAX_BATCH_SIZE)
            .allMatch(scheduledNanos ->
                now - scheduledNanos >= INTERVAL && now - scheduledNanos < INTERVAL * 1.12);
      }
    }
    assertThat(queue.waiting()).hasSize(outstanding);
  }

  @Test
  void aSlowLoopTakesAllOverdueTicks() {
    ManualTimers clock = new ManualTimers(0);
    TickQueue<Integer> queue = new TickQueue<>(clock, Duration.ofNanos(INTERVAL));
    IntStream.range(0, 1000).forEach(queue::add);
    assertThat(queue.takeDue(clock.monotonicNanos() + INTERVAL * 5 / 4)).hasSize(1000);
  }
}
