package io.rutile.cdc;

import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import io.rutile.base.rate.RateLimiter;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionSnapshot;
import io.rutile.store.Store;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a new subscription its initial data: the pending prewrites of its region and the versions
 * committed after its checkpoint.
 *
 * <p>The scan runs as a chain of short tasks, one batch of rows each, and never blocks a thread.
 * Between tasks it may wait for the rate limiter or for its client. While waiting, it keeps its
 * snapshot but closes its cursors, which would pin flushed memtables. The GC compaction filter
 * could then remove versions that the scan needs, so {@link HistoryCheck} verifies at the end that
 * this has not happened. Checkpoint 0 needs no check: it asks for the history that is left, and a
 * compaction drops only versions that a newer version hides. Owned by whichever thread runs the
 * current task.
 */
final class IncrementalScan {
  private static final Logger LOG = LoggerFactory.getLogger(IncrementalScan.class);

  /** The dependencies shared by all scans of a store. */
  record Environment(
      Store store, TaskPool pool, Timers timers, RateLimiter limiter, HistoryCheck history) {}

  private final Environment env;
  private final Subscription subscription;
  private final RegionContext context;
  private final long checkpointTs;
  private final RowBatcher batcher;
  private Runnable releaseSlot = () -> {};
  private @Nullable RegionSnapshot snapshot;
  private @Nullable RowCursor rows;

  IncrementalScan(
      Environment env, Subscription subscription, RegionContext context, long checkpointTs) {
    this.env = env;
    this.subscription = subscription;
    this.context = context;
    this.checkpointTs = checkpointTs;
    this.batcher = new RowBatcher(subscription.connection().memory(), FeedMemory.Producer.SCAN);
  }

  Subscription subscription() {
    return subscription;
  }

  /** Starts the scan. {@code onClosed} is called once, when the scan no longer holds a snapshot. */
  void start(Runnable onClosed) {
    releaseSlot = onClosed;
    submit(this::takeSnapshot);
  }

  private void takeSnapshot() {
    if (!subscription.startBuffering()) {
      close();
      return;
    }
    Async.whenComplete(
        env.store().snapshot(context, ReadGuard.LEADER),
        (regionSnapshot, failure) ->
            submit(() -> {
              if (regionSnapshot == null) {
                onSnapshotFailed(failure);
              } else {
                open(regionSnapshot);
              }
            }));
  }

  private void onSnapshotFailed(Throwable failure) {
    long regionId = subscription.id().regionId();
    Throwable cause = Async.unwrap(failure);
    subscription.end(
        cause instanceof RegionErrorException regionError
            ? CdcErrors.ofRegionError(regionError.error(), regionId)
            : CdcErrors.regionNotFound(regionId));
    close();
  }

  private void open(RegionSnapshot regionSnapshot) {
    snapshot = regionSnapshot;
    subscription.onSnapshot(regionSnapshot.lastIndex());
    rows = subscription.decoder().scan(regionSnapshot);
    sendBatch();
  }

  private void sendBatch() {
    if (subscription.hasEnded()) {
      close();
      return;
    }
    RowCursor cursor = Objects.requireNonNull(rows);
    RowBatcher.StopReason stop = batcher.fill(cursor);
    RowBatcher.Batch batch = batcher.take();
    subscription.send(batch);
    if (!batch.rows().isEmpty() && batch.rows().getLast().getType() == LogType.COMMITTED) {
      subscription.onPrewritesSent();
    }
    long wireBytes = batch.rows().stream().mapToLong(Row::getSerializedSize).sum();
    long delayNanos = wireBytes == 0 ? 0 : env.limiter().reserve(wireBytes);
    if (delayNanos > 0 || stop == RowBatcher.StopReason.NO_MEMORY) {
      cursor.releaseCursors();
    }
    Runnable next =
        switch (stop) {
          case END_OF_ROWS -> () -> submit(this::finish);
          case BATCH_FULL -> () -> submit(this::sendBatch);
          case NO_MEMORY ->
              () -> subscription.connection().memory().whenAvailable(() -> submit(this::sendBatch));
        };
    if (delayNanos > 0) {
      env.timers().after(delayNanos, next);
    } else {
      next.run();
    }
  }

  private void finish() {
    close();
    subscription.onPrewritesSent();
    env.history().verify(subscription, checkpointTs, subscription::onScanFinished);
  }

  /**
   * A scan that GC has overtaken can fail as if the data were corrupt, so the safe point is checked
   * before the failure is reported.
   */
  private void fail(RuntimeException failure) {
    batcher.discard();
    close();
    long regionId = subscription.id().regionId();
    env.history()
        .verify(
            subscription,
            checkpointTs,
            () -> {
              LOG.atWarn()
                  .setCause(failure)
                  .addKeyValue("region_id", regionId)
                  .log("cdc incremental scan failed");
              subscription.end(CdcErrors.regionNotFound(regionId));
            });
  }

  private void submit(Runnable task) {
    env.pool()
        .resume(
            Priority.NORMAL,
            () -> {
              try {
                task.run();
              } catch (RuntimeException e) {
                fail(e);
              }
            });
  }

  private void close() {
    Runnable release = releaseSlot;
    releaseSlot = () -> {};
    try (RegionSnapshot _ = snapshot;
        RowCursor _ = rows) {
      snapshot = null;
      rows = null;
    } finally {
      release.run();
    }
  }
}
