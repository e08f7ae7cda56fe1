package io.rutile.server.node;

import io.rutile.backup.log.LogBackup;
import io.rutile.base.clock.Clock;
import io.rutile.cdc.ChangeFeeds;
import io.rutile.proto.metapb.Region;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.resolvedts.ResolvedTsSubscribers;
import java.time.Duration;
import java.util.function.LongPredicate;

/**
 * The regions whose resolved ts CDC and log backup need. The resolved ts is advanced in rounds, at
 * the shorter of their two intervals. Regions that only log backup needs are included only at log
 * backup's interval. Thread-safe.
 */
final class FeedSubscribers implements ResolvedTsSubscribers {
  private final ChangeFeeds feeds;
  private final LogBackup logBackup;
  private final LiveConfig live;
  private final Clock clock;
  private volatile long lastLogBackupRoundNanos;

  FeedSubscribers(ChangeFeeds feeds, LogBackup logBackup, LiveConfig live, Clock clock) {
    this.feeds = feeds;
    this.logBackup = logBackup;
    this.live = live;
    this.clock = clock;
    this.lastLogBackupRoundNanos = clock.monotonicNanos();
  }

  @Override
  public boolean isEmpty() {
    return feeds.isEmpty() && logBackup.isEmpty();
  }

  @Override
  public boolean isSubscribed(long regionId) {
    return feeds.hasSubscriptions(regionId) || logBackup.isObserving(regionId);
  }

  @Override
  public Duration interval() {
    Duration logBackupInterval = live.current().logBackup().resolveInterval();
    Duration cdcInterval = live.current().feeds().interval();
    return feeds.isEmpty() || logBackupInterval.compareTo(cdcInterval) < 0
        ? logBackupInterval
        : cdcInterval;
  }

  @Override
  public LongPredicate beginRound() {
    long now = clock.monotonicNanos();
    Duration logBackupAgeAtNextRound = interval().plusNanos(now - lastLogBackupRoundNanos);
    // Skip the regions that only log backup needs if they can wait for the next round.
    if (logBackupAgeAtNextRound.compareTo(live.current().logBackup().resolveInterval()) < 0) {
      return feeds::hasSubscriptions;
    }
    lastLogBackupRoundNanos = now;
    return this::isSubscribed;
  }

  @Override
  public void onResolved(Region region, long timestamp) {
    feeds.onResolved(region, timestamp);
    logBackup.onResolved(region, timestamp);
  }
}
