package io.rutile.region;

import java.util.List;

/**
 * A write that is replicated as one atomic Raft entry.
 *
 * @param modifies the changes, in order
 * @param diskFull the highest disk usage at which the write is allowed
 * @param flags properties that replicas need at apply
 * @param requests the number of client requests in the write
 * @param oldValues old values of the changed keys, in the order of the changes; not replicated, but
 *     passed to this store's observers
 */
public record WriteBatchData(
    List<Modify> modifies, DiskFull diskFull, Flags flags, int requests, List<OldValue> oldValues) {
  public WriteBatchData(List<Modify> modifies, DiskFull diskFull, Flags flags) {
    this(modifies, diskFull, flags, 1, List.of());
  }

  /**
   * The highest disk usage at which a write is allowed: the request's disk_full_opt, raised for
   * some commands.
   */
  public enum DiskFull {
    NOT_ALLOWED,
    ALMOST_FULL,
    ALREADY_FULL
  }

  /**
   * Properties of the entry.
   *
   * @param onePc a one-phase commit: observers see committed rows without a lock before them
   * @param flashback whether the entry is written by flashback, so allowed while the region is in
   *     that state
   */
  public record Flags(boolean onePc, boolean flashback) {
    public static final Flags NONE = new Flags(false, false);
  }

  public static WriteBatchData of(List<Modify> modifies) {
    return new WriteBatchData(modifies, DiskFull.NOT_ALLOWED, Flags.NONE);
  }

  public WriteBatchData withDiskFull(DiskFull allowed) {
    return new WriteBatchData(modifies, allowed, flags, requests, oldValues);
  }

  public WriteBatchData withRequests(int count) {
    return new WriteBatchData(modifies, diskFull, flags, count, oldValues);
  }

  public WriteBatchData withOldValues(List<OldValue> values) {
    return new WriteBatchData(modifies, diskFull, flags, requests, values);
  }
}
