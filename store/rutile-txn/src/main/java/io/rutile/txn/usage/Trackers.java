package io.rutile.txn.usage;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.ExecDetailsV2;
import io.rutile.proto.kvrpcpb.TimeDetailV2;
import io.rutile.txn.mvcc.ReadStatistics;

/** Creates the {@link Tracker} of each request of a store. Thread-safe. */
public final class Trackers {
  private final Clock clock;
  private final KvEngine engine;
  private final TopSql topSql;
  private final ThreadLocal<CpuMeter> cpu;

  public Trackers(Clock clock, KvEngine engine, TopSql topSql) {
    this.clock = clock;
    this.engine = engine;
    this.topSql = topSql;
    this.cpu = ThreadLocal.withInitial(() -> new CpuMeter(clock));
  }

  /** Starts tracking a request that has just arrived. */
  public Tracker track(Context context) {
    return new Tracker(context, clock, engine, cpu, topSql);
  }

  /** Accounts for a row cache hit, which neither waits nor touches the engine. */
  public ExecDetailsV2 recordCacheHit(Context context, ReadStatistics statistics, long startNanos) {
    long nanos = clock.monotonicNanos() - startNanos;
    topSql.record(context, nanos, statistics.write().processedKeys(), 0);
    return ExecDetailsV2.newBuilder()
        .setScanDetailV2(statistics.toScanDetail())
        .setTimeDetailV2(
            TimeDetailV2.newBuilder().setProcessWallTimeNs(nanos).setTotalRpcWallTimeNs(nanos))
        .build();
  }
}
