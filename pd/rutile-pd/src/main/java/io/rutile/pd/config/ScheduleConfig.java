package io.rutile.pd.config;

import io.rutile.base.config.ReadableDuration;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;

/** PD's section {@code schedule}. Unless stated otherwise, limits count running operators. */
@Section("schedule")
public record ScheduleConfig(
    @Setting(
            about =
                "Maximum number of snapshots that a store sends or receives at once before PD stops scheduling peers to it.",
            byDefault = "64",
            min = "0")
        long maxSnapshotCount,
    @Setting(
            about =
                "Maximum number of pending peers on a store before PD stops scheduling peers to it.",
            byDefault = "64",
            min = "0")
        long maxPendingPeerCount,
    @Setting(
            about =
                "Maximum size in MiB of a region that is merged into a neighbor. 0 disables region merge.",
            byDefault = "54",
            min = "0")
        long maxMergeRegionSize,
    @Setting(
            about =
                "Maximum number of keys in a region that is merged into a neighbor. 0 means 10,000 per MiB of max-merge-region-size.",
            byDefault = "0",
            min = "0")
        long maxMergeRegionKeys,
    @Setting(about = "Minimum time between splitting a region and merging it.", byDefault = "1h")
        ReadableDuration splitMergeInterval,
    @Setting(about = "Merge a region only into the next region.", byDefault = "false")
        boolean enableOneWayMerge,
    @Setting(about = "Allow regions of different tables to merge.", byDefault = "true")
        boolean enableCrossTableMerge,
    @Setting(
            about = "Interval between the batches of regions that the checkers inspect.",
            byDefault = "10ms")
        ReadableDuration patrolRegionInterval,
    @Setting(
            about =
                "Time without a heartbeat after which a store is Down and its replicas are replaced.",
            byDefault = "30m")
        ReadableDuration maxStoreDownTime,
    @Setting(
            about = "Maximum time that a new store stays in the Preparing state.",
            byDefault = "48h")
        ReadableDuration maxStorePreparingTime,
    @Setting(
            about = "Maximum number of concurrent leader scheduling operators.",
            byDefault = "4",
            min = "0")
        long leaderScheduleLimit,
    @Setting(
            about = "Balance leaders by count or by size.",
            byDefault = "count",
            oneOf = {"count", "size"})
        String leaderSchedulePolicy,
    @Setting(
            about = "Maximum number of concurrent region scheduling operators.",
            byDefault = "2048",
            min = "0")
        long regionScheduleLimit,
    @Setting(
            about = "Maximum number of concurrent replica scheduling operators.",
            byDefault = "64",
            min = "0")
        long replicaScheduleLimit,
    @Setting(
            about = "Maximum number of concurrent region merge operators.",
            byDefault = "8",
            min = "0")
        long mergeScheduleLimit,
    @Setting(
            about = "Maximum number of concurrent hot region scheduling operators.",
            byDefault = "4",
            min = "0")
        long hotRegionScheduleLimit,
    @Setting(
            about = "Number of heartbeats for which a region must be hot before it is scheduled.",
            byDefault = "3",
            min = "0")
        long hotRegionCacheHitsThreshold,
    @Setting(
            about =
                "Imbalance tolerated between stores, in multiples of the average region size. 0 adjusts it automatically.",
            byDefault = "0",
            min = "0")
        double tolerantSizeRatio,
    @Setting(
            about =
                "Disk usage ratio above which a store is low on space and receives no more replicas.",
            byDefault = "0.8",
            min = "0",
            max = "1")
        double lowSpaceRatio,
    @Setting(
            about =
                "Disk usage ratio below which free space does not affect a store's region score.",
            byDefault = "0.7",
            min = "0",
            max = "1")
        double highSpaceRatio,
    @Setting(
            about = "Version of the formula for a store's region score.",
            byDefault = "v2",
            oneOf = {"v1", "v2"})
        String regionScoreFormulaVersion,
    @Setting(about = "Replace replicas on Down stores.", byDefault = "true")
        boolean enableRemoveDownReplica,
    @Setting(about = "Replace replicas on Offline stores.", byDefault = "true")
        boolean enableReplaceOfflineReplica,
    @Setting(about = "Add missing replicas.", byDefault = "true") boolean enableMakeUpReplica,
    @Setting(about = "Remove extra replicas.", byDefault = "true") boolean enableRemoveExtraReplica,
    @Setting(
            about = "Move replicas to improve their isolation by location labels.",
            byDefault = "true")
        boolean enableLocationReplacement,
    @Setting(
            about = "Use joint consensus to change several peers of a region in one step.",
            byDefault = "true")
        boolean enableJointConsensus,
    @Setting(about = "Allow stores to split regions.", byDefault = "true")
        boolean enableTikvSplitRegion,
    @Setting(about = "Interval between writes to the hot region history.", byDefault = "10m")
        ReadableDuration hotRegionsWriteInterval,
    @Setting(
            about = "Number of days for which the hot region history is kept.",
            byDefault = "7",
            min = "0")
        long hotRegionsReservedDays,
    @Setting(
            about = "Maximum size in MiB of a hot peer that can be moved.",
            byDefault = "512",
            min = "0")
        long maxMovableHotPeerSize,
    @Setting(about = "Record why a scheduler creates no operators.", byDefault = "true")
        boolean enableDiagnostic,
    @Setting(about = "Stop all scheduling.", byDefault = "false") boolean haltScheduling) {

  public ScheduleConfig {
    if (lowSpaceRatio <= highSpaceRatio) {
      throw new IllegalArgumentException(
          "schedule.low-space-ratio must be greater than schedule.high-space-ratio");
    }
  }

  /** The maximum number of keys in a region that is merged into a neighbor. */
  public long effectiveMaxMergeRegionKeys() {
    return maxMergeRegionKeys == 0 ? maxMergeRegionSize * 10_000 : maxMergeRegionKeys;
  }
}
