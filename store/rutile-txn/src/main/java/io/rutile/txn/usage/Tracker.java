package io.rutile.txn.usage;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadCounters;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.ExecDetailsV2;
import io.rutile.proto.kvrpcpb.ScanDetailV2;
import io.rutile.proto.kvrpcpb.TimeDetail;
import io.rutile.proto.kvrpcpb.TimeDetailV2;
import io.rutile.proto.kvrpcpb.WriteDetail;
import io.rutile.region.WriteTimeline;
import io.rutile.txn.mvcc.ReadStatistics;
import org.jspecify.annotations.Nullable;

/**
 * Times the stages of one request: waiting for a thread (or, for a write, its latches), waiting for
 * a snapshot, processing and, for a write, replication.
 *
 * <p>Clients bill processing time as CPU time, so the part of it that the thread spent yielding,
 * preempted or blocked is reported as suspended instead.
 *
 * <p>Owned by one thread at a time. Processing starts and ends on the same thread.
 */
public final class Tracker {
  private final Context context;
  private final Clock clock;
  private final KvEngine engine;
  private final ThreadLocal<CpuMeter> meters;
  private final TopSql topSql;
  private ReadStatistics statistics = new ReadStatistics();
  private final long arrivedNanos;
  private long dequeuedNanos;
  private long startedNanos;
  private long endedNanos;
  private long startCpuNanos;
  private long cpuNanos;
  private boolean processed;

  /** Set while the request is processing. */
  private @Nullable CpuMeter meter;

  /** The thread's read counters when processing starts; afterwards, the request's share of them. */
  private ReadCounters counters = ReadCounters.NONE;

  Tracker(
      Context context, Clock clock, KvEngine engine, ThreadLocal<CpuMeter> meters, TopSql topSql) {
    this.context = context;
    this.clock = clock;
    this.engine = engine;
    this.meters = meters;
    this.topSql = topSql;
    this.arrivedNanos = clock.monotonicNanos();
  }

  public ReadStatistics statistics() {
    return statistics;
  }

  /** Called when the request gets a thread and is about to take its snapshot. */
  public void onDequeued() {
    dequeuedNanos = clock.monotonicNanos();
  }

  /** Like {@link #onDequeued}, and discards the statistics of an abandoned attempt. */
  public void onReadStarted() {
    if (processed) {
      statistics = new ReadStatistics();
    }
    onDequeued();
  }

  public void startProcessing() {
    startedNanos = clock.monotonicNanos();
    meter = meters.get();
    startCpuNanos = meter.start(startedNanos);
    counters = engine.readCounters();
  }

  /** Does nothing unless the request is processing. */
  public void endProcessing(int writtenKeys) {
    if (meter == null) {
      return;
    }
    counters = engine.readCounters().since(counters);
    endedNanos = clock.monotonicNanos();
    cpuNanos = meter.stop(startCpuNanos, startedNanos, endedNanos);
    meter = null;
    processed = true;
    topSql.record(context, cpuNanos, statistics.write().processedKeys(), writtenKeys);
  }

  public long arrivedNanos() {
    return arrivedNanos;
  }

  public long queuedNanos() {
    return dequeuedNanos - arrivedNanos;
  }

  /** From arrival to the start of processing. */
  public long waitedNanos() {
    return startedNanos - arrivedNanos;
  }

  /** The elapsed time of processing, including any time suspended. */
  public long processingNanos() {
    return endedNanos - startedNanos;
  }

  /** Ends the processing of a read and returns the details for its response. */
  public ExecDetailsV2 readDetails() {
    endProcessing(0);
    return details(
            scanDetail().setReadPoolScheduleWaitNanos(queuedNanos()),
            timeDetail(endedNanos).setKvReadWallTimeNs(processingNanos()))
        .build();
  }

  /**
   * The details for the response to a write.
   *
   * @param timeline null if nothing was proposed, or if the response does not wait for the write
   */
  public ExecDetailsV2 writeDetails(@Nullable WriteTimeline timeline) {
    long now = clock.monotonicNanos();
    WriteDetail.Builder write =
        WriteDetail.newBuilder()
            .setLatchWaitNanos(queuedNanos())
            .setProcessNanos(processingNanos());
    if (timeline != null) {
      // A raftstore thread reads the clock once per iteration, so its times can be slightly early.
      write
          .setStoreBatchWaitNanos(Math.max(0, timeline.proposedNanos() - endedNanos))
          .setPersistLogNanos(timeline.persistNanos())
          .setRaftDbSyncLogNanos(timeline.logSyncNanos())
          .setCommitLogNanos(timeline.commitNanos())
          .setApplyBatchWaitNanos(timeline.applyWaitNanos())
          .setApplyLogNanos(now - timeline.applyStartNanos())
          .setApplyWriteMemtableNanos(timeline.engineWriteNanos());
    }
    return details(scanDetail(), timeDetail(now)).setWriteDetail(write).build();
  }

  private ExecDetailsV2.Builder details(ScanDetailV2.Builder scan, TimeDetailV2.Builder time) {
    return ExecDetailsV2.newBuilder()
        .setScanDetailV2(scan)
        .setTimeDetailV2(time)
        .setTimeDetail(
            TimeDetail.newBuilder()
                .setWaitWallTimeMs(NANOSECONDS.toMillis(waitedNanos()))
                .setProcessWallTimeMs(NANOSECONDS.toMillis(cpuNanos)));
  }

  private ScanDetailV2.Builder scanDetail() {
    return statistics
        .toScanDetail()
        .setGetSnapshotNanos(startedNanos - dequeuedNanos)
        .setRocksdbDeleteSkippedCount(counters.deletesSkipped())
        .setRocksdbKeySkippedCount(counters.keysSkipped())
        .setRocksdbBlockCacheHitCount(counters.blockCacheHits())
        .setRocksdbBlockReadCount(counters.blockReads())
        .setRocksdbBlockReadByte(counters.blockReadBytes());
  }

  private TimeDetailV2.Builder timeDetail(long responseNanos) {
    return TimeDetailV2.newBuilder()
        .setWaitWallTimeNs(waitedNanos())
        .setProcessWallTimeNs(cpuNanos)
        .setProcessSuspendWallTimeNs(processingNanos() - cpuNanos)
        .setTotalRpcWallTimeNs(responseNanos - arrivedNanos);
  }
}
