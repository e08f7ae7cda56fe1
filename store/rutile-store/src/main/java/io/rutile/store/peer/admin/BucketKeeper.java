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
 * Keeps a led region's buckets up to date and reports them. Owned by: store loop.
 *
 * <p>The look that decides about splits finds the bounds. Those of a region whose range has changed
 * go at once; the next look finds new ones. Their version has the leader's term in its upper half,
 * so that it grows from one leader to the next.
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

  /** Whether a look at the region is needed because its buckets are not known. */
  boolean needsScan() {
    return config().enabled() && replica.handle().buckets() == null;
  }

  /** A look at the region has found the bounds between its buckets. */
  void onScanned(List<byte[]> inner) {
    if (!config().enabled() || !leadership.isLeading()) {
      return;
    }
    RegionHandle handle = replica.handle();
    RegionImage image = replica.image();
    List<byte[]> bounds = new ArrayList<>(inner.size() + 2);
    bounds.add(image.start());
    bounds.addAll(inner);
    bounds.add(image.end());
    RegionBuckets known = handle.buckets();
    if (known != null && known.epochVersion() == image.version() && known.sameBounds(bounds)) {
      return;
    }
    lastVersion = Math.max(replica.node().term() << TERM_SHIFT, lastVersion) + 1;
    handle.publishBuckets(new RegionBuckets(image.version(), lastVersion, bounds));
    report();
  }

  /** A tick of a peer that is awake. */
  void tick() {
    dropOutdated();
    if (config().enabled()
        && replica.host().iterationNanos() - reportedNanos >= config().reportInterval().toNanos()) {
      report();
    }
  }

  void dropOutdated() {
    RegionBuckets known = replica.handle().buckets();
    if (known != null
        && (!leadership.isLeading() || known.epochVersion() != replica.image().version())) {
      replica.handle().publishBuckets(null);
    }
  }

  /** Tells the placement driver, if there is something to tell. */
  void report() {
    RegionBuckets known = replica.handle().buckets();
    if (known == null || !leadership.isLeading()) {
      return;
    }
    long now = replica.host().iterationNanos();
    long period = reportedNanos == 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(now - reportedNanos);
    reportedNanos = now;
    replica
        .store()
        .pd()
        .reportBuckets(replica.image().epoch(), known.takeReport(replica.regionId(), period));
  }
}
