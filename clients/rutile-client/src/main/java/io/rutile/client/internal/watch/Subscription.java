package io.rutile.client.internal.watch;

import io.rutile.base.bytes.Bytes;
import io.rutile.client.internal.route.RequestException;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A watch's CDC subscription to one {@linkplain Spans.Span span} of its key range. It forwards no
 * resolved ts until the store has finished its incremental scan and PD has then confirmed that GC
 * has not passed the checkpoint, because TiKV does not check this. Owned by the watch thread.
 */
final class Subscription implements Feeds.Listener {
  /**
   * The number of ticks without a resolved ts after which a subscription counts as stalled. Stores
   * send one every second.
   */
  private static final int STALL_TICKS = 2;

  private static final int MAX_RESOLVE_LOCKS_INTERVAL_TICKS = 4;

  /** Receives a subscription's progress and failures. */
  interface Owner {
    /**
     * Runs {@code callback} on the watch thread, unless the GC safe point is above the checkpoint.
     */
    void checkSafePoint(Subscription subscription, long checkpointTs, Runnable callback);

    /** Called after rows have arrived, with their highest commit ts, or 0 if they have none. */
    void onRows(long commitTs);

    void onResolved(Subscription subscription, long timestamp);

    void onEnded(Subscription subscription, Supplier<CompletableFuture<Void>> retryCheck);

    /** Ends the whole watch. */
    void fail(RuntimeException failure);
  }

  private final Spans.Span span;
  private final Feeds.Leader leader;
  private final RowMatcher matcher;
  private final Owner owner;
  private final Feeds.Feed feed;
  private final long checkpointTs;
  private boolean safePointVerified;
  private long receivedTs;

  /**
   * The timestamp to which the store is already advancing its resolved ts ahead of schedule. For
   * its own commits, the store does this without a request.
   */
  private long requestedTs;

  private int silentTicks;
  private int resolveLocksAtTick = STALL_TICKS;
  private CompletableFuture<?> lockResolution = CompletableFuture.completedFuture(null);

  Subscription(
      Spans.Span span, Feeds.Leader leader, long requestId, RowMatcher matcher, Owner owner) {
    this.span = span;
    this.leader = leader;
    this.matcher = matcher;
    this.owner = owner;
    this.checkpointTs = span.resolvedTs();
    this.feed = leader.subscribe(requestId, span.start, span.end, checkpointTs, this);
  }

  Spans.Span span() {
    return span;
  }

  /** Returns whether a subscription to the other region could take the place of this one. */
  boolean isWithin(Feeds.Leader other) {
    return leader.regionId() == other.regionId()
        && leader.version() <= other.version()
        && Bytes.compare(other.start(), span.start) <= 0
        && Arrays.equals(Bytes.smallerEnd(span.end, other.end()), span.end);
  }

  @Override
  public void onRows(List<Row> rows) {
    long maxCommitTs = 0;
    for (Row row : rows) {
      if (row.getType() == LogType.INITIALIZED) {
        matcher.onRow(row);
        owner.checkSafePoint(this, checkpointTs, this::onVerified);
      } else if (Bytes.inRange(row.getKey().toByteArray(), span.start, span.end)) {
        // TiKV sends the whole region if the range has no end.
        if (isLate(row)) {
          owner.fail(lateCommitException(row));
          return;
        }
        matcher.onRow(row);
        maxCommitTs = Math.max(maxCommitTs, row.getCommitTs());
      }
    }
    requestedTs = safePointVerified ? Math.max(requestedTs, maxCommitTs) : requestedTs;
    owner.onRows(maxCommitTs);
  }

  /**
   * Returns whether the row is a commit at or below a resolved ts that was already received. The
   * checkpoint gives no such guarantee: it may be any timestamp, and a transaction below it may
   * still be committing its keys.
   */
  private boolean isLate(Row row) {
    return (row.getType() == LogType.COMMIT || row.getType() == LogType.COMMITTED)
        && row.getCommitTs() > checkpointTs
        && row.getCommitTs() <= span.resolvedTs();
  }

  private RequestException lateCommitException(Row row) {
    return new RequestException(
        RequestException.Kind.MISSED_CHANGES,
        "region "
            + leader.regionId()
            + " sent a commit at "
            + row.getCommitTs()
            + " after its resolved ts "
            + span.resolvedTs()
            + "; read the rows again and watch from the timestamp of that read");
  }

  private void onVerified() {
    safePointVerified = true;
    forwardResolvedTs();
  }

  @Override
  public void onResolved(long timestamp) {
    if (timestamp > receivedTs) {
      receivedTs = timestamp;
      silentTicks = 0;
      resolveLocksAtTick = STALL_TICKS;
      forwardResolvedTs();
    }
  }

  private void forwardResolvedTs() {
    if (safePointVerified && receivedTs > span.resolvedTs()) {
      owner.onResolved(this, receivedTs);
    }
  }

  @Override
  public void onEnded(Supplier<CompletableFuture<Void>> retryCheck) {
    owner.onEnded(this, retryCheck);
  }

  /** Asks the store to advance the resolved ts to a commit ts, unless a request is pending. */
  void requestResolvedTs(long commitTs) {
    if (safePointVerified && commitTs > span.resolvedTs() && requestedTs <= span.resolvedTs()) {
      requestedTs = commitTs;
      feed.requestResolvedTs(commitTs);
    }
  }

  /** Advances time by one second, and returns whether the resolved ts has stalled. */
  boolean tick() {
    return ++silentTicks >= STALL_TICKS;
  }

  boolean hasLeaderChanged() {
    return feed.hasLeaderChanged();
  }

  /**
   * Returns the number of ticks by which lock resolution is overdue, or a negative number if it is
   * not due or is already running.
   */
  int overdueTicks() {
    return lockResolution.isDone() ? silentTicks - resolveLocksAtTick : -1;
  }

  void resolveAbandonedLocks() {
    resolveLocksAtTick = silentTicks + Math.min(silentTicks, MAX_RESOLVE_LOCKS_INTERVAL_TICKS);
    lockResolution = feed.resolveAbandonedLocks();
  }

  void evict() {
    matcher.evict();
  }

  void close() {
    feed.cancel();
    matcher.close();
  }
}
