package io.rutile.pd.cluster;

import com.google.protobuf.ByteString;
import io.rutile.pd.core.RegionFlow;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Validates region heartbeats and converts them to {@link RegionInfo}. Stateless. */
final class RegionReports {
  private static final long MIB = 1 << 20;

  /**
   * An upper bound on real heartbeat intervals. A store that reports a longer one has measured it
   * from its own start or from the Unix epoch.
   */
  private static final long MAX_INTERVAL_SECONDS = 600;

  private RegionReports() {}

  /**
   * @param known the region's previous state, which supplies the size and buckets if the report has
   *     none
   */
  static RegionInfo toRegion(RegionHeartbeatRequest report, @Nullable RegionInfo known) {
    long seconds = intervalSeconds(report, known);
    long size = toMib(report.getApproximateSize());
    long keys = report.getApproximateKeys();
    boolean measured = size != 0;
    if (!measured) {
      size = known == null || known.sizeMib() == 0 ? 1 : known.sizeMib();
      keys = known == null ? keys : known.flow().keys();
    }
    long cpu = report.hasCpuStats() ? report.getCpuStats().getUnifiedRead() : legacyCpu(report);
    RegionFlow flow =
        new RegionFlow(
            report.getBytesWritten(),
            report.getBytesRead(),
            report.getKeysWritten(),
            report.getKeysRead(),
            size,
            keys,
            measured,
            toMib(report.getApproximateKvSize()),
            toMib(report.getApproximateColumnarKvSize()),
            cpu,
            seconds,
            report.getQueryStats(),
            known == null ? null : bucketsAfter(known, report.getRegion()));
    // Reuse the known metadata if it is equal: the region file keeps a reference to it, so a copy
    // would double its memory.
    return new RegionInfo(
        known != null && known.meta().equals(report.getRegion())
            ? known.meta()
            : report.getRegion(),
        report.getLeader().getId() == 0 ? null : report.getLeader(),
        report.getTerm(),
        report.getDownPeersList(),
        report.getPendingPeersList(),
        flow,
        report.getReplicationStatus());
  }

  /**
   * The reporting interval, or 0 if no traffic rate can be derived from it. TiKV and earlier Rutile
   * releases do not start a new interval when a peer becomes leader, so the new leader's first
   * report would make a hot region look idle.
   */
  private static long intervalSeconds(RegionHeartbeatRequest report, @Nullable RegionInfo known) {
    long seconds =
        report.getInterval().getEndTimestamp() - report.getInterval().getStartTimestamp();
    boolean newLeader =
        known != null
            && known.isReported()
            && known.leaderStoreId() != report.getLeader().getStoreId();
    return newLeader || seconds < 0 || seconds > MAX_INTERVAL_SECONDS ? 0 : seconds;
  }

  /**
   * Adds the sizes of the regions that were merged into this one. A merge target reports its former
   * size until it is measured again.
   */
  static RegionInfo withMergedSizes(RegionInfo region, RegionInfo known, RegionImage regions) {
    if (known.hasSameRange(region) || !region.encloses(known.startKey(), known.endKey())) {
      return region;
    }
    // TiKV's report may already include the merged regions.
    long mib = Math.min(region.sizeMib(), known.sizeMib());
    long keys = Math.min(region.flow().keys(), known.flow().keys());
    for (RegionInfo source : regions.displacedBy(region)) {
      // An empty region counts as 1 MiB, but a merge of many empty regions is still empty.
      mib += source.sizeMib() > 1 ? source.sizeMib() : 0;
      keys += source.flow().keys();
    }
    return mib > region.sizeMib() ? region.withFlow(region.flow().withSize(mib, keys)) : region;
  }

  /**
   * Returns the buckets to keep. After a split or merge, they are kept only if they already cover
   * the new key range.
   */
  private static @Nullable Buckets bucketsAfter(RegionInfo known, Region reported) {
    Buckets buckets = known.flow().buckets();
    if (buckets == null || known.epoch().getVersion() == reported.getRegionEpoch().getVersion()) {
      return buckets;
    }
    List<ByteString> keys = buckets.getKeysList();
    boolean matchesRange =
        keys.size() >= 2
            && keys.getFirst().equals(reported.getStartKey())
            && keys.getLast().equals(reported.getEndKey());
    return matchesRange ? buckets : null;
  }

  /**
   * Whether the report changes the key range without a new epoch version. No correct store reports
   * that, and clients that cache by epoch must never see it.
   */
  static boolean changesRangeWithinEpoch(RegionInfo known, RegionInfo report) {
    return known.isReported()
        && known.epoch().getVersion() == report.epoch().getVersion()
        && !known.hasSameRange(report);
  }

  @SuppressWarnings("deprecation") // older stores fill only the old field
  private static long legacyCpu(RegionHeartbeatRequest report) {
    return report.getCpuUsage();
  }

  /** Converts bytes to MiB. A nonzero size is at least 1. */
  private static long toMib(long bytes) {
    return bytes == 0 ? 0 : Math.max(1, bytes / MIB);
  }

  /** Returns why the heartbeat is invalid, or null if it is valid. */
  static @Nullable String validate(RegionHeartbeatRequest report) {
    if (!report.hasRegion() || report.getRegion().getId() == 0) {
      return "invalid request region, " + report.getRegion().getId();
    }
    if (report.getLeader().getId() == 0) {
      return "invalid request leader, " + report.getLeader().getId();
    }
    if (report.getRegion().getPeersCount() == 0) {
      return "invalid region, zero region peer count";
    }
    return null;
  }
}
