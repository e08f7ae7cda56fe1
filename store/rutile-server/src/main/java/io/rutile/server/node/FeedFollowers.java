package io.rutile.server.node;

import io.rutile.backup.log.LogBackup;
import io.rutile.base.clock.Clock;
import io.rutile.cdc.ChangeFeeds;
import io.rutile.proto.metapb.Region;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.resolvedts.Followers;
import java.time.Duration;
import java.util.function.LongPredicate;

/**
 * The regions whose resolved ts CDC and log backup follow. Rounds run at the shorter of the two
 * intervals, but regions that only log backup follows are included only at log backup's interval.
 * Thread-safe.
 */
final class FeedFollowers implements Followers {
  private final ChangeFeeds feeds;
  private final LogBackup log;
  private final LiveConfig live;
  private final Clock clock;
  private volatile long logRoundNanos;

  FeedFollowers(ChangeFeeds feeds, LogBackup log, LiveConfig live, Clock clock) {
    this.feeds = feeds;
    this.log = log;
    this.live = live;
    this.clock = clock;
    this.logRoundNanos = clock.monotonicNanos();
  }

  @Override
  public boolean isEmpty() {
    return feeds.isEmpty() && log.isEmpty();
  }

  @Override
  public boolean follows(long regionId) {
    return feeds.follows(regionId) || log.follows(regionId);
  }

  @Override
  public Duration interval() {
    Duration forLogs = live.current().logBackup().resolveInterval();
    Duration forFeeds = live.current().feeds().interval();
    return feeds.isEmpty() || forLogs.compareTo(forFeeds) < 0 ? forLogs : forFeeds;
  }

  @Override
  public LongPredicate beginRound() {
    long now = clock.monotonicNanos();
    Duration untilNextRound = interval().plusNanos(now - logRoundNanos);
    if (untilNextRound.compareTo(live.current().logBackup().resolveInterval()) < 0) {
      return feeds::follows;
    }
    logRoundNanos = now;
    return this::follows;
  }

  @Override
  public void onResolved(Region region, long timestamp) {
    feeds.onResolved(region, timestamp);
    log.onResolved(region, timestamp);
  }
}
