package io.rutile.region;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualTimers;
import io.rutile.engine.api.Cf;
import io.rutile.proto.kvrpcpb.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WriteQuotaTest {
  private final ManualTimers clock = new ManualTimers(0);
  private final List<Long> proposedMillis = new ArrayList<>();
  private final WriteQuota quota = new WriteQuota(new RecordingKv(), clock, clock);

  @Test
  void writesAboveTheLimitWaitUpToTheMaximumDelay() {
    quota.setLimit(1000, TimeUnit.MILLISECONDS.toNanos(500));
    write(100); // uses 100 ms of quota
    write(400); // proposed at 100 ms
    write(1); // due at 500 ms
    write(1); // due after the maximum delay
    assertThat(proposedMillis).containsExactly(0L);
    clock.advanceNanos(TimeUnit.MILLISECONDS.toNanos(100));
    assertThat(proposedMillis).containsExactly(0L, 100L);
    clock.advanceNanos(TimeUnit.MILLISECONDS.toNanos(400));
    assertThat(proposedMillis).hasSize(4).allMatch(millis -> millis <= 500);
  }

  @Test
  void writesAreNotDelayedWithoutALimit() {
    write(1 << 20);
    write(1 << 20);
    assertThat(proposedMillis).containsExactly(0L, 0L);
  }

  private void write(int bytes) {
    Modify put = new Modify.Put(Cf.DEFAULT, new byte[0], new byte[bytes]);
    quota.propose(
        RegionContext.of(Context.getDefaultInstance()), WriteBatchData.of(List.of(put)), () -> {});
  }

  private final class RecordingKv implements RaftKv {
    @Override
    public CompletionStage<RegionSnapshot> snapshot(RegionContext context, ReadGuard guard) {
      return new CompletableFuture<>();
    }

    @Override
    public CompletionStage<Applied> propose(
        RegionContext context, WriteBatchData data, Runnable onProposed) {
      proposedMillis.add(TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos()));
      return new CompletableFuture<>();
    }
  }
}
