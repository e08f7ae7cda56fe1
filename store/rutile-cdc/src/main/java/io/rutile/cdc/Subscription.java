package io.rutile.cdc;

import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.metapb.Region;
import io.rutile.region.Modify;
import io.rutile.region.OldValue;
import io.rutile.region.observe.AppliedBatch;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's subscription to one region, from the request to the error that ends it.
 *
 * <p>No change is missed or sent twice. Applied entries are buffered in a backlog from before the
 * incremental scan takes its snapshot, and the entries that the snapshot contains are then dropped.
 * The rest are sent in log order as soon as the scan has sent its prewrites, so every COMMIT
 * follows its PREWRITE and a long scan does not build up a backlog. A resolved ts is queued behind
 * the entries it covers, and only after INITIALIZED.
 *
 * <p>Threads: apply workers add to the backlog, and one CDC worker at a time decodes it. The
 * monitor guards the backlog and the phase, and is taken before the monitor of the {@link
 * EventSink}.
 */
final class Subscription {
  private static final Logger LOG = LoggerFactory.getLogger(Subscription.class);
  private static final long OVERHEAD_BYTES = 64;
  private static final RowBatcher.Batch INITIALIZED_ROW =
      new RowBatcher.Batch(List.of(Row.newBuilder().setType(LogType.INITIALIZED).build()), 0);

  /** What a subscription needs from the store. */
  interface Host {
    /** Calls {@link #work} soon, batched with other subscriptions. */
    void schedule(Subscription subscription);

    /** Calls {@link #work} without delay. */
    void resume(Subscription subscription);

    /** Called when the subscription is ready for its first resolved ts. */
    void onInitialized();

    /**
     * Advances the resolved ts of a watch (see {@link #isWatch}) on demand while it {@link
     * #isWaiting}, at most {@code attempts} times.
     */
    void requestRounds(Subscription watch, int attempts);

    /** Called before the subscription is given this resolved ts. */
    void onResolved(long timestamp);

    /** Frees memory in the backlog, possibly by ending this subscription. */
    void onBacklogFull();

    /** Returns the highest safe point up to which GC may have removed versions on this store. */
    long appliedGcSafePoint();

    /** Called once, when the subscription has ended. */
    void onEnded(Subscription subscription);
  }

  private sealed interface Item {
    record Applied(AppliedBatch batch, long bytes) implements Item {}

    record Initialized() implements Item {}

    record Resolved(long timestamp) implements Item {}
  }

  private enum Phase {
    /** Waiting for a scan slot. Entries are ignored: the snapshot will contain them. */
    QUEUED,
    /** The scan is sending prewrites. Entries are buffered. */
    BUFFERING,
    /** The scan is sending committed versions. Entries are sent alongside them. */
    CATCHING_UP,
    INITIALIZED,
    ENDED
  }

  private final SubscriptionId id;
  private final Region region;
  private final KeyRange range;
  private final Connection connection;
  private final RowDecoder decoder;
  private final Host host;

  private final Deque<Item> backlog = new ArrayDeque<>();
  private volatile Phase phase = Phase.QUEUED;
  private long backlogBytes;
  private long snapshotIndex;
  private volatile long resolvedTs;
  private long awaitedTs;
  private boolean working;

  // Owned by the worker.
  private final RowBatcher batcher;
  private @Nullable RowCursor current;
  private boolean delayed;

  /**
   * @param region the region as of the request; another epoch version ends the subscription
   * @param range the encoded keys that the client wants
   */
  Subscription(
      SubscriptionId id,
      Region region,
      KeyRange range,
      Connection connection,
      RowDecoder decoder,
      Host host) {
    this.id = id;
    this.region = region;
    this.range = range;
    this.connection = connection;
    this.decoder = decoder;
    this.host = host;
    this.batcher = new RowBatcher(connection.memory(), FeedMemory.Producer.CHANGES);
  }

  SubscriptionId id() {
    return id;
  }

  Region region() {
    return region;
  }

  KeyRange range() {
    return range;
  }

  Connection connection() {
    return connection;
  }

  RowDecoder decoder() {
    return decoder;
  }

  boolean hasSameVersion(Region other) {
    return region.getRegionEpoch().getVersion() == other.getRegionEpoch().getVersion();
  }

  boolean isInitialized() {
    return phase == Phase.INITIALIZED;
  }

  /** Returns the newest resolved ts that was queued for the client; 0 before the first. */
  long resolvedTs() {
    return resolvedTs;
  }

  /**
   * Returns whether this is a watch of the Java client. An application is waiting for each commit
   * of a watch, whereas a TiCDC changefeed can tolerate lag.
   */
  boolean isWatch() {
    return connection.kind() == Connection.Kind.WATCH && decoder instanceof TxnRowDecoder;
  }

