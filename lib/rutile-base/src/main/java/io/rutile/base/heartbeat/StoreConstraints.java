package io.rutile.base.heartbeat;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The kinds of work that a store currently rejects, and the store's settings that PD needs for
 * scheduling. The store reports these so that PD does not have to predict them.
 *
 * <p>TiKV's heartbeat has no fields for them. They are sent as named values in {@code
 * op_latencies}, which any PD accepts.
 *
 * @param rejectsWrites whether the store lacks the disk space for ordinary writes
 * @param snapshotBytesPerSecond the snapshot rate limit, or {@link Long#MAX_VALUE} if unlimited
 */
public record StoreConstraints(
    boolean rejectsLeaders,
    boolean rejectsWrites,
    boolean rejectsSnapshots,
    RegionSizes regionSizes,
    long snapshotBytesPerSecond) {
  private static final String REFUSES_LEADERS = "rutile.refuses-leaders";
  private static final String REFUSES_WRITES = "rutile.refuses-writes";
  private static final String REFUSES_SNAPSHOTS = "rutile.refuses-snapshots";
  private static final String MAX_BYTES = "rutile.region-max-size";
  private static final String SPLIT_BYTES = "rutile.region-split-size";
  private static final String MAX_KEYS = "rutile.region-max-keys";
  private static final String SPLIT_KEYS = "rutile.region-split-keys";
  private static final String SNAPSHOT_RATE = "rutile.snapshot-bytes-per-sec";

  public Map<String, Long> toValues() {
    Map<String, Long> values = new LinkedHashMap<>();
    values.put(REFUSES_LEADERS, rejectsLeaders ? 1L : 0L);
    values.put(REFUSES_WRITES, rejectsWrites ? 1L : 0L);
    values.put(REFUSES_SNAPSHOTS, rejectsSnapshots ? 1L : 0L);
    values.put(MAX_BYTES, regionSizes.maxBytes());
    values.put(SPLIT_BYTES, regionSizes.splitBytes());
    values.put(MAX_KEYS, regionSizes.maxKeys());
    values.put(SPLIT_KEYS, regionSizes.splitKeys());
    values.put(SNAPSHOT_RATE, snapshotBytesPerSecond);
    return values;
  }

  /** Returns null if the values are invalid or absent. TiKV and Rutile 0.4 do not send them. */
  public static @Nullable StoreConstraints of(Map<String, Long> values) {
    long maxBytes = values.getOrDefault(MAX_BYTES, 0L);
    long splitBytes = values.getOrDefault(SPLIT_BYTES, 0L);
    long maxKeys = values.getOrDefault(MAX_KEYS, 0L);
    long splitKeys = values.getOrDefault(SPLIT_KEYS, 0L);
    long snapshotRate = values.getOrDefault(SNAPSHOT_RATE, 0L);
    if (maxBytes <= 0 || splitBytes <= 0 || maxKeys <= 0 || splitKeys <= 0 || snapshotRate <= 0) {
      return null;
    }
    return new StoreConstraints(
        values.getOrDefault(REFUSES_LEADERS, 0L) != 0,
        values.getOrDefault(REFUSES_WRITES, 0L) != 0,
        values.getOrDefault(REFUSES_SNAPSHOTS, 0L) != 0,
        new RegionSizes(maxBytes, splitBytes, maxKeys, splitKeys),
        snapshotRate);
  }
}
