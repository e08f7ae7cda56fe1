package io.rutile.store.pd;

import io.rutile.base.heartbeat.StoreConstraints;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.store.disk.DiskSpace;
import io.rutile.store.disk.DiskSpace.Usage;
import io.rutile.store.disk.StoreHealth.Condition;
import io.rutile.store.region.SplitScan;
import io.rutile.store.settings.RaftstoreConfig;

/**
 * The store-wide rules for accepting leaders, writes and snapshots. Peers decide by these rules and
 * the store heartbeat reports their outcome, so PD and the store cannot disagree.
 */
public final class Admission {
  private Admission() {}

  public static boolean acceptsLeaders(Condition condition, Usage usage) {
    return condition == Condition.HEALTHY && acceptsWrites(usage);
  }

  public static boolean acceptsWrites(Usage usage) {
    return usage == Usage.NORMAL;
  }

  public static boolean acceptsSnapshots(Usage usage) {
    return usage != Usage.ALREADY_FULL;
  }

  /** Fills in the disk space and the {@link StoreConstraints}. */
  public static void fillStats(
      StoreStats.Builder stats, DiskSpace disk, Condition condition, RaftstoreConfig config) {
    stats
        .setCapacity(disk.capacityBytes())
        .setAvailable(disk.availableBytes())
        .setUsedSize(disk.usedBytes())
        .setIsBusy(condition != Condition.HEALTHY);
    Usage usage = disk.usage();
    long snapshotRate = config.snapshots().ioMaxBytesPerSecond();
    new StoreConstraints(
            !acceptsLeaders(condition, usage),
            !acceptsWrites(usage),
            !acceptsSnapshots(usage),
            SplitScan.sizes(config.split()),
            snapshotRate == 0 ? Long.MAX_VALUE : snapshotRate)
        .toValues()
        .forEach((key, value) -> stats.addOpLatenciesBuilder().setKey(key).setValue(value));
  }
}
