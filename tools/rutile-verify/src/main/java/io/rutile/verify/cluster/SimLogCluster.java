package io.rutile.verify.cluster;

import io.rutile.backup.log.LogCluster;
import io.rutile.base.bytes.KeyRange;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.logbackuppb.RegionCheckpoint;
import io.rutile.proto.logbackuppb.RegionIdentity;
import java.util.List;

/**
 * Log backup's client for a simulated cluster.
 *
 * @param caller the ID of a store, or {@link SimRpc#CLIENT}
 */
record SimLogCluster(MovementCluster cluster, long caller) implements LogCluster {
  private static final long CALL_NANOS = 10 * SimWorld.SECOND;

  @Override
  public long timestamp() {
    return cluster.pd.timestamp();
  }

  @Override
  public boolean setServiceSafePoint(String serviceId, long ttlSeconds, long safePoint) {
    return cluster.pd.setServiceSafePoint(serviceId, ttlSeconds, safePoint) <= safePoint;
  }

  @Override
  public boolean hasTikvStores() {
    return false;
  }

  @Override
  public List<KeyspaceMeta> keyspaces() {
    return cluster.pd.keyspaces();
  }

  @Override
  public long gcSafePoint(List<KeyRange> ranges) {
    return cluster.pd.gcSafePoint();
  }

  @Override
  public List<RegionInfo> scanRegions(byte[] start, byte[] end, int limit) {
    return cluster.pd.scanRegions(start, end, limit);
  }

  @Override
  public List<RegionCheckpoint> checkpoints(long storeId, List<RegionIdentity> regions) {
    return cluster.rpc.call(caller, storeId, CALL_NANOS, store -> store.log.checkpoints(regions));
  }

  @Override
  public void flush(long storeId) {
    cluster.rpc.call(
        caller, storeId, CALL_NANOS, store -> store.fibers().join(store.log.flushNow()));
  }

  @Override
  public boolean resolveLock(LockInfo lock) {
    boolean resolved = cluster.resolveLock(lock);
    if (resolved) {
      cluster.world.probes.hit("lock resolved by log backup");
    }
    return resolved;
  }
}
