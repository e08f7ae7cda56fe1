package io.rutile.pd.takeover;

import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.meta.Footprint;
import io.rutile.meta.MetaStoreException;
import io.rutile.pd.cluster.RegionCapacity;
import io.rutile.proto.mvccpb.KeyValue;

/**
 * Measures the old PD's state as it is read, and aborts the takeover as soon as it would not fit in
 * the new member. Used by one thread.
 */
final class SizeLimit {
  /**
   * Larger values count twice: G1 can round such an array up to twice its size, and a takeover
   * holds each value in a single array.
   */
  private static final int LARGE_VALUE_BYTES = 256 << 10;

  private final long heapBytes;
  private final long quotaBytes;
  private long retainedBytes;
  private long dataBytes;
  private long regions;
  private long keys;

  /** {@code quotaBytes} is {@code quota-backend-bytes}, or 0 for no quota. */
  SizeLimit(long heapBytes, long quotaBytes) {
    this.heapBytes = heapBytes;
    this.quotaBytes = quotaBytes;
  }

  SizeLimit copy() {
    SizeLimit copy = new SizeLimit(heapBytes, quotaBytes);
    copy.retainedBytes = retainedBytes;
    copy.dataBytes = dataBytes;
    copy.regions = regions;
    copy.keys = keys;
    return copy;
  }

  /** Counts a region, which is both stored as a key and loaded into the region map. */
  void addRegion(KeyValue stored) {
    regions++;
    add(stored);
  }

  void addKey(KeyValue pair) {
    keys++;
    add(pair);
  }

  private void add(KeyValue pair) {
    Footprint footprint = Footprint.of(pair, 0);
    int length = pair.getValue().size();
    retainedBytes += footprint.retainedBytes() + (length > LARGE_VALUE_BYTES ? length : 0);
    dataBytes += footprint.dataBytes();
    if (retainedBytes > Share.PD_METADATA.bytes(heapBytes)
        || regions > RegionCapacity.maxRegions(heapBytes, retainedBytes)) {
      throw tooLarge("a heap of " + (heapBytes >> 20) + " MB", "RUTILE_HEAP");
    }
    if (quotaBytes > 0 && dataBytes > quotaBytes) {
      throw tooLarge("a quota of " + quotaBytes + " bytes", "quota-backend-bytes");
    }
  }

  private MetaStoreException tooLarge(String limit, String setting) {
    String read = "its first " + regions + " regions and " + keys + " keys";
    return new MetaStoreException(
        MetaStoreException.Kind.MEMBER,
        "cannot take over the old PD: "
            + read
            + " do not fit "
            + limit
            + "; raise "
            + setting
            + " on every new member");
  }
}
