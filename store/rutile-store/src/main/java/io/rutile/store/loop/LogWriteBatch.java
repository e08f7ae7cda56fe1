package io.rutile.store.loop;

import io.rutile.base.clock.Clock;
import io.rutile.base.flight.FlightEvents;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.store.disk.DiskActivity;
import io.rutile.store.disk.StoreDisk;
import io.rutile.store.peer.api.LogAppend;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.settings.StoreMetrics;
import java.util.ArrayList;
import java.util.List;

/**
 * A batch of changes to the shared Raft log, written with at most one fsync. Owned by: the log
 * writer, or a store loop that writes its own appends.
 */
final class LogWriteBatch {
  /**
   * The maximum heap size of a batch. It applies both to one loop's appends and to a write that
   * combines several loops' appends.
   */
  static final long BATCH_HEAP_BYTES = 8L << 20;

  private final RaftLog log;
  private final RaftLogBatch batch;
  private final StoreDisk disk;
  private final Clock clock;
  private final StoreMetrics metrics;
  private final DiskActivity activity;
  private final List<LogAppend> appends = new ArrayList<>();
  private long heapBytes;

  LogWriteBatch(StoreContext store) {
    this.log = store.raftLog();
    this.batch = log.newBatch();
    this.disk = store.disk();
    this.clock = store.clock();
    this.metrics = store.metrics();
    this.activity = store.health().disk();
  }

  boolean isFull() {
    return heapBytes >= BATCH_HEAP_BYTES;
  }

  void put(EncodedAppends encoded) {
    appends.addAll(encoded.appends());
    batch.addAll(encoded.changes());
    heapBytes += encoded.heapBytes();
  }

  void compact(LogCommand.Compact compact) {
    batch.compact(compact.regionId(), compact.firstKeptIndex());
  }

  void remove(long regionId) {
    batch.remove(regionId);
  }

  /** Discards the batch after a failed write. */
  void clear() {
    batch.clear();
    appends.clear();
    heapBytes = 0;
  }

  void writeWhenSpaceAllows(boolean sync) {
    disk.writeWithRetry(() -> write(sync));
  }

  /**
   * Writes the batch, durably if {@code sync} is set.
   *
   * @throws io.rutile.engine.api.EngineException if that fails; the batch is then unchanged
   */
  void write(boolean sync) {
    long started = activity.begin(DiskActivity.Io.LOG);
    long bytes = batch.sizeBytes();
    FlightEvents.LogSync event = new FlightEvents.LogSync();
    event.begin();
    long ended;
    try {
      log.write(batch, sync);
    } finally {
      ended = clock.monotonicNanos();
      activity.end(DiskActivity.Io.LOG, started);
      metrics.recordAppendLog(ended - started, bytes);
      event.bytes = bytes;
      event.commit();
    }
    for (LogAppend append : appends) {
      append.onWritten(started, ended);
    }
    appends.clear();
    heapBytes = 0;
  }
}