  boolean hasEnded() {
    return phase == Phase.ENDED;
  }

  /** Returns whether the scan is running or some entries are not decoded yet. */
  synchronized boolean isBehind() {
    return phase == Phase.BUFFERING || phase == Phase.CATCHING_UP || backlogBytes > 0;
  }

  /** Called before the scan takes its snapshot. Returns false if the subscription has ended. */
  synchronized boolean startBuffering() {
    if (phase == Phase.QUEUED) {
      phase = Phase.BUFFERING;
    }
    return !hasEnded();
  }

  /**
   * Called when the scan has a snapshot that contains exactly the entries up to {@code index}. An
   * entry is readable before observers are notified, so some of those entries may still arrive.
   */
  synchronized void onSnapshot(long index) {
    snapshotIndex = index;
    while (backlog.peek() instanceof Item.Applied applied && applied.batch().index() <= index) {
      removeFirst();
    }
  }

  /** Called when the scan has sent all its prewrites. */
  void onPrewritesSent() {
    synchronized (this) {
      if (phase == Phase.BUFFERING) {
        phase = Phase.CATCHING_UP;
      }
    }
    scheduleIfIdle();
  }

  /** Called when the scan has sent everything. */
  void onScanFinished() {
    synchronized (this) {
      if (!hasEnded()) {
        phase = Phase.INITIALIZED;
        backlog.add(new Item.Initialized());
      }
    }
    scheduleIfIdle();
    host.onInitialized();
    awaitResolved(1, WatchRounds.MAX_ATTEMPTS);
  }

  void onApplied(AppliedBatch batch) {
    Item.Applied entry = new Item.Applied(batch, sizeOf(batch));
    if (!offer(entry)) {
      host.onBacklogFull();
      if (!offer(entry)) {
        end(CdcErrors.congested(id.regionId()));
      }
    }
    scheduleIfIdle();
  }

  /** Adds an entry to the backlog if it is needed. Returns false if there is no memory for it. */
  private synchronized boolean offer(Item.Applied entry) {
    if (phase == Phase.QUEUED || hasEnded() || entry.batch().index() <= snapshotIndex) {
      return true;
    }
    if (!connection.memory().reserveBacklog(entry.bytes())) {
      return false;
    }
    backlogBytes += entry.bytes();
    backlog.add(entry);
    return true;
  }

  private static long sizeOf(AppliedBatch batch) {
    long bytes = OVERHEAD_BYTES;
    for (Modify modify : batch.modifies()) {
      bytes += OVERHEAD_BYTES;
      if (modify instanceof Modify.Put put) {
        bytes += put.key().length + put.value().length;
      } else if (modify instanceof Modify.Delete delete) {
        bytes += delete.key().length;
      }
    }
    for (OldValue hint : batch.oldValues()) {
      bytes += OVERHEAD_BYTES + (hint instanceof OldValue.Known known ? known.value().length : 0);
    }
    return bytes;
  }

  /** Called when a commit or rollback record at this timestamp is written in a watch's range. */
  synchronized void onLockReleased(long timestamp) {
    // Even a rollback at an old timestamp can unblock commits that the client is holding back.
    awaitResolved(Math.max(timestamp, resolvedTs + 1), WatchRounds.MAX_ATTEMPTS);
  }

  /** For a watch, requests on-demand rounds until the resolved ts reaches the timestamp. */
  synchronized void awaitResolved(long timestamp, int attempts) {
    if (isWatch()) {
      awaitedTs = Math.max(awaitedTs, timestamp);
      if (isWaiting()) {
        host.requestRounds(this, attempts);
      }
    }
  }

  synchronized boolean isWaiting() {
    return phase == Phase.INITIALIZED && resolvedTs < awaitedTs;
  }

  /** Receives the region's periodic resolved ts, which any lock in the region holds back. */
  void onRegionResolved(long timestamp) {
    synchronized (this) {
      if (timestamp <= resolvedTs) {
        awaitResolved(
            resolvedTs + 1, 1); // The blocking lock may be outside the range of this watch.
      }
    }
    onResolved(decoder.resolvedTs(timestamp));
  }

  /** Receives a resolved ts. Every commit at or below it has been passed to {@link #onApplied}. */
  void onResolved(long timestamp) {
    synchronized (this) {
      if (phase != Phase.INITIALIZED || Long.compareUnsigned(timestamp, resolvedTs) <= 0) {
        return;
      }
      host.onResolved(timestamp);
      resolvedTs = timestamp;
      // The worker may be processing the first item.
      if (backlog.size() > 1 && backlog.peekLast() instanceof Item.Resolved) {
        backlog.removeLast();
      }
      backlog.add(new Item.Resolved(timestamp));
    }
    scheduleIfIdle();
  }

