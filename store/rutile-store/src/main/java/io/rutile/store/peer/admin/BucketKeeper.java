package io.rutile.store.peer.admin;

import io.rutile.store.peer.leadership.Leadership;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.RegionBuckets;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.settings.RaftstoreConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Maintains a leader's region buckets and reports them to PD. Owned by: store loop.
 *
 * <p>The split check finds the bucket boundaries. When the region's range changes, they are dropped
 * until the next check. The upper 32 bits of the bucket version are the leader's term, so that the
 * version keeps growing across leaders.
 */
final class BucketKeeper {
  private static final int TERM_SHIFT = 32;

  private final Replica replica;
  private final Leadership leadership;
  private long lastVersion;
  private long reportedNanos;

  BucketKeeper(Replica replica, Leadership leadership) {
    this.leadership = leadership;
    this.replica = replica;
  }

  private RaftstoreConfig.Buckets config() {
    return replica.store().config().split().buckets();
  }

  boolean needsScan() {
    return config().enabled() && replica.handle().buckets() == null;
  }

  /** Adopts the bucket boundaries that a split check found. */
  void onScanned(List<byte[]> innerBounds) {
    if (!config().enabled() || !leadership.isLeading()) {
      return;
    }
    RegionHandle handle = replica.handle();
    RegionImage image = replica.image();
    List<byte[]> bounds = new ArrayList<>(innerBounds.size() + 2);
    bounds.add(image.start());
    bounds.addAll(innerBounds);
    bounds.add(image.end());
    RegionBuckets current = handle.buckets();
    if (current != null
        && current.epochVersion() == image.version()
        && current.hasSameBounds(bounds)) {
      return;
    }
    lastVersion = Math.max(replica.node().term() << TERM_SHIFT, lastVersion) + 1;
    handle.publishBuckets(new RegionBuckets(image.version(), lastVersion, bounds));
    report();
  }

  void tick() {
    dropOutdated();
    if (config().enabled()
        && replica.host().iterationNanos() - reportedNanos >= config().reportInterval().toNanos()) {
      report();
    }
  }

  void dropOutdated() {
    RegionBuckets current = replica.handle().buckets();
    if (current != null
        && (!config().enabled()
            || !leadership.isLeading()
            || current.epochVersion() != replica.image().version())) {
      replica.handle().publishBuckets(null);
    }
  }

  void report() {
    RegionBuckets current = replica.handle().buckets();
    if (current == null || !leadership.isLeading()) {
      return;
    }
    long now = replica.host().iterationNanos();
    long period = reportedNanos == 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(now - reportedNanos);
    reportedNanos = now;
    replica
        .store()
        .pd()
        .reportBuckets(replica.image().epoch(), current.takeReport(replica.regionId(), period));
  }
}
