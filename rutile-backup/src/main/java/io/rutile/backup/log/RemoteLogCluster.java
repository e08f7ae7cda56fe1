package io.rutile.backup.log;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.KeyCodec;
import io.rutile.client.bulk.BulkClient;
import io.rutile.client.kv.KeyMode;
import io.rutile.client.kv.TxnClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.logbackuppb.RegionCheckpoint;
import io.rutile.proto.logbackuppb.RegionIdentity;
import io.rutile.region.ReadGuard.KeyRange;
import io.rutile.rpc.channel.ChannelPool;
import java.util.List;
import java.util.Map;

/** {@link LogCluster} over the network. */
public final class RemoteLogCluster implements LogCluster {
  private final PdClient pd;
  private final BulkClient stores;
  private final TxnClient transactions;

  /**
   * @param api the version that requests to resolve locks declare
   */
  public RemoteLogCluster(PdClient pd, ChannelPool channels, APIVersion api, Clock clock) {
    this.pd = pd;
    this.stores = new BulkClient(channels, pd);
    APIVersion ofTransactions = api == APIVersion.V2 ? api : APIVersion.V1;
    this.transactions =
        new TxnClient(channels, pd, new KeyMode(ofTransactions, Bytes.EMPTY, true), clock);
  }

  @Override
  public long timestamp() {
    return PdClient.await(pd.tso());
  }

  @Override
  public boolean setServiceSafePoint(String serviceId, long ttlSeconds, long safePoint) {
    long lowest = PdClient.await(pd.updateServiceGcSafePoint(serviceId, ttlSeconds, safePoint));
    return Long.compareUnsigned(lowest, safePoint) <= 0;
  }

  @Override
  public long gcSafePoint(List<KeyRange> ranges) {
    long highest = PdClient.await(pd.getGcSafePoint());
    for (Map.Entry<Integer, Long> own : PdClient.await(pd.keyspaceGcSafePoints()).entrySet()) {
      byte[] prefix = KeyMode.txnV2(own.getKey()).prefix();
      byte[] start = KeyCodec.encode(prefix);
      byte[] end = KeyCodec.encode(Bytes.prefixEnd(prefix));
      if (Long.compareUnsigned(own.getValue(), highest) > 0
          && ranges.stream()
              .anyMatch(range -> Bytes.overlap(start, end, range.start(), range.end()))) {
        highest = own.getValue();
      }
    }
    return highest;
  }

  @Override
  public List<RegionInfo> scanRegions(byte[] start, byte[] end, int limit) {
    return PdClient.await(pd.scanRegions(start, end, limit));
  }

  @Override
  public List<RegionCheckpoint> checkpoints(long storeId, List<RegionIdentity> regions) {
    return stores.logCheckpoints(storeId, regions);
  }

  @Override
  public boolean resolveLock(LockInfo lock) {
    return transactions.resolveRegionLocks(lock);
  }
}
