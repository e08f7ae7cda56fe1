package io.rutile.txn.testing;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.txn.gc.GcSettings;
import io.rutile.txn.gc.GcThreads;
import io.rutile.txn.gc.GcWorker;
import io.rutile.txn.gc.LocalRegions;
import io.rutile.txn.gc.SafePoints;
import io.rutile.txn.gc.VersionFilter;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One region on an engine, rows with long values, and a GC worker on manual timers. */
public final class GcFixture {
  private static final long NOW_MILLIS = 1_700_000_000_000L;

  /** A timestamp that PD could have issued. */
  public static final long T0 = TimeStamp.compose(NOW_MILLIS, 0);

  public final ManualTimers timers = new ManualTimers(NOW_MILLIS);
  public volatile boolean restoring;
  public volatile long safePoint;
  public volatile long appliedIndex;
  private final KvEngine engine;

  public GcFixture(KvEngine engine) {
    this.engine = engine;
  }

  /** Runs all of GC on one pool. */
  public static GcThreads threadsOn(QueuePool pool) {
    return new GcThreads(pool, step -> pool.resume(Priority.LOW, step), pool);
  }

  public GcWorker newWorker(VersionFilter filter, QueuePool pool) {
    return newWorker(filter, threadsOn(pool));
  }

  public GcWorker newWorker(VersionFilter filter, GcThreads threads) {
    return new GcWorker(
        new GcWorker.Dependencies(
            () -> CompletableFuture.completedFuture(SafePoints.ofCluster(safePoint)),
            () -> List.of(new LocalRegions.LocalRegion(1, Bytes.EMPTY, Bytes.EMPTY, appliedIndex)),
            engine,
            filter,
            threads,
            step -> threads.worker().resume(Priority.LOW, step),
            timers,
            timers,
            new MetricRegistry()),
        GcSettings.defaults(),
        () -> restoring);
  }

  public void advanceOnePoll() {
    timers.advanceNanos(GcSettings.defaults().pollInterval().toNanos());
  }

  /** The on-disk key of a row, without timestamp. */
  public static byte[] row(String key) {
    return KeyCodec.dataKey(KeyCodec.encode(key.getBytes(StandardCharsets.UTF_8)));
  }

  /** Writes a Put with a long value that commits at {@code startTs + 1}. */
  public static void put(WriteBatch batch, byte[] row, long startTs, byte[] value) {
    batch.put(Cf.DEFAULT, KeyCodec.appendTimestamp(row, startTs), value);
    commit(batch, row, new Write(WriteType.PUT, startTs, null));
  }

  public static void commit(WriteBatch batch, byte[] row, Write write) {
    batch.put(Cf.WRITE, KeyCodec.appendTimestamp(row, write.startTs() + 1), write.encode());
  }

  public long count(Cf cf) {
    long count = 0;
    try (EngineIterator it = engine.iterator(cf, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
      for (boolean valid = it.seekToFirst(); valid; valid = it.next()) {
        count++;
      }
    }
    return count;
  }
}
