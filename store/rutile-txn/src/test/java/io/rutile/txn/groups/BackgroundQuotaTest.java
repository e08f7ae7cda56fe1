package io.rutile.txn.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualTimers;
import io.rutile.base.metric.MetricRegistry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BackgroundQuotaTest {
  private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);

  private final ManualTimers clock = new ManualTimers(1_700_000_000_000L);
  private final BackgroundQuota quota = new BackgroundQuota(clock, clock, 2, new MetricRegistry());
  private final Queue<Runnable> admitted = new ArrayDeque<>();
  private final List<String> executed = new ArrayList<>();

  /** Simulates a client that sends its next 5 ms request as soon as it has the response. */
  private void request() {
    Runnable step = quota.metered(() -> work("request"));
    quota.admit(() ->
        admitted.add(() -> {
          step.run();
          request();
        }));
  }

  private void job() {
    var _ =
        quota
            .chargeAndWait(5 * MILLI)
            .thenRun(() ->
                admitted.add(() -> {
                  work("job");
                  job();
                }));
  }

  private void work(String name) {
    executed.add(name);
    clock.advanceNanos(5 * MILLI);
  }

  /** Runs the simulation and returns the maximum number of steps that were admitted at once. */
  private int runSeconds(int seconds) {
    int max = 0;
    executed.clear();
    long end = clock.monotonicNanos() + TimeUnit.SECONDS.toNanos(seconds);
    while (clock.monotonicNanos() < end) {
      max = Math.max(max, admitted.size());
      if (admitted.isEmpty()) {
        clock.advanceNanos(MILLI);
      } else {
        admitted.remove().run();
      }
    }
    return max;
  }

  @Test
  void manyClientsShareThePaceWithoutBursts() {
    quota.setPacingLimit(0.1);
    IntStream.range(0, 50).forEach(_ -> request());
    runSeconds(10);

    assertThat(runSeconds(10)).isEqualTo(1);
    assertThat(executed).hasSizeBetween(190, 210);

    quota.setPacingLimit(0);
    runSeconds(2);
    runSeconds(10);
    assertThat(executed).hasSizeGreaterThan(1_900);
  }

  @Test
  void aLongQueueOverridesThePaceSoThatNoClientTimesOut() {
    quota.setPacingLimit(0.1);
    IntStream.range(0, 500).forEach(_ -> request());
    runSeconds(5);
    runSeconds(5);

    assertThat(executed).hasSizeBetween(450, 550);
  }

  @Test
  void aJobAndManyRequestsAlternate() {
    quota.setPacingLimit(0.1);
    IntStream.range(0, 50).forEach(_ -> request());
    job();
    runSeconds(10);
    runSeconds(10);

    assertThat(Collections.frequency(executed, "job")).isBetween(90, 110);
    assertThat(Collections.frequency(executed, "request")).isBetween(90, 110);
  }

  @Test
  void oneVeryLongStepDelaysOthersOnlyForSeconds() {
    quota.setPacingLimit(0.1);
    CompletableFuture<Void> ready = quota.chargeAndWait(TimeUnit.HOURS.toNanos(1));
    runSeconds(4);
    assertThat(ready).isNotDone();
    runSeconds(2);
    assertThat(ready).isDone();
  }
}
