package io.rutile.server.node;

import io.rutile.backup.log.LogBackup;
import io.rutile.cdc.ChangeFeeds;
import io.rutile.proto.metapb.Region;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.resolvedts.Followers;
import java.time.Duration;

/** The regions that change feeds and logs follow. */
record FeedFollowers(ChangeFeeds feeds, LogBackup log, LiveConfig live) implements Followers {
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
  public void onResolved(Region region, long timestamp) {
    feeds.onResolved(region, timestamp);
    log.onResolved(region, timestamp);
  }
}