  private void scheduleIfIdle() {
    synchronized (this) {
      boolean sending = phase == Phase.CATCHING_UP || phase == Phase.INITIALIZED;
      if (!sending || working || backlog.isEmpty()) {
        return;
      }
      working = true;
    }
    host.schedule(this);
  }

  /** Decodes and sends up to one batch of rows, and arranges the next call if more is waiting. */
  void work() {
    RowBatcher.StopReason stop = RowBatcher.StopReason.END_OF_ROWS;
    try {
      stop = decodeBacklog();
      flush();
    } catch (RuntimeException e) {
      batcher.discard();
      LOG.atWarn()
          .setCause(e)
          .addKeyValue("region_id", id.regionId())
          .log("cdc failed to decode applied entries");
      end(CdcErrors.regionNotFound(id.regionId()));
    } finally {
      decoder.releaseCursors();
    }
    if (!hasMoreWork()) {
      return;
    }
    if (stop == RowBatcher.StopReason.NO_MEMORY) {
      delayed = true;
      connection.memory().whenAvailable(() -> host.resume(this));
    } else {
      host.resume(this);
    }
  }

  /**
   * Decodes only the items that are already queued, because the open cursors may not see the writes
   * of later items.
   */
  private RowBatcher.StopReason decodeBacklog() {
    for (int left = backlogSize(); left > 0; left--) {
      switch (peekFirst()) {
        case null -> {
          return RowBatcher.StopReason.END_OF_ROWS;
        }
        case Item.Applied applied -> {
          if (current == null) {
            current = decoder.decode(applied.batch());
          }
          RowBatcher.StopReason stop = batcher.fill(current);
          if (stop != RowBatcher.StopReason.END_OF_ROWS) {
            return stop;
          }
          current = null;
        }
        case Item.Initialized _ -> {
          flush();
          send(INITIALIZED_ROW);
        }
        case Item.Resolved resolved -> {
          flush();
          sendResolvedTs(resolved.timestamp());
        }
      }
      removeFirst();
    }
    return RowBatcher.StopReason.END_OF_ROWS;
  }

  /**
   * Sends the collected rows. If a slow client has delayed them until GC has passed their start ts,
   * their old values may be gone. The client must then resubscribe, which checks its checkpoint
   * against the safe point.
   */
  private void flush() {
    RowBatcher.Batch batch = batcher.take();
    if (delayed) {
      long gcSafePoint = host.appliedGcSafePoint();
      if (batch.rows().stream()
          .anyMatch(row -> Long.compareUnsigned(row.getStartTs(), gcSafePoint) < 0)) {
        end(CdcErrors.congested(id.regionId()));
      }
    }
    send(batch);
  }

  private synchronized int backlogSize() {
    return backlog.size();
  }

  private synchronized @Nullable Item peekFirst() {
    return backlog.peek();
  }

  private synchronized void removeFirst() {
    if (backlog.poll() instanceof Item.Applied applied) {
      backlogBytes -= applied.bytes();
      connection.memory().releaseBacklog(applied.bytes());
    }
  }

  private synchronized boolean hasMoreWork() {
    working = !backlog.isEmpty();
    if (!working) {
      delayed = false;
    }
    return working;
  }

  /** Queues rows for the client, or drops them if the subscription has ended. */
  synchronized void send(RowBatcher.Batch batch) {
    if (batch.rows().isEmpty()) {
      return;
    }
    if (hasEnded()) {
      connection.memory().releaseRows(batch.bytes());
    } else {
      connection.sink().addRows(this, batch);
    }
  }

  private synchronized void sendResolvedTs(long timestamp) {
    if (!hasEnded()) {
      connection.sink().addResolvedTs(this, timestamp);
    }
  }

  /** Ends the subscription with an error, unless it has already ended. */
  void end(Error error) {
    if (stop()) {
      sendError(error);
    }
  }

  /**
   * Ends the subscription without sending an error; the caller may then call {@link #sendError}.
   * Returns false if it had already ended.
   */
  boolean stop() {
    synchronized (this) {
      if (hasEnded()) {
        return false;
      }
      phase = Phase.ENDED;
      backlog.clear();
      connection.memory().releaseBacklog(backlogBytes);
      backlogBytes = 0;
    }
    host.onEnded(this);
    return true;
  }

  void sendError(Error error) {
    connection.sink().addError(id, error);
  }
}
