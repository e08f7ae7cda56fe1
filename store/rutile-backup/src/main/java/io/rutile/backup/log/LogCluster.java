package io.rutile.backup.log;

import io.rutile.base.bytes.KeyRange;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.logbackuppb.RegionCheckpoint;
import io.rutile.proto.logbackuppb.RegionIdentity;
import java.util.List;

/**
 * Log backup's calls to PD and to other stores. Every method blocks, and throws if it gets no
 * response. Thread-safe.
 */
public interface LogCluster {
  /** Returns a new TSO timestamp. */
  long timestamp();

  /**
   * Sets a service safe point, or removes it when the TTL is 0.
   *
   * @return false when GC has already passed {@code safePoint}, so that nothing was set
   */
  boolean setServiceSafePoint(String serviceId, long ttlSeconds, long safePoint);

  /** Returns the highest GC safe point that applies to any key of the ranges. */
  long gcSafePoint(List<KeyRange> ranges);

  boolean hasTikvStores();

  /** Returns all keyspaces, ordered by ID. */
  List<KeyspaceMeta> keyspaces();

  /**
   * Returns PD's regions in [start, end), in key order. The list may be stale and may have holes.
   */
  List<RegionInfo> scanRegions(byte[] start, byte[] end, int limit);

  /** Calls {@link LogBackup#checkpoints} on a store. */
  List<RegionCheckpoint> checkpoints(long storeId, List<RegionIdentity> regions);

  /**
   * Calls {@link LogBackup#flushNow} on a store, and waits until the flush has succeeded or failed.
   */
  void flush(long storeId);

  /**
   * Resolves the locks of this lock's transaction in the lock's region, if the transaction has
   * ended or expired.
   *
   * @return false when the transaction is still alive
   */
  boolean resolveLock(LockInfo lock);
}
