package io.rutile.pd.cluster;

import io.rutile.base.clock.Clock;
import io.rutile.base.memory.MemoryBudget.Share;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns when the region map is about to outgrow the heap. Regions have no quota, because rejecting
 * a heartbeat or a split would harm the cluster. They may use a sixteenth of the heap, which
 * remains free even when all quotas are fully used, plus the unused part of the metadata quota.
 *
 * <p>Owned by: the housekeeping thread.
 */
public final class RegionCapacity {
  private static final Logger LOG = LoggerFactory.getLogger(RegionCapacity.class);

  /** The heap size of a region with three peers, short keys and no buckets. */
  private static final long REGION_BYTES = 1 << 10;

  private static final long WARNING_INTERVAL_NANOS = 600_000_000_000L;

  private final Clock clock;
  private final long heapBytes;
  private long nextWarningNanos;

  RegionCapacity(Clock clock, long heapBytes) {
    this.clock = clock;
    this.heapBytes = heapBytes;
    this.nextWarningNanos = clock.monotonicNanos();
  }

  long maxRegions(long metadataBytes) {
    return maxRegions(heapBytes, metadataBytes);
  }

  public static long maxRegions(long heapBytes, long metadataBytes) {
    long unused = Math.max(0, Share.PD_METADATA.bytes(heapBytes) - metadataBytes);
    return (heapBytes / 16 + unused) / REGION_BYTES;
  }

  /** Logs a rate-limited warning at 90% of the capacity or more. Returns whether it logged. */
  boolean check(long regions, long metadataBytes) {
    long capacity = maxRegions(metadataBytes);
    long now = clock.monotonicNanos();
    if (regions * 10 < capacity * 9 || now - nextWarningNanos < 0) {
      return false;
    }
    nextWarningNanos = now + WARNING_INTERVAL_NANOS;
    LOG.atWarn()
        .addKeyValue("regions", regions)
        .addKeyValue("capacity", capacity)
        .log("too many regions for PD's heap; raise RUTILE_HEAP on every PD member");
    return true;
  }
}
