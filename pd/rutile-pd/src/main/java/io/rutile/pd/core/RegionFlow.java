package io.rutile.pd.core;

import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.pdpb.QueryStats;
import org.jspecify.annotations.Nullable;

/**
 * Size and traffic of a region, as reported for one interval.
 *
 * @param sizeMib approximate size; at least 1 once reported
 * @param measured false if the leader has reported no size yet, so that an earlier one is used
 * @param intervalSeconds length of the interval, or 0 if unknown
 * @param cpuPercent CPU use of the region's reads, in percent of one core
 */
public record RegionFlow(
    long bytesWritten,
    long bytesRead,
    long keysWritten,
    long keysRead,
    long sizeMib,
    long keys,
    boolean measured,
    long kvSizeMib,
    long columnarKvSizeMib,
    long cpuPercent,
    long intervalSeconds,
    QueryStats queries,
    @Nullable Buckets buckets) {

  public static final RegionFlow NONE =
      new RegionFlow(0, 0, 0, 0, 0, 0, false, 0, 0, 0, 0, QueryStats.getDefaultInstance(), null);

  public RegionFlow withSize(long mib, long keyCount) {
    return new RegionFlow(
        bytesWritten,
        bytesRead,
        keysWritten,
        keysRead,
        mib,
        keyCount,
        measured,
        kvSizeMib,
        columnarKvSizeMib,
        cpuPercent,
        intervalSeconds,
        queries,
        buckets);
  }

  public RegionFlow withBuckets(@Nullable Buckets changed) {
    return new RegionFlow(
        bytesWritten,
        bytesRead,
        keysWritten,
        keysRead,
        sizeMib,
        keys,
        measured,
        kvSizeMib,
        columnarKvSizeMib,
        cpuPercent,
        intervalSeconds,
        queries,
        changed);
  }
}
