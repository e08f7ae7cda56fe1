package io.rutile.txn.gc;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionCost;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.testing.GcFixture;
import io.rutile.txn.testing.QueuePool;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** In these tests, each range is a single key whose SST files take 100 MB. */
class CompactionSchedulerTest {
  private static final long FILE_BYTES = 100L << 20;
  private static final int REPLICAS = 3;

  private final ManualTimers timers = new ManualTimers(1_700_000_000_123L);
  private final List<String> events = new ArrayList<>();
  private final QueuePool pool = new QueuePool();

  private CompactionScheduler scheduler(
      LocalRegions.TimeSlot slot, long fileBytes, Consumer<byte[]> onCompaction) {
    KvEngine engine =
        new ForwardingEngine(new MemoryKvEngine()) {
          @Override
          public CompactionCost compactionCost(Cf cf, byte[] start, byte[] end) {
            return new CompactionCost(fileBytes, fileBytes);
          }

          @Override
          public void compactRange(Cf cf, byte[] start, byte[] end, boolean bottommost) {
            onCompaction.accept(start);
          }
        };
    LocalRegions regions =
        () -> List.of(new LocalRegions.LocalRegion(1, Bytes.EMPTY, Bytes.EMPTY, 1, slot));
    return new CompactionScheduler(
        new CompactionScheduler.Dependencies(
            engine, regions, GcFixture.threadsOn(pool), timers, timers, new MetricRegistry()));
  }

  private void submit(
      CompactionScheduler scheduler, String name, double garbageRatio, boolean overdue) {
    byte[] key = GcFixture.row(name);
    scheduler.submit(
        new Compaction(Cf.WRITE, new KeyRange(key, Bytes.next(key)), garbageRatio, true, overdue),
        () -> false,
        outcome -> events.add(name + " " + outcome));
  }

  @Test
  void theMostProfitableRunsFirstAndWastefulOnesOnlyWhenOverdue() {
    CompactionScheduler scheduler = scheduler(LocalRegions.TimeSlot.ALWAYS, FILE_BYTES, _ -> {});

    pool.resume(
        Priority.LOW,
        () -> {
          submit(scheduler, "tenth", 0.1, false);
          submit(scheduler, "overdue", 0.01, true);
          submit(scheduler, "quarter", 0.25, false);
          submit(scheduler, "most", 0.9, false);
        });

    assertThat(events)
        .containsExactly("tenth DECLINED", "most DONE", "quarter DONE", "overdue DONE");
  }

  @Test
  void aSmallCompactionIsNeitherDeclinedNorDelayed() {
    for (int index = 0; index < REPLICAS; index++) {
      submit(
          scheduler(new LocalRegions.TimeSlot(index, REPLICAS), 1 << 20, _ -> {}),
          "small",
          0.01,
          false);
    }

    assertThat(events).containsExactly("small DONE", "small DONE", "small DONE");
  }

  @Test
  void replicasCompactInDifferentTimeSlots() {
    List<Long> slots = new ArrayList<>();
    for (int index = 0; index < REPLICAS; index++) {
      CompactionScheduler scheduler =
          scheduler(
              new LocalRegions.TimeSlot(index, REPLICAS),
              FILE_BYTES,
              _ -> slots.add(timers.wallMillis() / CompactionScheduler.SLOT_MILLIS));
      submit(scheduler, "region", 0.5, false);
    }
    for (long millis = 0; millis <= REPLICAS * CompactionScheduler.SLOT_MILLIS; millis += 1000) {
      timers.advanceNanos(TimeUnit.SECONDS.toNanos(1));
    }

    assertThat(slots).hasSize(REPLICAS).doesNotHaveDuplicates();
  }

  @Test
  void aFailureAbandonsOnlyItsOwnCompaction() {
    CompactionScheduler scheduler =
        scheduler(
            LocalRegions.TimeSlot.ALWAYS,
            FILE_BYTES,
            start -> {
              if (Arrays.equals(start, GcFixture.row("failing"))) {
                throw new EngineException(EngineException.Kind.NO_SPACE, "the disk is full");
              }
            });

    submit(scheduler, "failing", 0.9, false);
    submit(scheduler, "sound", 0.5, false);

    assertThat(events).containsExactly("failing ABORTED", "sound DONE");
  }
}
