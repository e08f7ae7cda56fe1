package io.rutile.txn.usage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.ManualTimers;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.ExecDetailsV2;
import io.rutile.proto.kvrpcpb.TimeDetailV2;
import io.rutile.proto.kvrpcpb.WriteDetail;
import io.rutile.region.WriteTimeline;
import org.junit.jupiter.api.Test;

class TrackerTest {
  private static final long MS = 1_000_000;

  private static final class CpuClock implements Clock {
    private long now;
    private long cpu;
    private int cpuReadings;

    void compute(long nanos) {
      now += nanos;
      cpu += nanos;
    }

    void idle(long nanos) {
      now += nanos;
    }

    @Override
    public long wallMillis() {
      return 0;
    }

    @Override
    public long monotonicNanos() {
      return now;
    }

    @Override
    public long threadCpuNanos() {
      cpuReadings++;
      return cpu;
    }
  }

  private final CpuClock clock = new CpuClock();
  private final Trackers trackers =
      new Trackers(clock, new MemoryKvEngine(), new TopSql(clock, new ManualTimers(0)));

  private Tracker started(long queuedNanos, long snapshotNanos) {
    Tracker tracker = trackers.track(Context.getDefaultInstance());
    // While the request is queued, the thread spends CPU time on other requests.
    clock.compute(queuedNanos);
    tracker.onDequeued();
    clock.idle(snapshotNanos);
    tracker.startProcessing();
    return tracker;
  }

  @Test
  void timeOffTheCpuIsNotBilledAsProcessing() {
    started(0, 0).readDetails();
    Tracker tracker = started(7 * MS, 2 * MS);
    clock.compute(3 * MS);
    clock.idle(40 * MS);
    clock.compute(MS);

    ExecDetailsV2 details = tracker.readDetails();
    assertThat(details.getTimeDetailV2())
        .isEqualTo(
            TimeDetailV2.newBuilder()
                .setWaitWallTimeNs(9 * MS)
                .setProcessWallTimeNs(4 * MS)
                .setProcessSuspendWallTimeNs(40 * MS)
                .setKvReadWallTimeNs(44 * MS)
                .setTotalRpcWallTimeNs(53 * MS)
                .build());
    assertThat(details.getTimeDetail().getProcessWallTimeMs()).isEqualTo(4);
    assertThat(details.getScanDetailV2().getReadPoolScheduleWaitNanos()).isEqualTo(7 * MS);
    assertThat(details.getScanDetailV2().getGetSnapshotNanos()).isEqualTo(2 * MS);
  }

  @Test
  void shortRequestsShareReadingsOfTheCpuClock() {
    for (int i = 0; i < 1000; i++) {
      Tracker tracker = started(0, 0);
      clock.compute(5_000);
      assertThat(tracker.readDetails().getTimeDetailV2().getProcessWallTimeNs()).isEqualTo(5_000);
    }
    assertThat(clock.cpuReadings).isEqualTo(5 * MS / CpuMeter.MAX_READING_AGE_NANOS);
  }

  @Test
  void aWriteReportsEachStageOfReplication() {
    Tracker tracker = started(MS, 0);
    clock.compute(2 * MS);
    tracker.endProcessing(1);
    WriteTimeline timeline = new WriteTimeline(6 * MS);
    timeline.onPersisted(7 * MS, 11 * MS);
    timeline.onApplyStarted(12 * MS, 19 * MS);
    timeline.onWritten(8 * MS);
    clock.idle(25 * MS);

    ExecDetailsV2 details = tracker.writeDetails(timeline);
    assertThat(details.getWriteDetail())
        .isEqualTo(
            WriteDetail.newBuilder()
                .setLatchWaitNanos(MS)
                .setProcessNanos(2 * MS)
                .setStoreBatchWaitNanos(3 * MS)
                .setRaftDbSyncLogNanos(4 * MS)
                .setPersistLogNanos(5 * MS)
                .setCommitLogNanos(6 * MS)
                .setApplyBatchWaitNanos(7 * MS)
                .setApplyWriteMemtableNanos(8 * MS)
                .setApplyLogNanos(9 * MS)
                .build());
    assertThat(details.getTimeDetailV2().getProcessWallTimeNs()).isEqualTo(2 * MS);
    assertThat(details.getTimeDetailV2().getTotalRpcWallTimeNs()).isEqualTo(28 * MS);
  }
}
